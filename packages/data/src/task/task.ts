/** What a job sends to its tasks, and what they return. All of it is plain data. */
import type { KeptOffer } from "@skein/runtime/seam";
import type { BadRow, Partition, Sink, Source, StoredFile } from "../formats/format.js";

/** Source code and its build cannot be compared, so the hash is stored under the language of the module. */
export type CodeHash = Readonly<Partial<Record<"ts" | "js", string>>>;

/** Why a task has not started. Without a reason, its thread is being replaced, and loads no more functions. */
export interface Refusal {
	readonly node: string;
	/** The id of a function that the node lacks. */
	readonly missing?: string;
	/** The id of a function whose files have changed, so that the threads of the node may have different code. */
	readonly edited?: string;
	/** The node's versions of the functions, if the job has not allowed them all. */
	readonly code?: Readonly<Record<string, CodeHash>>;
}

/** A user's function. It takes the captured values before its own arguments. */
export interface SentFunction {
	readonly id: string;
	readonly captured: readonly unknown[];
	/** The indexes of the values that each task decodes for itself. */
	readonly encoded: readonly number[];
	/** True for a reducer of objects, which may have changed its argument and forgotten to return it. */
	readonly mustReturn?: boolean;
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

/** A border between two ranges of keys. */
export interface Cut {
	readonly key: unknown;
	/** Whether the key itself is in the earlier range. */
	readonly isAfter: boolean;
}

/** Encoded rows. As one buffer they are kept, spilled and passed on without being decoded. */
export interface Block {
	readonly bytes: Uint8Array;
	/** Where each segment ends. */
	readonly ends: Uint32Array;
}

/** A block that a task has created. It returns a small one, and the id of the offer for one that stays on its node. */
export interface OutputBlock<Data = Block | string> {
	readonly data: Data;
	readonly count: number;
	readonly bytes: number;
	readonly checksum: number;
	/** For entries: the index of their range, and sorted samples that include the first and the last key. */
	readonly range: number;
	readonly keys: readonly unknown[];
}

/** The key sets it apart from the reports of users' functions. */
export type OfferReport = Readonly<Record<"skein.block", KeptOffer>>;

export type Input<Data = Block> =
	| { readonly kind: "files"; readonly source: Source; readonly partition: Partition }
	/** With `shuffle`, the blocks have all entries of a range of keys, and the task reads them as sorted rows. */
	| { readonly kind: "blocks"; readonly blocks: readonly Data[]; readonly shuffle?: Shuffle };

export type Output =
	| { readonly kind: "rows"; readonly limit?: number; readonly isKept?: boolean }
	| { readonly kind: "count" }
	| { readonly kind: "reduce"; readonly fold: Fold }
	/** With `cuts`, the input consists of entries already, and is split into ranges. */
	| { readonly kind: "entries"; readonly shuffle: Shuffle; readonly cuts?: readonly Cut[] }
	| { readonly kind: "file"; readonly sink: Sink; readonly address: string };

export interface Task<Data = Block> {
	readonly input: Input<Data>;
	readonly steps: readonly Step[];
	readonly output: Output;
	readonly blockBytes: number;
	/** Identifies the process that runs the job, and the versions of the functions that other processes may run. */
	readonly check: { readonly program: string; readonly code: Readonly<Record<string, CodeHash>> } | undefined;
}

export interface Summary {
	rowsRead: number;
	/** The rows that came out of the steps. */
	rows: number;
	skipped: number;
	/** The first skipped rows. */
	readonly problems: BadRow[];
}

export interface TaskResult<Data = Block | string> {
	readonly summary: Summary;
	readonly blocks: readonly OutputBlock<Data>[];
	readonly value?: unknown;
	/** A task without rows writes none. */
	readonly file?: StoredFile | undefined;
	readonly refusal?: Refusal;
}

export type Batches = AsyncIterable<unknown[]> | Iterable<unknown[]>;

export const MAX_REPORTED_ROWS = 5;
