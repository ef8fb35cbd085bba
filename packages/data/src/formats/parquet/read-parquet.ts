/** Reads Parquet with hyparquet. A file is split between its row groups, and only the named columns are fetched. */
import zlib from "node:zlib";
import type { OpenedFile } from "@skein/files";
import { isSkeinError, SkeinError } from "@skein/kernel";
import {
	type AsyncBuffer,
	type FileMetaData,
	parquetMetadataAsync,
	parquetReadObjects,
	parquetSchema,
} from "hyparquet";
import { findColumns } from "../columns.js";
import type { Reader } from "../format.js";
import type { ReadParquetOptions } from "../options.js";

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

	async *read({ file, range, options }) {
		const metadata = await metadataOf(file);
		if (metadata.row_groups.length === 0) return;
		const { first = 0, last = Infinity } = (range.split ?? {}) as Partial<RowGroups>;
		const stored = parquetSchema(metadata).children.map(({ element }) => element.name);
		const names = options.columns ?? stored;
		const columns = findColumns(names, stored, file.name).map((index) => stored[index]!);
		const isRenamed = names.some((name, index) => name !== columns[index]);
		const rename = (row: Record<string, unknown>): object =>
			Object.fromEntries(names.map((name, index) => [name, row[columns[index]!]]));
		const request = { file: bufferOf(file), metadata, columns, compressors: DECOMPRESSORS, utf8: false };
		let rowEnd = 0;
		for (const [index, group] of metadata.row_groups.slice(0, last).entries()) {
			const rowStart = rowEnd;
			rowEnd += Number(group.num_rows);
			if (index < first) continue;
			const rows = await parquetReadObjects({ ...request, rowStart, rowEnd }).catch(unreadable(file));
			for (let at = 0; at < rows.length; at += BATCH_ROWS) {
				const batch = rows.slice(at, at + BATCH_ROWS);
				yield isRenamed ? batch.map(rename) : batch;
			}
		}
	},
};

const metadataOf = (file: OpenedFile): Promise<FileMetaData> =>
	parquetMetadataAsync(bufferOf(file), { initialFetchSize: FOOTER_BYTES }).catch(unreadable(file));

/** hyparquet asks for all columns at once. */
const MAX_PARALLEL_READS = 8;

function bufferOf(file: OpenedFile): AsyncBuffer {
	async function read(start: number, end: number): Promise<ArrayBuffer> {
		const bytes = new Uint8Array(Math.min(end, file.size) - start);
		let filled = 0;
		for await (const chunk of file.chunks(start, end, true)) {
			bytes.set(chunk, filled);
			filled += chunk.length;
		}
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
		const message = `${file.name} cannot be read as Parquet: ${(cause as Error).message}`;
		throw new SkeinError("SKEIN_DATA_INVALID", message, { cause });
	};

type Decompress = (input: Uint8Array, options: { maxOutputLength: number }) => Uint8Array;

const decompressor =
	(decompress: Decompress | undefined) =>
	(input: Uint8Array, length: number): Uint8Array => {
		if (decompress === undefined) throw new Error("it is compressed with zstd, which needs Node.js 22.15 or newer");
		// The copy keeps values from sharing the memory of Node's buffer pool.
		return length === 0 ? new Uint8Array() : new Uint8Array(decompress(input, { maxOutputLength: length }));
	};

/** hyparquet has Snappy itself. */
const DECOMPRESSORS = {
	GZIP: decompressor(zlib.gunzipSync),
	BROTLI: decompressor(zlib.brotliDecompressSync),
	ZSTD: decompressor((zlib as { zstdDecompressSync?: Decompress }).zstdDecompressSync),
};
