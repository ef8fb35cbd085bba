/** Reads Parquet with hyparquet. A file is split between its row groups, and only the named columns are fetched. */
import type { OpenedFile } from "@skein/files";
import { isSkeinError, SkeinError } from "@skein/kernel";
import {
	type AsyncBuffer,
	type ColumnMetaData,
	type FileMetaData,
	parquetMetadataAsync,
	parquetRead,
	parquetSchema,
} from "hyparquet";
import { compileBuilder, findColumns } from "../columns.js";
import type { Reader, Reading } from "../format.js";
import type { ReadParquetOptions } from "../options.js";
import { takeOverConversion } from "./convert-values.js";
import { DECOMPRESSORS } from "./decompress.js";
import { verifyChecksums } from "./verify-checksums.js";

/** The row groups of a range, from `first` up to but not including `last`. */
interface RowGroups {
	readonly first: number;
	readonly last: number;
}

const BATCH_ROWS = 2048;
/** A larger footer takes a second request. */
const FOOTER_BYTES = 64 * 1024;

export const parquetReader: Reader<ReadParquetOptions> = {
	async *split({ file, partitionBytes }) {
		const groups = (await metadataOf(file)).row_groups;
		let [first, start, end] = [0, 0, 0];
		for (const [index, { columns }] of groups.entries()) {
			const bytes = columns.reduce((sum, column) => sum + Number(column.meta_data?.total_compressed_size ?? 0), 0);
			if (index > first && end + bytes - start > partitionBytes) {
				yield { start, end, split: { first, last: index } satisfies RowGroups };
				[first, start] = [index, end];
			}
			end += bytes;
		}
		yield { start, end: file.size, split: { first, last: groups.length } satisfies RowGroups };
	},

	async *read(reading) {
		try {
			yield* readRowGroups(reading);
		} catch (error) {
			unreadable(reading.file)(error);
		}
	},
};

async function* readRowGroups({ file, range, options }: Reading<ReadParquetOptions>): AsyncGenerator<object[]> {
	const metadata = await metadataOf(file);
	if (metadata.row_groups.length === 0) return;
	const { first = 0, last = Infinity } = (range.split ?? {}) as Partial<RowGroups>;
	const { children } = parquetSchema(metadata);
	const stored = children.map(({ element }) => element.name);
	const names = options.columns ?? stored;
	const indexes = findColumns(names, stored, file.name);
	const columns = indexes.map((index) => stored[index]!);
	const repeated = columns.find((name, at) => stored.lastIndexOf(name) !== indexes[at]);
	if (repeated !== undefined) throw new Error(`it has two columns "${repeated}"; leave them out with \`columns\``);
	const converters = indexes.map((index) => takeOverConversion(children[index]!, options));
	const build = compileBuilder(names, converters);
	let rows: unknown[][] = [];
	const onComplete = (decoded: unknown[][]): void => {
		rows = decoded;
	};
	const request = { metadata, columns, compressors: DECOMPRESSORS, utf8: false, onComplete };
	let rowEnd = 0;
	for (const [index, group] of metadata.row_groups.slice(0, last).entries()) {
		const rowStart = rowEnd;
		rowEnd += Number(group.num_rows);
		if (index < first) continue;
		const chunks = group.columns.flatMap(({ meta_data: chunk }) =>
			chunk && columns.includes(chunk.path_in_schema[0]!) ? [chunk] : [],
		);
		await parquetRead({ ...request, file: bufferOf(file, chunks), rowStart, rowEnd });
		const short = rows.at(-1)?.indexOf(undefined) ?? -1;
		if (short >= 0) throw new Error(`the column "${columns[short]}" has too few values, so the file is damaged`);
		for (let at = 0; at < rows.length; at += BATCH_ROWS)
			yield rows.slice(at, at + BATCH_ROWS).map((values) => build(values, converters));
		rows = [];
	}
}

export const metadataOf = (file: OpenedFile): Promise<FileMetaData> =>
	parquetMetadataAsync(bufferOf(file), { initialFetchSize: FOOTER_BYTES }).catch(unreadable(file));

/** hyparquet asks for all columns at once. */
const MAX_PARALLEL_READS = 8;

function bufferOf(file: OpenedFile, chunks: readonly ColumnMetaData[] = []): AsyncBuffer {
	async function read(start: number, end: number): Promise<ArrayBuffer> {
		const bytes = new Uint8Array(Math.min(end, file.size) - start);
		let filled = 0;
		for await (const chunk of file.chunks(start, end, true)) {
			bytes.set(chunk, filled);
			filled += chunk.length;
		}
		verifyChecksums(bytes.buffer, start, chunks);
		return bytes.buffer;
	}
	const recent: Promise<ArrayBuffer>[] = [];
	return {
		byteLength: file.size,
		slice(start, end = file.size) {
			const turn = recent.length < MAX_PARALLEL_READS ? undefined : recent.shift();
			recent.push(Promise.resolve(turn).then(() => read(start, end)));
			return recent.at(-1)!;
		},
	};
}

const unreadable =
	(file: OpenedFile) =>
	(cause: unknown): never => {
		if (isSkeinError(cause)) throw cause;
		const message = `${file.name} cannot be read as Parquet: ${file.size === 0 ? "it is empty" : (cause as Error).message}`;
		throw new SkeinError("SKEIN_DATA_INVALID", message, { cause });
	};
