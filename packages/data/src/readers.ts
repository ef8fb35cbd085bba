/** The functions with which a dataset begins. */
import type { ListedFile } from "@skein/files";
import { parseBytes, RESERVE } from "@skein/kernel";
import { checkOptions, invalid, otherOptions, show } from "./check-arguments.js";
import { createDataset, type Dataset } from "./dataset.js";
import type { Source } from "./formats/format.js";
import {
	createSource,
	type ReadCsvOptions,
	type ReadJsonlOptions,
	type ReadLinesOptions,
	type ReadParquetOptions,
} from "./formats/options.js";

/** The option that all readers take. */
export interface PartitionOptions {
	/**
	 * How much one task reads, in bytes or as a size such as `"4Mi"`. It also applies after `groupBy` and `sortBy`.
	 * Default: a 32nd of the input; for files at least 64 KiB and at most 16 MiB.
	 */
	readonly partitionSize?: number | string;
}

/**
 * Creates a dataset of an array, an iterable or an async iterable. An iterator or a stream can be run only once.
 *
 * @throws SKEIN_DATA_INVALID
 * @example await fromItems([1, 2, 3]).map((n) => n * n).toArray();
 */
export function fromItems<T>(items: Iterable<T> | AsyncIterable<T>, options: PartitionOptions = {}): Dataset<T> {
	const name = "fromItems";
	checkOptions(name, options, ["partitionSize"]);
	if (typeof items !== "object" || items === null || !(Symbol.iterator in items || Symbol.asyncIterator in items))
		throw invalid(name, `expected an array, an iterable or an async iterable, not ${show(items)}`);
	const origin = { name, items: Array.isArray(items) ? [...items] : subscribed(items) };
	return createDataset({ origin, steps: [], partitionBytes: partitionBytesOf(name, options) });
}

/**
 * Creates a dataset with one row for each file that the paths, addresses or globs name. It does not read the files.
 * `address` is for `openFile`. A local file also has an absolute `path`, for `node:fs` and other libraries.
 *
 * @throws SKEIN_DATA_INVALID
 * @example fromFiles("photos/*.jpg").map(({ address }) => thumbnail(address));
 */
export function fromFiles(
	addresses: string | readonly string[],
	options: PartitionOptions = {},
): Dataset<
	ListedFile & {
		/** The path of a local file, for `node:fs`. Absent for other addresses. */
		readonly path?: string;
	}
> {
	return read("files", addresses, options);
}

/**
 * Creates a dataset of the lines of text files, without their line ends.
 *
 * @throws SKEIN_DATA_INVALID
 * @example await readLines("logs/*.log.gz").filter((line) => line.includes("ERROR")).count();
 */
export function readLines(
	addresses: string | readonly string[],
	options: ReadLinesOptions & PartitionOptions = {},
): Dataset<string> {
	return read("lines", addresses, options);
}

/**
 * Creates a dataset of the values in JSON Lines files. They are not checked against `T`.
 *
 * @throws SKEIN_DATA_INVALID
 * @example readJsonl<Visit>("s3://site/visits/", { onBadRow: "skip" });
 */
export function readJsonl<T = unknown>(
	addresses: string | readonly string[],
	options: ReadJsonlOptions & PartitionOptions = {},
): Dataset<T> {
	return read("jsonl", addresses, options);
}

/**
 * Creates a dataset of the rows of CSV files. Values are strings unless `columns` gives their type.
 *
 * @throws SKEIN_DATA_INVALID
 * @example readCsv<Order>("orders/*.csv", { columns: { cents: "number" } });
 */
export function readCsv<T = Record<string, string>>(
	addresses: string | readonly string[],
	options: ReadCsvOptions & PartitionOptions = {},
): Dataset<T> {
	return read("csv", addresses, options);
}

/**
 * Creates a dataset of the rows of Parquet files. With `columns`, it reads only those.
 *
 * @throws SKEIN_DATA_INVALID
 * @example readParquet<Trip>("trips/*.parquet", { columns: ["city", "fare"] });
 */
export function readParquet<T = Record<string, unknown>>(
	addresses: string | readonly string[],
	options: ReadParquetOptions & PartitionOptions = {},
): Dataset<T> {
	return read("parquet", addresses, options);
}

const READERS = { files: "fromFiles", lines: "readLines", jsonl: "readJsonl", csv: "readCsv", parquet: "readParquet" };

function read<T>(
	format: Source["format"],
	addresses: string | readonly string[],
	options: PartitionOptions,
): Dataset<T> {
	const name = READERS[format];
	const source = createSource(format, addresses, otherOptions(name, options, ["partitionSize"]));
	return createDataset({ origin: { name, source }, steps: [], partitionBytes: partitionBytesOf(name, options) });
}

const subscriptions = new WeakMap<object, AsyncIterable<unknown>>();

/** Requests the first item now from a source that may drop data while nobody reads, as `node:readline` and child processes do. */
function subscribed(items: Iterable<unknown> | AsyncIterable<unknown>): typeof items {
	if (!(Symbol.asyncIterator in items && ("on" in items || RESERVE in items))) return items;
	if (subscriptions.has(items)) return subscriptions.get(items)!;
	const iterator = items[Symbol.asyncIterator]();
	const unread = [iterator.next()];
	// The run gets this error.
	void Promise.allSettled(unread);
	const subscription: AsyncIterableIterator<unknown> = {
		next: () => unread.pop() ?? iterator.next(),
		return: async () => iterator.return?.() ?? { done: true, value: undefined },
		[Symbol.asyncIterator]: () => subscription,
	};
	subscriptions.set(items, subscription);
	return subscription;
}

function partitionBytesOf(reader: string, { partitionSize }: PartitionOptions): number | undefined {
	if (partitionSize === undefined) return undefined;
	const bytes = Math.floor(parseBytes(partitionSize, `${reader}: partitionSize`));
	if (bytes < 1) throw invalid(reader, `partitionSize must be at least 1 byte, not ${show(partitionSize)}`);
	return bytes;
}
