/** Reads the rows of a partition, with the reader of its format. */
import { type OpenedFile, openFile, parseFileAddress } from "@skein/files";
import { SkeinError } from "@skein/kernel";
import { isOnDisk, isOnWeb, versionOf } from "./addresses.js";
import type { FileRange, Reader, ReadPartition, Source } from "./format.js";
import { jsonlReader, linesReader } from "./read-lines.js";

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
		await using file = await openFile(range.address);
		checkUnchanged(range, file);
		for await (const rows of reader.read({ file, range, options, signal, onBadRow, firstHeader })) {
			signal.throwIfAborted();
			if (rows.length > 0) yield rows;
		}
	}
};

/**
 * A log that is read whole may have grown, and web servers may give one file several ETags. After any other change, such
 * as a rotation, the file's rows may be in another file.
 */
function checkUnchanged({ address, size, modified, version, split }: FileRange, file: OpenedFile): void {
	if (versionOf(address, file) === version) return;
	if (split === undefined && !isOnDisk(address)) {
		// A whole download has no version, and may have been listed with its compressed size.
		if (file.remoteVersion === undefined) return;
		// A store may round the times in listings and headers differently.
		const isSameTime = modified === 0 || file.modified === 0 || Math.abs(file.modified - modified) <= 1_000;
		if (!isOnWeb(address) && file.size === size && isSameTime) return;
	}
	const message = `${file.name} changed after the dataset had listed it`;
	if (split !== undefined || !(isOnWeb(address) || (isOnDisk(address) && file.size > size)))
		throw new SkeinError("SKEIN_FILES_CHANGED", `ESTALE: ${message}`, { details: { errno: "ESTALE" } });
	process.emitWarning(`${message}, and is read as it is now`, "SkeinWarning");
}

/** A thread loads only the parsers that it uses. */
export async function loadReader(format: Exclude<Source["format"], "files">): Promise<Reader> {
	if (format === "csv") return (await import("./csv/read-csv.js")).csvReader;
	if (format === "parquet") return (await import("./parquet/read-parquet.js")).parquetReader;
	return format === "jsonl" ? jsonlReader : linesReader;
}
