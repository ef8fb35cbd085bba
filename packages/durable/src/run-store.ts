/**
 * The contract between the workflow engine and its stores: SQLite, PostgreSQL and JetStream. `test/conformance` checks each rule on all of them.
 *
 * S1  a run owns its journal, signals, report, stream and state. They stay while it is open, however old it is, and a reused key starts without them.
 * S2  a run has one end, and only its latest attempt stores anything.
 * S3  the end of a run wakes the runs that wait for it, and a child's end is retained while its parent is open.
 * S4  a method that rejects because the store cannot be reached is called again with the same arguments. That must be safe.
 */

import type { Parked } from "./journal/run-facts.js";
import type { JournalEntry, NewEntry } from "./journal/stored-journal.js";
import type { RunHead, RunStatus } from "./run-records.js";
import type { RunTransfer } from "./whole-run.js";

export interface RunStore {
	/** Resolves when the store can no longer be asked through this object. */
	readonly closed: Promise<unknown>;
	readonly transfer: RunTransfer;

	/**
	 * Stores a run or a schedule, unless its key is taken. Returns the id of the run that now has the key.
	 * @throws SKEIN_DURABLE_TOO_LARGE, SKEIN_DURABLE_FULL, SKEIN_DURABLE_KEY_LOCKED
	 */
	add(run: NewRun): Promise<string>;
	/** The statement that does the same inside a transaction of the user. Absent unless the store is PostgreSQL. */
	addStatement?(run: NewRun): AddStatement;
	/**
	 * Returns false if the run had ended. A failed run is then dismissed. The run's own children are cancelled with it.
	 * A run with `onCancel` that has begun is woken with `CANCEL_SIGNAL` instead, unless `isForced`.
	 * @param request an object that only the tries of this request have in common
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	cancel(id: string, isForced?: boolean, request?: object): Promise<boolean>;
	/** Wakes a parked run, and sets `worksAside`. Returns false if the run is running, and so cannot be woken yet. */
	wake(id: string): Promise<boolean>;
	/**
	 * Returns false if the run had ended or is a schedule, and true if the signal is stored or one with its key was.
	 * @throws SKEIN_DURABLE_UNKNOWN
	 */
	signal(id: string, signal: NewSignal): Promise<boolean>;
	/**
	 * Resumes a failed run with all its retries, wakes a sleeping one, or triggers a schedule once.
	 * @param at when the request was first made, in milliseconds since 1970. A store can recognize a repeated one by it
	 * @param request see `cancel`
	 * @throws SKEIN_DURABLE_UNKNOWN for other runs, SKEIN_FUNCTION_OPTIONS if a schedule's `overlap` forbids another run
	 */
	retry(id: string, at?: number, request?: object): Promise<void>;
	/**
	 * Removes the errors of a step, so that it runs again. Returns false if it has none, or if the run cannot continue.
	 * @throws SKEIN_DURABLE_STEP if the run is running
	 */
	retryStep(id: string, step: string): Promise<boolean>;
	/** While the queue is drained, no node claims a run. */
	setDrained(isDrained: boolean): Promise<void>;

	find(id: string): Promise<FoundRun | undefined>;
	/**
	 * The ids of the runs with this key, one for each function. If a key has had several, it is the latest.
	 * @param functions a function's id and its earlier ones; default: all functions
	 */
	findByKey(key: string, functions?: readonly string[]): Promise<readonly string[]>;
	/** One page. Runs that get the status after the first page was read are left out, so that a list ends. */
	list(query: RunQuery): Promise<RunPage>;
	count(): Promise<QueueCounts>;
	isDrained(): Promise<boolean>;
	/** Undefined for an unknown run, and if the store has not retained it. */
	history(id: string): Promise<RunHistory | undefined>;

	/**
	 * Resolves when the run has ended, however long that takes.
	 * @param isKnown whether this process has just stored the run
	 * @throws SKEIN_DURABLE_UNKNOWN, the reason of `signal`
	 */
	ended(id: string, signal: AbortSignal | undefined, isKnown?: boolean): Promise<RunEnd>;
	/** Those of the runs that have ended. */
	endTimes(ids: readonly string[]): Promise<readonly EndTime[]>;
	/** The signals that are later than `after` and that the run has not taken. With `signal`, it waits a while for some. */
	signals(id: string, after: number, signal?: AbortSignal): Promise<readonly Signal[]>;
	/**
	 * Waits for a report that is later than `after`. Undefined when the run has ended and there is none.
	 * @throws SKEIN_DURABLE_UNKNOWN, the reason of `signal`
	 */
	progress(id: string, after: number, signal: AbortSignal): Promise<Report | undefined>;

	/**
	 * The journal for an attempt, without what it retries. Failed children that it retries are resumed. The attempt may run on
	 * another node than the one that has claimed the run.
	 * @param after only entries with greater numbers are read. Default: 0
	 */
	openJournal(id: string, token: number, isFirst: boolean, after?: number): Promise<readonly JournalEntry[]>;
	/**
	 * Returns the numbers of the entries, or undefined if the attempt is no longer the latest. The signals that they name are taken.
	 * @param last the number of the last entry that the attempt knows
	 * @throws SKEIN_DURABLE_TOO_LARGE, SKEIN_DURABLE_FULL
	 */
	addEntries(
		id: string,
		token: number,
		entries: readonly NewEntry[],
		last: number,
	): Promise<readonly number[] | undefined>;

	/**
	 * Appends items to the stream of a run, or replaces its state. Returns false if the attempt is no longer the latest.
	 * @throws SKEIN_DURABLE_TOO_LARGE, SKEIN_DURABLE_FULL
	 */
	addOutput(id: string, token: number, channel: Channel, items: readonly OutputItem[]): Promise<boolean>;
	/** @throws SKEIN_DURABLE_UNKNOWN */
	lastOutput(id: string, channel: Channel): Promise<OutputItem | undefined>;
	/**
	 * Waits for items of the stream from an offset on. The page may be empty. Undefined when the run has ended and there are none.
	 * @param cursor that of the page before, or 0
	 * @param generation that of the first page. A later run with the same id then counts as unknown.
	 * @throws SKEIN_DURABLE_UNKNOWN, the reason of `signal`
	 */
	output(
		id: string,
		from: number,
		cursor: number,
		signal: AbortSignal,
		generation?: number,
	): Promise<OutputPage | undefined>;

	/** Starts to claim runs for a node. It is called once, and continues with later connections. */
	claim(connection: StoreAccess, node: RunConsumer): Claims;
	/** What was already asked is still stored. */
	close(): Promise<void>;
}

/** What claims need of a `StoreConnection`. */
export interface StoreAccess {
	/** Asks again until the store can be reached. */
	use<T>(request: (store: RunStore) => Promise<T>, timeout?: number, signal?: AbortSignal): Promise<T>;
	/** From now on `listener` is called with each new connection. */
	onOpen(listener: (store: RunStore) => void): void;
}

export interface NewRun {
	readonly id: string;
	readonly head: RunHead;
	readonly args: Uint8Array;
	/** In milliseconds. */
	readonly delay: number;
	/** Earlier ids of the function. A run with the same key under one of them counts, and so does one under the id of 0.2.0. */
	readonly aliases: readonly string[];
	/**
	 * When the key is free before `durable.keep` is over: after any end, or after a failure or a cancel. The next run gets another id,
	 * so that earlier ones keep their results. One that has failed is dismissed.
	 */
	readonly reuse?: "after-end" | "after-failure";
	/**
	 * If set, the latest run of the key gets these arguments and this delay as long as its delay lasts. Otherwise a new run with
	 * another id is stored, so that earlier ones keep their results.
	 */
	readonly isDebounced?: true;
	/** Set if a user's transaction has committed the run, so that it can no longer be refused. */
	readonly isCommitted?: true;
	/** Set for a call in a user's transaction. Unless the run has its own key, `find` then knows the run by this id, too. */
	readonly receipt?: string;
}

export interface AddStatement {
	readonly text: string;
	readonly values: readonly unknown[];
}

export interface NewSignal {
	readonly name: string;
	readonly bytes: Uint8Array;
	/** A later signal of the run with the same name and key is ignored. */
	readonly key?: string | undefined;
}

export interface Signal {
	/** Greater than that of every earlier signal of the run. */
	readonly number: number;
	readonly name: string;
	readonly bytes: Uint8Array;
	/** When it was stored, in milliseconds since 1970. */
	readonly at: number;
}

export interface EndTime {
	readonly id: string;
	/** In milliseconds since 1970. */
	readonly at: number;
}

export type Channel = "stream" | "state";

/** Where in the course of its function a run has written something outside of steps. */
export interface WritePosition {
	/** How often the run had continued as new. */
	readonly restarts: number;
	/** How many outcomes the function had got. */
	readonly outcomes: number;
	/** The number of the write since the last of those, and since the top of the function. */
	readonly index: number;
	readonly count: number;
	/** The token of the attempt. */
	readonly token: number;
}

export interface OutputHead {
	readonly offset: number;
	/** That of the last write outside of steps. Absent if there was none. */
	readonly position?: WritePosition | undefined;
	readonly step?: string;
	readonly discardFrom?: number;
	/** Set for the marks and copies by which the items of this finished inner step were moved. */
	readonly movedBy?: string;
}

export interface OutputItem extends OutputHead {
	readonly bytes: Uint8Array;
}

export interface OutputPage {
	readonly items: readonly OutputItem[];
	readonly cursor: number;
	/** That of the run, or 0 if it has none. */
	readonly generation: number;
}

export interface Report {
	/** Greater than that of every earlier report of the run. */
	readonly number: number;
	readonly bytes: Uint8Array;
}

/** What people may see of a run. A run that has ended without failing may have only its function, key and generation. */
export interface FoundRun extends Omit<RunHead, "retries">, Partial<Pick<RunHead, "retries">> {
	readonly id: string;
	readonly status: RunStatus;
	/** When it got this status, in ISO 8601. */
	readonly since: string;
}

export interface RunQuery {
	/** `dismissed` runs have failed and were then cancelled. Their status is still `failed`, but they are not listed as that. */
	readonly status: RunStatus | "dismissed";
	readonly limit: number;
	/** `next` of the page before. */
	readonly after?: string | undefined;
}

export interface RunPage {
	/** There may be fewer than the limit, or none, although more follow. */
	readonly runs: readonly FoundRun[];
	/** Undefined for the last page. */
	readonly next: string | undefined;
}

/** How many runs have each status. */
export interface QueueCounts extends Readonly<Record<string, number>> {
	readonly waiting: number;
	readonly running: number;
	readonly sleeping: number;
	readonly failed: number;
	/** How long the oldest of those that wait has waited. */
	readonly oldestSeconds: number;
}

export interface RunHistory {
	readonly args: Uint8Array;
	/** The latest attempt, from 0. */
	readonly attempt: number;
	readonly journal: readonly JournalEntry[];
}

export interface RunEnd {
	readonly status: "completed" | "failed" | "cancelled";
	readonly function: string;
	/** The result or the error. */
	readonly bytes: Uint8Array;
}

/** Runs with a priority or a limit are `ranked`, and so are those that a node without their function has put back. */
export type QueueKind = "plain" | "ranked";

/** A node that runs workflows. */
export interface RunConsumer {
	readonly name: string;
	/** How many more runs of a queue the node takes now. Without an argument: of both together, which may be less than their sum. */
	free(queueKind?: QueueKind): number;
	/** How many of its plain runs wait for a slot. */
	readonly backlog?: number;
	/** Whether a connected node has the function. */
	hasFunction(id: string): boolean;
	/** Takes a claimed run. If its slot was filled meanwhile, it waits for the next one. */
	take(run: ClaimedRun): void;
	/** Called when a run that the node may have was cancelled. With `run`, only that attempt is aborted. */
	cancelled(id: string, run?: ClaimedRun): void;
	warn(problem: unknown): void;
}

export interface Claims {
	/** Called when `free` may have grown. It may be called often. */
	poll(): void;
	/** Called when a run waits for a write in its slot, so that the write must not be delayed. */
	skipLinger?(): void;
	/** Claims nothing more. Resolves when no run can reach `take` any more. Leases are renewed until their runs are released. */
	stop(): Promise<void>;
}

/** A run that this node has. The store renews its lease until `release`. Each method waits for a store that cannot be reached. */
export interface ClaimedRun {
	readonly id: string;
	readonly queueKind: QueueKind;
	/** `attempts` and `lost` include the attempts of lost nodes. */
	readonly head: RunHead;
	/** True if the run is sure to have no journal yet. */
	readonly isNew: boolean;
	/** Called before the function. Undefined if the run has ended meanwhile. */
	begin(): Promise<{ readonly token: number; readonly args: Uint8Array } | undefined>;
	/** Stores the latest report of the attempt. */
	report(bytes: Uint8Array): Promise<void>;
	/** Whether this attempt has stored that the function would fail in the same way again. */
	isFinal(): Promise<boolean>;
	/** @param hasJournal false if the run is sure to have none */
	complete(result: Uint8Array, hasJournal: boolean): Promise<void>;
	fail(head: RunHead, error: Uint8Array): Promise<void>;
	/** Returns a run that has not begun to its place in the queue. Runs are prefetched only from a store that can do this. */
	giveBack?(): Promise<void>;
	/** Puts the run back for `delay` milliseconds. */
	sleep(head: RunHead, delay: number): Promise<void>;
	/** Puts the run back until a time, a signal or the end of another run wakes it. */
	park(head: RunHead, waits: Parked): Promise<void>;
	/** Queues the run again with other arguments and an empty journal. */
	restart(head: RunHead, args: Uint8Array): Promise<void>;
	/** Always called last. If no outcome was stored, the attempt counts as lost, and the run is claimed again. */
	release(): Promise<void>;
}
