/** The methods of a dataset. They build a plan, or run it. */
import type { Placer } from "@skein/runtime/seam";
import { checkOptions, userFold, userFunction } from "./check-arguments.js";
import type { WriteCsvOptions, WriteParquetOptions } from "./formats/options.js";
import { count, type DatasetWriteOptions, iterate, reduce, take, toArray, write } from "./job/actions.js";
import type { DatasetRunOptions } from "./job/job.js";
import { explainPlan, type Plan, type PlannedStep, type UserFunction } from "./plan.js";
import type { DatasetKey } from "./task/keys.js";
import type { Shuffle } from "./task/task.js";

/**
 * Rows that are processed in parallel, on all cores and nodes. A dataset is an immutable plan: nothing is read until it
 * is counted, collected, reduced, written or used in `for await`, and each of these runs it again.
 *
 * Its functions are closures or distributed functions, and may be asynchronous. If a thread or node is lost, they run
 * again for the rows of its partitions.
 */
export interface Dataset<T> extends AsyncIterable<T> {
	/** Replaces each row with the function's result. */
	map<R>(fn: (row: T) => R): Dataset<Awaited<R>>;
	/** Keeps the rows that pass a type guard. */
	filter<S extends T>(fn: (row: T) => row is S): Dataset<S>;
	/** Keeps the rows for which the function returns, or resolves with, a truthy value. */
	filter(fn: (row: T) => unknown): Dataset<T>;
	/** Replaces each row with any number of rows. The function may be a generator. */
	flatMap<R>(fn: (row: T) => Iterable<R> | AsyncIterable<R> | PromiseLike<Iterable<R>>): Dataset<R>;
	/** Replaces each batch of rows with any number of rows. A task processes one batch at a time. */
	mapBatches<R>(
		fn: (rows: T[]) => Iterable<R> | AsyncIterable<R> | PromiseLike<Iterable<R>>,
		options?: MapBatchesOptions,
	): Dataset<R>;
	/** Groups the rows by a key. Return an array to group by several fields. */
	groupBy<K extends DatasetKey>(key: (row: T) => K | PromiseLike<K>): GroupedDataset<K, T>;
	/** Sorts by a key. Rows with equal keys keep their order, and `NaN`, `null` and `undefined` come last. */
	sortBy(key: (row: T) => DatasetKey | PromiseLike<DatasetKey>, options?: SortByOptions): Dataset<T>;
	/** Returns the stages, one on each line, without running them. */
	explain(): string;
	/** Runs the dataset, and counts its rows. */
	count(options?: DatasetRunOptions): Promise<number>;
	/** Runs the dataset, and returns all rows. They must fit in the program's memory. */
	toArray(options?: DatasetRunOptions): Promise<T[]>;
	/** Returns the first rows, and stops reading when it has them. */
	take(count: number, options?: DatasetRunOptions): Promise<T[]>;
	/**
	 * Runs the dataset, and reduces its rows to one value.
	 * @param initial each partition starts with a copy, so it must be neutral, as 0 is for a sum
	 * @param add adds a row to a value, which it may change, and returns the result
	 * @param merge combines the values of earlier and later rows
	 */
	reduce<A>(
		initial: A,
		add: (value: A, row: T) => A | PromiseLike<A>,
		merge: (a: A, b: A) => A | PromiseLike<A>,
		options?: DatasetRunOptions,
	): Promise<A>;
	/** Writes each row as a line. An address that ends with `/` gets one file for each partition. */
	writeLines(address: string, options?: DatasetWriteOptions): Promise<void>;
	/** Writes JSON Lines. An address that ends with `/` gets one file for each partition. */
	writeJsonl(address: string, options?: DatasetWriteOptions): Promise<void>;
	/** Writes CSV. An address that ends with `/` gets one file for each partition. */
	writeCsv(address: string, options?: DatasetWriteOptions & WriteCsvOptions): Promise<void>;
	/** Writes Parquet. An address that ends with `/` gets one file for each partition. */
	writeParquet(address: string, options?: DatasetWriteOptions & WriteParquetOptions): Promise<void>;
}

/** The result of `groupBy`. Its methods give one row for each key, sorted by key. */
export interface GroupedDataset<K, T> {
	/** Counts the rows of each key. */
	count(): Dataset<Group<K, number>>;
	/** Reduces the rows of each key to one value, as `Dataset.reduce` does for all rows. */
	reduce<A>(
		initial: A,
		add: (value: A, row: T) => A | PromiseLike<A>,
		merge: (a: A, b: A) => A | PromiseLike<A>,
	): Dataset<Group<K, A>>;
}

/** The row for one key of a `groupBy`. */
export interface Group<K, V> {
	/** What the function of `groupBy` returned. */
	key: K;
	/** The count, or the reduced value. */
	value: V;
}

/** The options of `mapBatches`. */
export interface MapBatchesOptions {
	/** The rows in a batch. The last batch of each task may be smaller. Default 1,024. */
	readonly size?: number;
	/** Runs the function in a stage of its own, with this placement. Default: in the task of the neighbouring steps. */
	readonly place?: Placer;
}

/** The options of `sortBy`. */
export interface SortByOptions {
	/** Puts the largest key first. Default false. */
	readonly descending?: boolean;
}

const BATCH_SIZE = 1024;

export function createDataset<T>(plan: Plan): Dataset<T> {
	const withStep = <R>(step: PlannedStep): Dataset<R> => createDataset({ ...plan, steps: [...plan.steps, step] });
	const shuffled = <R>(name: string, shuffle: Shuffle<UserFunction>): Dataset<R> =>
		createDataset({ ...plan, origin: { name, shuffle, of: plan }, steps: [] });
	return {
		map: (fn) => withStep({ kind: "map", fn: userFunction("map", fn) }),
		filter: (fn: unknown) => withStep<T>({ kind: "filter", fn: userFunction("filter", fn) }),
		flatMap: (fn) => withStep({ kind: "flatMap", fn: userFunction("flatMap", fn) }),
		mapBatches(fn, options = {}) {
			checkOptions("mapBatches", options, ["size", "place"]);
			const { size = BATCH_SIZE, place } = options;
			return withStep({ kind: "mapBatches", fn: userFunction("mapBatches", fn), size, place });
		},
		groupBy(fn) {
			const order = { key: userFunction("groupBy", fn), descending: false };
			return {
				count: () => shuffled("groupBy", { ...order, fold: "count" }),
				reduce: (initial, add, merge) => shuffled("groupBy", { ...order, fold: userFold(initial, add, merge) }),
			};
		},
		sortBy(fn, options = {}) {
			checkOptions("sortBy", options, ["descending"]);
			return shuffled("sortBy", { key: userFunction("sortBy", fn), descending: options.descending === true });
		},
		explain: () => explainPlan(plan),
		count: (options = {}) => count(plan, options),
		toArray: (options = {}) => toArray(plan, options) as Promise<T[]>,
		take: (limit, options = {}) => take(plan, limit, options) as Promise<T[]>,
		reduce: async (...[initial, add, merge, options = {}]) =>
			(await reduce(plan, userFold(initial, add, merge), options)) as never,
		writeLines: (address, options = {}) => write(plan, ["lines", address], options),
		writeJsonl: (address, options = {}) => write(plan, ["jsonl", address], options),
		writeCsv: (address, options = {}) => write(plan, ["csv", address], options),
		writeParquet: (address, options = {}) => write(plan, ["parquet", address], options),
		[Symbol.asyncIterator]: () => iterate(plan) as AsyncIterator<T>,
	};
}
