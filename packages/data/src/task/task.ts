/** What a job sends to its tasks, and what they return. All of it is plain data. */
import type { BadRow, Partition, Sink, Source } from "../formats/format.js";

/** A user's function. It takes the captured values before its own arguments. */
export interface SentFunction {
	readonly id: string;
	readonly captured: readonly unknown[];
}

export type Step<F = SentFunction> =
	| { readonly kind: "map" | "filter" | "flatMap"; readonly fn: F }
	| { readonly kind: "mapBatches"; readonly fn: F; readonly size: number };

export interface Fold<F = SentFunction> {
	readonly initial: unknown;
	readonly add: F;
	readonly merge: F;
}

/** Orders rows by a key. With `fold` it is a `groupBy`, which leaves one value for each key. */
export interface Shuffle<F = SentFunction> {
	readonly key: F;
	readonly descending: boolean;
	readonly fold?: Fold<F> | "count" | undefined;
}

/** During a shuffle, each row is a key with the user's row or the value of the group. */
export type Entry = readonly [key: unknown, value: unknown];

/** A border between two ranges of keys. */
export interface Cut {
	readonly key: unknown;
	/** Whether the key itself is in the earlier range. */
	readonly isAfter: boolean;
}

/** Encoded rows. As one buffer they are kept, spilled and passed on without being decoded. */
export interface Block {
	readonly bytes: Uint8Array;
	/** Where each batch ends. */
	readonly ends: readonly number[];
}

/** What a job knows about a block of entries. */
export interface BlockStatistics {
	readonly rows: number;
	readonly bytes: number;
	/** Sorted samples, including the first and the last key. */
	readonly keys: readonly unknown[];
}

export type Input =
	| { readonly kind: "files"; readonly source: Source; readonly partition: Partition }
	| { readonly kind: "items"; readonly items: unknown[] }
	/** With `shuffle`, the results have all entries of a range of keys, and the task reads them as sorted rows. */
	| { readonly kind: "results"; readonly results: readonly TaskResult[]; readonly shuffle?: Shuffle };

export type Output =
	| { readonly kind: "rows"; readonly limit?: number }
	| { readonly kind: "count" }
	| { readonly kind: "reduce"; readonly fold: Fold }
	| { readonly kind: "entries"; readonly shuffle: Shuffle }
	| { readonly kind: "ranges"; readonly shuffle: Shuffle; readonly cuts: readonly Cut[] }
	| { readonly kind: "file"; readonly sink: Sink; readonly address: string };

export interface Task {
	readonly input: Input;
	readonly steps: readonly Step[];
	readonly output: Output;
}

/** Asks for the summary of a kept result, and at most one of its blocks. */
export interface Selection {
	readonly from: TaskResult;
	readonly block?: number;
}

export interface Summary {
	rowsRead: number;
	/** The rows that came out of the steps. */
	rows: number;
	skipped: number;
	/** The first skipped rows. */
	readonly problems: BadRow[];
}

export interface TaskResult {
	readonly summary: Summary;
	readonly blocks?: readonly Block[];
	readonly statistics?: readonly BlockStatistics[];
	readonly value?: unknown;
}

export type Batches = AsyncIterable<unknown[]> | Iterable<unknown[]>;

export const MAX_REPORTED_ROWS = 5;
