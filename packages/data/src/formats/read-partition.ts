/** Reads the rows of a partition, with the reader of its format. */
import { parseFileAddress } from "@skein/files";
import { lazyImport } from "@skein/kernel";
import type { Reader, ReadPartition, Source } from "./format.js";
import { jsonlReader, linesReader } from "./read-lines.js";
import { openUnchanged } from "./versions.js";

export const readPartition: ReadPartition = async function* ({ format, options }, partition, { signal, onBadRow }) {
	const { ranges, firstHeader } = partition;
	if (format === "files") {
		yield ranges.map(({ address, size, modified }) => {
			const parsed = parseFileAddress(address);
			return { address, size, modified, ...(parsed.scheme === "file" && { path: parsed.path }) };
		});
		return;
	}
	const reader = await loadReader(format);
	for (const range of ranges) {
		signal.throwIfAborted();
		await using file = await openUnchanged(range, signal);
		for await (const rows of reader.read({ file, range, options, signal, onBadRow, firstHeader })) {
			signal.throwIfAborted();
			if (rows.length > 0) yield rows;
		}
	}
};

const csv = lazyImport(() => import("./csv/read-csv.js"));
const parquet = lazyImport(() => import("./parquet/read-parquet.js"));

/** A thread loads only the parsers that it uses. */
export async function loadReader(format: Exclude<Source["format"], "files">): Promise<Reader> {
	if (format === "csv") return (await csv()).csvReader;
	if (format === "parquet") return (await parquet()).parquetReader;
	return format === "jsonl" ? jsonlReader : linesReader;
}
