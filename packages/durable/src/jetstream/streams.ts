/** The streams on a JetStream server, and the records in them. */
import type { EndHead, Rank, RunHead } from "../run-records.js";

/**
 * `runs` wait for a node or are running, `waits` sleep, `ends` have ended, and `failed` ones are retained for people to inspect.
 * `begun` has the last attempt of each run, `steps` its journal, `signals` its signals, and `progress` its last report. `limits` has
 * what runs with a limit have started, and `notes`, `links` and `output` are described in `run-notes.ts`, `run-links.ts` and
 * `run-output.ts`.
 */
export const STREAMS = {
	runs: "skein-runs",
	waits: "skein-waits",
	ends: "skein-ends",
	failed: "skein-failed",
	begun: "skein-begun",
	steps: "skein-steps",
	progress: "skein-progress",
	limits: "skein-limits",
	signals: "skein-signals",
	notes: "skein-notes",
	links: "skein-links",
	output: "skein-output",
} as const;
export type StreamName = keyof typeof STREAMS;

/** The name under which the server knows all nodes together. */
export const CONSUMER = "nodes";

/** The timeout of a long poll for work, a signal or a progress report. */
export const MAX_POLL_MS = 10_000;

/** The headers of a sleeping run. The first is in milliseconds since 1970. */
export const DUE = "Skein-Due";
export const RANK = "Skein-Rank";
export const AWAITS = "Skein-Awaits";
/** The header of a failed run whose retry or removal is in progress. */
export const MARK = "Skein-Mark";

export const NOTHING: Uint8Array = new Uint8Array();

/**
 * What nodes send each other: a run was cancelled, a group of runs may start another one, or the queue was drained or
 * resumed.
 */
export type QueueEvent = "cancelled" | "freed" | "drained";

/** The object stores. `results` expire with the ends of runs. `arguments` has everything that stays until it is removed. */
export type ValueKind = "arguments" | "results";

export interface Stored {
	readonly sequence: number;
	/** ISO 8601. */
	readonly since: string;
	readonly bytes: Uint8Array;
	readonly awaits?: PutOptions["awaits"];
	readonly mark?: PutOptions["mark"];
}

export interface Listed extends Stored {
	readonly id: string;
}

export interface SleepingRun {
	readonly id: string;
	/** The number of its record. */
	readonly sequence: number;
	/** In milliseconds since 1970. */
	readonly due: number;
	readonly rank: Rank | undefined;
}

export interface PutOptions {
	/** When a sleeping run must be woken, in milliseconds since 1970. */
	readonly due?: number;
	readonly rank?: Rank | undefined;
	/**
	 * For a parked run: the number of the last signal that it knows, or `others` if it waits for none. Nodes of 0.3.0 do not set it.
	 * It is a header, because they would copy a field of the head into their next record.
	 */
	readonly awaits?: number | "others" | undefined;
	/** For a failed run whose retry or removal is in progress. It is a header for the same reason. */
	readonly mark?: "retry" | "discard" | undefined;
	/** The number of the record that must be the last one. 0 if there must be none, and absent if it does not matter. */
	readonly sequence?: number | undefined;
	/** For two minutes, the server responds to a write with the same id with the number of the first one, and stores nothing. */
	readonly messageId?: string;
}

/** The head of a run in `runs`, `waits` or `failed`. Each of these fields but the first makes it a record of version 4. */
export interface StreamHead extends RunHead {
	/** Set if a node of 0.3.0 has lost an attempt. That may have left children which the journal lacks, under ids without the generation. */
	readonly mayHaveOldChildren?: true;
	/** Set if the run has replaced another one with its key. A node of 0.3.0 would give it the children of that one. */
	readonly isReused?: true;
	/** Set if its journal has an entry in the object store. */
	readonly hasLargeEntries?: true;
	/** Set after `continueAsNew`: the entries up to this number belong to the journal before, and may not be removed yet. */
	readonly staleUntil?: number;
	/** Set in a schedule with `overlap` until the run that `last` names is stored: the time of that run. */
	readonly starting?: number;
}

export interface StreamEnd extends EndHead, Pick<RunHead, "parent" | "call" | "generation"> {
	/** Set in the copy for the parent and other callers, whose value does not expire. */
	readonly isCopy?: true;
	/** For a failed run: the number of the record that its node has stored in `failed`. Nodes of 0.3.0 do not set it. */
	readonly failedRecord?: number;
}

/** Returns the object without the fields that are undefined. */
export const definedOf = <T extends object>(fields: T): { [K in keyof T]?: Exclude<T[K], undefined> } =>
	Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as never;

/** The limit for each operation. */
const MAX_CONCURRENT_REQUESTS = 16;

/** Calls `work` for each item, a few at a time. */
export async function inBatches<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
	const results: R[] = [];
	for (let from = 0; from < items.length; from += MAX_CONCURRENT_REQUESTS)
		results.push(...(await Promise.all(items.slice(from, from + MAX_CONCURRENT_REQUESTS).map(work))));
	return results;
}
