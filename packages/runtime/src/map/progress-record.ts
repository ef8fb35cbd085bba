/** The counts of one map, and the rate and remaining time that follow from them. */
import type { Clock } from "@skein/kernel";

/** `done` means that every item has an outcome, even if some of them are errors. */
export type MapState = "running" | "done" | "failed" | "aborted";

/** A map at one moment, as plain data. */
export interface MapProgress {
	/** Unique in the cluster. */
	readonly id: string;
	/** The id of the function. */
	readonly function: string;
	readonly state: MapState;
	/** The number of items. Absent until the end of an iterable has been read. */
	readonly total?: number;
	/** The items that have an outcome, including the failed ones. */
	readonly done: number;
	readonly failed: number;
	/** The milliseconds from its start until now, or until its end. */
	readonly elapsed: number;
	/** Items per second: recently while it runs, and on average after its end. */
	readonly rate: number;
	/** The estimated milliseconds until its end. Absent without a total or a rate, and after its end. */
	readonly remaining?: number;
	/** For a stage of a dataset, whose items are partitions: its rows, bytes and rows per second, as a string. */
	readonly detail?: string;
}

export interface RecordOptions extends Pick<MapProgress, "id" | "function"> {
	readonly total?: number | undefined;
	/** Whether the main thread of this process draws a bar for it. */
	readonly hasBar: boolean;
}

/** The rate is measured over at least this time and this many items, so that slow items do not make it jump. */
const RATE_WINDOW_MS = 5_000;
const RATE_WINDOW_ITEMS = 20;
/** The first window is short, so that the start of the threads soon stops counting. */
const FIRST_WINDOW_MS = 500;

interface Sample {
	readonly at: number;
	readonly done: number;
}

export class ProgressRecord {
	readonly id: string;
	readonly function: string;
	readonly hasBar: boolean;
	total: number | undefined;
	detail: string | undefined;
	done = 0;
	failed = 0;
	state: MapState = "running";
	endedAt: number | undefined;
	readonly #clock: Clock;
	readonly #start: Sample;
	/** The rate counts from `older`. When `newer` is a whole window old, it takes that role. */
	#older: Sample;
	#newer: Sample;

	constructor(clock: Clock, options: RecordOptions) {
		this.id = options.id;
		this.function = options.function;
		this.hasBar = options.hasBar;
		this.total = options.total;
		this.#clock = clock;
		this.#start = { at: clock.now(), done: 0 };
		this.#older = this.#start;
		this.#newer = this.#start;
	}

	count(items: number, failed: number): void {
		this.done += items;
		this.failed += failed;
		if (this.#newer.done === 0) this.#newer = { at: this.#clock.now(), done: this.done };
		if (this.done - this.#newer.done < RATE_WINDOW_ITEMS) return;
		const at = this.#clock.now();
		if (at - this.#newer.at < (this.#older === this.#start ? FIRST_WINDOW_MS : RATE_WINDOW_MS)) return;
		this.#older = this.#newer;
		this.#newer = { at, done: this.done };
	}

	end(state: Exclude<MapState, "running">): void {
		this.state = state;
		this.endedAt = this.#clock.now();
	}

	read(): MapProgress {
		const { id, state, total, done, failed, detail } = this;
		const now = this.endedAt ?? this.#clock.now();
		const from = state === "running" ? this.#older : this.#start;
		const rate = now > from.at ? ((done - from.done) / (now - from.at)) * 1_000 : 0;
		const isEstimated = state === "running" && total !== undefined && rate > 0;
		return {
			id,
			function: this.function,
			state,
			...(total !== undefined && { total }),
			done,
			failed,
			elapsed: now - this.#start.at,
			rate,
			...(detail !== undefined && { detail }),
			...(isEstimated && { remaining: (Math.max(0, total - done) / rate) * 1_000 }),
		};
	}
}
