/**
 * The runs in a store, as records in streams. A JetStream server and an SQLite file each have their own form of this.
 *
 * Q1  a run is one record in `runs`, and a second one for the same id is taken only when the first is gone.
 * Q2  only the first end of a run counts: the store refuses every later one.
 * Q3  a run is removed from `runs` after its end was stored, or after it was stored in another stream.
 */
import type { Clock } from "@skein/kernel";
import { EndedRuns } from "./ended-runs.js";
import type { Rank } from "./run-records.js";
import type { TakenRun } from "./taken-run.js";

/** After this many milliseconds, a node asks again for work, and whoever waits for the end of a run checks again. */
export const MAX_POLL_MS = 10_000;

/**
 * What nodes tell each other: a run was cancelled, a group of runs may start another one, or people have drained the
 * queue or let it go on.
 */
export type News = "cancelled" | "freed" | "drained";

export interface Stored {
	readonly sequence: number;
	/** ISO 8601. */
	readonly since: string;
	readonly bytes: Uint8Array;
}

/** How many runs are in each state. Those with a priority or a limit count as sleeping until they have ended. */
export interface QueueCounts extends Readonly<Record<string, number>> {
	readonly waiting: number;
	readonly running: number;
	readonly sleeping: number;
	readonly failed: number;
	/** How long the oldest of those that wait has waited. */
	readonly oldestSeconds: number;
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
	/** The number of the record that must be the last one. 0 if there must be none, and absent if it does not matter. */
	readonly sequence?: number | undefined;
}

/** What is kept apart from its record because it is too large for one. */
export type ValueKind = "arguments" | "results";

export interface Heard {
	/** Undefined if there was none for a while. Rejects if the store can no longer be asked. */
	readonly first: Promise<Uint8Array | undefined>;
	readonly stop: () => void;
}

export abstract class RunQueue {
	/**
	 * If a node gives no sign of life for this many milliseconds, its run goes to another node. All nodes use the value
	 * that is stored.
	 */
	abstract readonly lease: number;
	/** How many bytes a record can have. */
	abstract readonly largestRecord: number;
	/** Resolves when the store can no longer be asked through this object. */
	abstract readonly closed: Promise<unknown>;
	/** True while nodes must take no runs. */
	isDrained = false;
	protected abstract readonly clock: Clock;
	#ends: EndedRuns | undefined;

	/**
	 * Replaces the record with this id and returns the new number, or undefined if the present record is not the one that
	 * `sequence` names. In `steps` and `signals`, the earlier records stay.
	 * @throws SKEIN_DURABLE_TOO_LARGE, SKEIN_DURABLE_FULL
	 */
	abstract put(stream: StreamName, id: string, bytes: Uint8Array, options?: PutOptions): Promise<number | undefined>;
	/** Removes a record if it is still there. */
	abstract remove(stream: StreamName, record: Pick<Stored, "sequence">): Promise<void>;
	/** Removes all records with this id. */
	abstract clear(stream: StreamName, id: string): Promise<void>;
	/** The last record with this id. */
	abstract find(stream: StreamName, id: string): Promise<Stored | undefined>;
	/** The oldest `most` records of a stream, or of one id in it, after the record with the number `after`. */
	abstract list(
		stream: StreamName,
		most: number,
		range?: { readonly id?: string; readonly after?: number },
	): Promise<readonly Listed[]>;
	/** How many runs in `runs` wait for a node. */
	abstract waiting(): Promise<number>;
	abstract count(): Promise<QueueCounts>;
	/** Says of the number of a record in `runs` whether a node has the run. */
	abstract taken(): Promise<(sequence: number) => boolean>;
	/**
	 * The next run that nobody works on. Undefined if there was none for a while, or if `signal` fired.
	 * @param node the name of this node, with which the store may record that the run begins
	 */
	abstract take(signal: AbortSignal, node?: string): Promise<TakenRun | undefined>;
	/** Tells all nodes. */
	abstract tell(news: News, id: string): void;
	abstract onTold(news: News, tell: (id: string) => void): void;
	/**
	 * Calls `tell` for each sleeping run, and for each one that goes to sleep later, until the returned function is
	 * called.
	 */
	abstract watchSleeping(tell: (run: SleepingRun) => void): Promise<() => void>;
	/** The next record with this id that is stored within `timeout` milliseconds. */
	abstract hear(stream: "ends" | "progress" | "signals", id: string, timeout: number): Heard;
	/** Calls `tell` with the end of each run, until the returned function is called. */
	abstract hearEnds(tell: (id: string, end: Uint8Array) => void): () => void;
	/** Returns the name of the value. */
	abstract putValue(kind: ValueKind, value: Uint8Array): Promise<string>;
	/** Null if it is no longer there. */
	abstract getValue(kind: ValueKind, name: string): Promise<Uint8Array | null>;
	abstract removeValue(kind: ValueKind, name: string): Promise<void>;
	/** Begins to remove the records of ended runs that a killed server has brought back, if the store can have such. */
	removeLeftovers?(): void;
	/** What was already said is still stored. */
	abstract close(): Promise<void>;

	/**
	 * Stores the first record with this id in a stream. Returns false if there is one already.
	 * @throws SKEIN_DURABLE_TOO_LARGE, SKEIN_DURABLE_FULL
	 */
	async add(to: StreamName, id: string, bytes: Uint8Array, more: Omit<PutOptions, "sequence"> = {}): Promise<boolean> {
		return (await this.put(to, id, bytes, { ...more, sequence: 0 })) !== undefined;
	}

	/**
	 * Records that an attempt begins. Its number is greater than that of every earlier attempt, even if the store was
	 * killed in between.
	 */
	async begin(id: string, record: Uint8Array): Promise<number> {
		return (await this.put("begun", id, record))!;
	}

	/** The same for a run that has not begun before. Returns undefined if it has, or if it was kept from beginning. */
	beginFirst(id: string, record: Uint8Array): Promise<number | undefined> {
		return this.put("begun", id, record, { sequence: 0 });
	}

	/** Whether the run waits, runs, sleeps or has ended. */
	async has(id: string): Promise<boolean> {
		const look = async (): Promise<boolean> => {
			for (const stream of ["runs", "waits", "ends"] as const)
				if ((await this.find(stream, id)) !== undefined) return true;
			return false;
		};
		// It may have moved from one stream to another while they were read.
		return (await look()) || look();
	}

	async hasAnyEnded(ids: readonly string[]): Promise<boolean> {
		const ends = await Promise.all(ids.map((id) => this.find("ends", id)));
		return ends.some((end) => end !== undefined);
	}

	/** Called before a run is stored whose id nobody has used yet. Whoever then waits for its end may need no request. */
	expect(id: string): void {
		this.#ends?.expect(id);
	}

	/** The end of a run. Undefined if it did not end within `timeout` milliseconds, or if `signal` fired. */
	ended(id: string, timeout: number, signal?: AbortSignal): Promise<Uint8Array | undefined> {
		this.#ends ??= new EndedRuns(this);
		return this.#ends.next(id, timeout, this.clock, signal);
	}
}

/**
 * The streams on the server. Each one is for runs in a certain state.
 * `runs` wait for a node or are running, `waits` sleep, `ends` have ended, and `failed` ones are kept for people to
 * look at. `begun` has the last attempt at each run, `steps` its journal, `signals` what it was told and has not got yet, and `progress` its last report. `limits`
 * has what runs with a limit have started.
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
} as const;
export type StreamName = keyof typeof STREAMS;
/** The streams that contain whole runs. */
export type RunStream = Exclude<StreamName, "begun" | "steps" | "progress" | "limits" | "signals">;

/** The name under which the server knows all nodes together. */
export const CONSUMER = "nodes";
