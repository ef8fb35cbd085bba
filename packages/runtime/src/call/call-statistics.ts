/** Cumulative statistics of a dispatcher's calls: their outcomes and durations. Skein's internal calls have only a history. */
import type { RegisteredFunction } from "@skein/registry";
import { CallHistory, type CallTimes } from "./call-history.js";
import type { FinalStatus } from "./ended-call.js";

/** The call statistics of one function. `ok`, `threw`, `cancelled` and `lost` count its calls by outcome. */
export interface FunctionFigures extends Readonly<Record<FinalStatus, number>> {
	/** The id of the function. */
	readonly function: string;
	/** The number of calls in flight. */
	readonly open: number;
	/** A histogram of how long the calls were on their nodes. Only the busiest functions have one. */
	readonly ran?: Durations;
}

export interface FunctionHistory {
	readonly entry: RegisteredFunction;
	readonly history: CallHistory;
}

type Counted = { -readonly [K in keyof Omit<FunctionFigures, "ran">]: FunctionFigures[K] };

/** Durations are reported for only this many functions. */
const MAX_TIMED_FUNCTIONS = 20;
/** The number of functions that have a history. Each one takes 10 kB. */
const MAX_HISTORIES = 500;

/** Whether Skein calls the function for its own purposes. A call of `spawnProcess` is the program's. */
export const isInternalFunction = (id: string): boolean => /^\$?skein\/(?!process\/run$)/.test(id);

export class CallStatistics {
	/** The statistics by the index of the function. */
	readonly #functions: Counted[] = [];
	/** The durations of each function, by the same index. False for an internal one. */
	readonly #times: (DurationTally | false)[] = [];
	/** The functions with their histories, by the same index. */
	readonly #histories: FunctionHistory[] = [];
	#historyCount = 0;
	readonly #waited = new DurationTally();
	readonly #ran = new DurationTally();

	ends(entry: RegisteredFunction, status: FinalStatus, calls: number): void {
		this.#of(entry)[status] += calls;
	}

	/** Adds the times of `calls` calls that a node has had. Both times are in milliseconds. */
	time({ index, id }: RegisteredFunction, waited: number, ran: number, calls: number): void {
		this.#times[index] ??= !isInternalFunction(id) && new DurationTally();
		const times = this.#times[index];
		if (times === false) return;
		times.add(ran, calls);
		this.#waited.add(waited, calls);
		this.#ran.add(ran, calls);
	}

	/** Records the start and end times of calls that had the same outcome. */
	remember(entry: RegisteredFunction, times: CallTimes, ended: number, failed: boolean, calls: number): void {
		let known = this.#histories[entry.index];
		if (known === undefined) {
			if (this.#historyCount === MAX_HISTORIES) return;
			this.#historyCount += 1;
			known = { entry, history: new CallHistory() };
			this.#histories[entry.index] = known;
		}
		known.history.add(times, ended, failed, calls);
	}

	/** The functions of which a call has ended. */
	get remembered(): readonly FunctionHistory[] {
		return this.#histories.filter((known) => known !== undefined);
	}

	/** Returns the functions with the most calls first. @param open the functions of the pending calls */
	functions(open: readonly RegisteredFunction[]): readonly FunctionFigures[] {
		for (const counted of this.#functions) if (counted !== undefined) counted.open = 0;
		for (const entry of open) this.#of(entry).open += 1;
		const all = this.#functions.flatMap((counted, index) =>
			counted === undefined || isInternalFunction(counted.function) ? [] : [{ counted, index }],
		);
		all.sort((one, other) => sum(other.counted) - sum(one.counted));
		return all.map(({ counted, index }, place) => {
			const times = place < MAX_TIMED_FUNCTIONS ? this.#times[index] : undefined;
			return { ...counted, ...(times && { ran: times.value }) };
		});
	}

	get times(): { readonly waited: Durations; readonly ran: Durations } {
		return { waited: this.#waited.value, ran: this.#ran.value };
	}

	#of({ index, id }: RegisteredFunction): Counted {
		this.#functions[index] ??= { function: id, open: 0, ok: 0, threw: 0, cancelled: 0, lost: 0 };
		return this.#functions[index];
	}
}

const sum = ({ open, ok, threw, cancelled, lost }: FunctionFigures): number => open + ok + threw + cancelled + lost;

/** A histogram of durations, in seconds. */
export interface Durations {
	/** The upper bound of each bucket. Durations above the last one appear only in `count` and `sum`. */
	readonly upTo: readonly number[];
	/** The number of durations in each bucket. */
	readonly counts: readonly number[];
	/** The total number of durations. */
	readonly count: number;
	/** The sum of all durations, in seconds. */
	readonly sum: number;
}

/** The shortest bucket ends at a quarter of a millisecond, the longest at 18 minutes. */
const UNITS_PER_MS = 4;
const BUCKET_COUNT = 23;
const BUCKET_BOUNDS: readonly number[] = Array.from({ length: BUCKET_COUNT }, (_, at) => 2 ** at / UNITS_PER_MS / 1000);

/** The index of the bucket for a duration. It is below 32. */
export const bucketOf = (milliseconds: number): number =>
	milliseconds === 0 ? 0 : Math.min(BUCKET_COUNT, 32 - Math.clz32(Math.ceil(milliseconds * UNITS_PER_MS) - 1));

/** A histogram whose buckets double in width. */
export class DurationTally {
	/** The counts of the buckets, then the count of longer durations, and then the sum in milliseconds. */
	readonly #counts = new Float64Array(BUCKET_COUNT + 2);

	/**
	 * @param milliseconds 0 or more
	 * @param times how many durations are that long
	 */
	add(milliseconds: number, times = 1): void {
		const counts = this.#counts;
		counts[bucketOf(milliseconds)]! += times;
		counts[BUCKET_COUNT + 1]! += milliseconds * times;
	}

	get value(): Durations {
		const counts = [...this.#counts.subarray(0, BUCKET_COUNT)];
		const count = counts.reduce((all, one) => all + one, this.#counts[BUCKET_COUNT]!);
		return { upTo: BUCKET_BOUNDS, counts, count, sum: this.#counts[BUCKET_COUNT + 1]! / 1000 };
	}
}
