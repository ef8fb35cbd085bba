/** Reads the rows of a partition, with the reader of its format. */
import { openFile } from "@skein/files";
import { SkeinError } from "@skein/kernel";
import { versionOf } from "./addresses.js";
import type { Reader, ReadPartition, Source } from "./format.js";
import { jsonlReader, linesReader } from "./read-lines.js";

export const readPartition: ReadPartition = async function* ({ format, options }, { ranges }, { signal, onBadRow }) {
	if (format === "files") {
		yield ranges.map(({ address, size, modified }) => ({ address, size, modified }));
		return;
	}
	const reader = await loadReader(format);
	for (const range of ranges) {
		signal.throwIfAborted();
		await using file = await openFile(range.address);
		if (range.split !== undefined && versionOf(file) !== range.version)
			throw new SkeinError("SKEIN_FILES_CHANGED", `ESTALE: ${file.name} changed while its partitions were being read`, {
				details: { errno: "ESTALE" },
			});
		for await (const rows of reader.read({ file, range, options, signal, onBadRow })) {
			signal.throwIfAborted();
			if (rows.length > 0) yield rows;
		}
	}
};

/** A thread loads only the parsers that it uses. */
export async function loadReader(format: Exclude<Source["format"], "files">): Promise<Reader> {
	if (format === "csv") return (await import("./csv/read-csv.js")).csvReader;
	if (format === "parquet") return (await import("./parquet/read-parquet.js")).parquetReader;
	return format === "jsonl" ? jsonlReader : linesReader;
}
