/** Plans the partitions of a source while its files are listed: large files are split, and small ones are bundled. */
import type { OpenedFile } from "@skein/files";
import { filesOf, isOnWeb } from "./addresses.js";
import type { FileRange, PartitionsOf } from "./format.js";
import { invalid, type ReadCsvOptions, type ReadLinesOptions } from "./options.js";
import { loadReader } from "./read-partition.js";
import { openUnchanged, versionOf } from "./versions.js";

/** Opening a file costs a round trip however small it is, and each row of `fromFiles` may be slow work. */
const MAX_BUNDLED_FILES = 64;
/** A bundle has at most this share of the files before it, so that a few files still spread over all threads. */
const MAX_BUNDLED_SHARE = 1 / 16;

export const partitionsOf: PartitionsOf = async function* (source, planning) {
	const { header = true, columns, skipRows }: ReadCsvOptions = source.options;
	const isHeaderAssumed = source.format === "csv" && header === true && columns === undefined && skipRows === undefined;
	let first: FileRange | undefined;
	let firstHeader: readonly string[] | undefined;
	for await (const partition of splitAndBundle(source, planning)) {
		first ??= partition.ranges.find(({ size }) => size > 0);
		if (isHeaderAssumed && first !== undefined && partition.ranges.at(-1)!.address !== first.address)
			firstHeader ??= await (await import("./csv/read-csv.js")).readHeader(
				first.address,
				source.options,
				planning.signal,
			);
		yield firstHeader === undefined ? partition : { ...partition, firstHeader };
	}
};

const splitAndBundle: PartitionsOf = async function* (source, { partitionBytes, signal, files }) {
	const { format, options } = source;
	let bundle = { ranges: [] as FileRange[], bytes: 0 };
	let count = 0;
	for await (const listed of files ?? filesOf(source, signal)) {
		const { address, size } = listed;
		const isFull = bundle.ranges.length >= Math.min(MAX_BUNDLED_FILES, count++ * MAX_BUNDLED_SHARE);
		if (bundle.ranges.length > 0 && (isFull || isOnWeb(address) || bundle.bytes + size > partitionBytes)) {
			yield bundle;
			bundle = { ranges: [], bytes: 0 };
		}
		if (format === "files" || (size <= partitionBytes && !isOnWeb(address))) {
			bundle.ranges.push({ ...versionOf(address, listed), start: 0, end: size });
			bundle.bytes += size;
			continue;
		}
		const reader = await loadReader(format);
		await using file = await openUnchanged(versionOf(address, listed), signal);
		if (format !== "parquet") checkCharset(file, options);
		const whole = versionOf(address, file);
		// Without ranges of a known version, each download may have other rows.
		const isWhole = isOnWeb(address) && (size <= partitionBytes || file.isHere);
		const ranges = isWhole ? [{ start: 0, end: file.size }] : reader.split({ file, options, partitionBytes, signal });
		for await (const range of ranges) {
			signal.throwIfAborted();
			yield { ranges: [{ ...whole, ...range }], bytes: range.end - range.start };
		}
	}
	if (bundle.ranges.length > 0) yield bundle;
};

const DETECTED_CHARSET = /^(?:utf-?(?:8|16).*|(?:us-)?ascii|iso[-_]?8859-1|latin-?1|(?:windows-|cp)1252|binary)$/i;

/** Servers often name one charset for all their files, so it is neither followed nor ignored. */
function checkCharset({ name, charset }: OpenedFile, { encoding }: ReadLinesOptions): void {
	if (encoding === undefined && charset !== undefined && !DETECTED_CHARSET.test(charset))
		throw invalid(`${name}: the server names the charset "${charset}", which is not detected; set \`encoding\``);
}
