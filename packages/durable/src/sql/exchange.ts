/**
 * The protocol between a process and an SQL store. A process has one exchange in flight, and all that happens meanwhile is the
 * next one. So batches grow with the load, and a lone run waits for no timer.
 */
import type { ErrorCode } from "@skein/kernel";
import type { AddStatement, NewRun } from "../run-store.js";

export interface Request {
	readonly number: number;
	/** A name in `WRITES` or `READS`. */
	readonly operation: string;
	readonly values: readonly unknown[];
}

/** Whether a read may take long in a large store. */
export const isScan = (operation: string): boolean => operation === "list" || operation === "count";

export interface Reply {
	readonly number: number;
	readonly value?: unknown;
	readonly error?: { readonly code: ErrorCode; readonly message: string } | undefined;
}

/** What a node with threads adds to an exchange. */
export interface Demand {
	readonly plain: number;
	readonly ranked: number;
	/** Of both queues together. */
	readonly total: number;
	/** The functions of `Outcome.needed` that the node has. */
	readonly functions: readonly string[];
	/** Whether it has claimed runs whose lease must be renewed. */
	readonly hasRuns: boolean;
	/** Whether it has plain runs that wait for a slot. They go before negative priorities. */
	readonly hasBacklog?: boolean;
	/** False soon after an outage, when other nodes have had no chance to renew their leases. */
	readonly recovers: boolean;
	/** The number of its last exchange that has stored something. A store with a lower one has lost commits. */
	readonly lastWrite?: number;
}

/** One transaction. */
export interface Exchange {
	/** A random id of the process. */
	readonly owner: string;
	/** Grows with each exchange of the owner. It is stored in `owners.exchange` if the exchange changes anything. */
	readonly number: number;
	readonly requests: readonly Request[];
	readonly demand?: Demand | undefined;
	/** Whether to remove a batch of the runs whose retention is over. */
	readonly prunes?: boolean;
}

export interface Claim {
	readonly id: string;
	readonly token: number;
	readonly isRanked: boolean;
	/** Whether the run was never claimed before. */
	readonly isNew: boolean;
	/** JSON. */
	readonly head: string;
	readonly args: Uint8Array;
}

/** Hints for all processes of the store. They may be lost or repeated. */
export interface ChangeHints {
	/** Whether a run can be claimed, now or later. */
	readonly hasWork: boolean;
	/** The runs that have ended, or have got a signal or a report. "all" if hints may have been lost. */
	readonly changed: readonly string[] | "all";
	/** The results of some of them, so that nobody needs to read those. PostgreSQL does not pass them on, because any role can listen. */
	readonly results?: readonly ShortResult[];
}

export type ShortResult = readonly [id: string, name: string, bytes: Uint8Array];

export interface Outcome {
	readonly replies: readonly Reply[];
	readonly claims: readonly Claim[];
	/** The link passes it to the other processes. */
	readonly hints: ChangeHints & { readonly changed: readonly string[] };
	/** False if the transaction has stored nothing. */
	readonly hasWritten: boolean;
	/** After how many milliseconds a node has something to do, such as waking a run. Absent without a demand, or if nothing is planned. */
	readonly next?: number | undefined;
	/** The functions for which runs wait because some node lacks them. */
	readonly needed: readonly string[];
	/** Whether the lease of another node has ended, and its runs are not freed yet. */
	readonly hasLapsedLease?: boolean;
	/** Warnings about the damaged rows that were skipped. */
	readonly problems?: readonly string[];
	/** Whether there is more to prune. */
	readonly hasExpired: boolean;
}

/** The way to a database. It reconnects by itself. Its errors are `SkeinError`s, with SKEIN_TRANSPORT_UNREACHABLE for an outage. */
export interface SqlLink {
	/** Set if commits are so cheap that more requests than this in one save little. */
	readonly batchSize?: number | undefined;
	/**
	 * Runs `runExchange` in a transaction. If it rejects, nothing was stored, unless the error has `details.isInDoubt`. Before it
	 * rejects so, the link tries to find out whether one of `CONTROL_WRITES` has committed, because those must not be repeated.
	 */
	exchange(exchange: Exchange): Promise<Outcome>;
	/** Runs `runReads`. Two calls may be in flight, and neither should wait for an exchange. */
	read(requests: readonly Request[]): Promise<readonly Reply[]>;
	/** Calls `listener` with the hints of other processes. */
	onHints(listener: (hints: ChangeHints) => void): void;
	/** Set if runs can reach the store through an inbox, which each exchange empties first. */
	readonly addStatement?: (run: NewRun) => AddStatement;
	close(): Promise<void>;
}

/**
 * For this long, a link tries to find out whether a transaction has committed. Programs and commands wait no longer
 * for a store, so they do not send a request again after that.
 */
export const MAX_DOUBT_MS = 60_000;

export interface StoreTimes {
	/** Milliseconds. */
	readonly lease: number;
	/** Milliseconds. */
	readonly keep: number;
}

/** A message to another thread would copy all of the memory that the bytes are a part of. */
export const exact = (bytes: Uint8Array): Uint8Array =>
	bytes.length === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes);
