/** Plans the partitions of a source while its files are listed: large files are split, and small ones are bundled. */
import { openFile } from "@skein/files";
import { filesOf, isOnWeb, versionOf } from "./addresses.js";
import type { FileRange, PartitionsOf } from "./format.js";
import { loadReader } from "./read-partition.js";

/** Opening a file costs a round trip however small it is, and each row of `fromFiles` may be slow work. */
const MAX_BUNDLED_FILES = 64;
/** A bundle has at most this share of the files before it, so that a few files still spread over all threads. */
const MAX_BUNDLED_SHARE = 1 / 16;

export const partitionsOf: PartitionsOf = async function* (source, { partitionBytes, signal, files }) {
	const { format, options } = source;
	let bundle = { ranges: [] as FileRange[], bytes: 0 };
	let count = 0;
	for await (const listed of files ?? filesOf(source, signal)) {
		const { address, size, modified } = listed;
		const isFull = bundle.ranges.length >= Math.min(MAX_BUNDLED_FILES, count++ * MAX_BUNDLED_SHARE);
		if (bundle.ranges.length > 0 && (isFull || isOnWeb(address) || bundle.bytes + size > partitionBytes)) {
			yield bundle;
			bundle = { ranges: [], bytes: 0 };
		}
		if (format === "files" || (size <= partitionBytes && !isOnWeb(address))) {
			bundle.ranges.push({ address, size, modified, version: versionOf(address, listed), start: 0, end: size });
			bundle.bytes += size;
			continue;
		}
		const reader = await loadReader(format);
		await using file = await openFile(address);
		const whole = { address, size: file.size, modified, version: versionOf(address, file) };
		// Without ranges of a known version, each download may have other rows.
		const isWhole = isOnWeb(address) && (size <= partitionBytes || file.remoteVersion === undefined);
		const ranges = isWhole ? [{ start: 0, end: file.size }] : reader.split({ file, options, partitionBytes, signal });
		for await (const range of ranges) {
			signal.throwIfAborted();
			yield { ranges: [{ ...whole, ...range }], bytes: range.end - range.start };
		}
	}
	if (bundle.ranges.length > 0) yield bundle;
};
