/**
 * Measures how long runs work. Short runs would spend most of their time on commits, a few at a time. So a node
 * prefetches them, and they lend their slots while their steps are stored, which makes the commits large.
 */

/**
 * Runs are short if on average they work for less than this, plus a multiple of the time that they wait for commits. A busy
 * host stretches both times, so a fixed limit would turn batching off when it is needed most.
 */
const SHORT_RUN_MS = 10;
const WORK_PER_WRITE = 2;
/** One very long run, such as the one that loads a module, is soon forgotten. */
const MAX_SAMPLE_MS = 500;
/** A function does not count as short until this many of its runs were measured. */
const MIN_SAMPLES = 32;
/** A node prefetches as many runs as its slots finish in this time. */
const PREFETCH_MS = 250;
/** Of prefetched runs and lenders together. */
const MAX_EXTRA_RUNS = 256;

export interface RunTimes {
	/** For how long the run has worked. Waits and `writeMs` do not count. */
	workMs: number;
	/** For how long it has only waited for its steps and its end to be stored. */
	writeMs: number;
}

/** Exponential moving averages. */
class Means {
	workMs = 0;
	samples = 0;
	#excessMs = 0;

	get isShort(): boolean {
		return this.samples >= MIN_SAMPLES && this.#excessMs < SHORT_RUN_MS;
	}

	add({ workMs, writeMs }: RunTimes): void {
		this.samples += 1;
		this.workMs = this.#move(this.workMs, workMs);
		this.#excessMs = this.#move(this.#excessMs, Math.max(0, workMs - WORK_PER_WRITE * writeMs));
	}

	#move(mean: number, sample: number): number {
		return mean + (Math.min(sample, MAX_SAMPLE_MS) - mean) / Math.min(this.samples, MIN_SAMPLES);
	}
}

export class ShortRuns {
	readonly #byFunction = new Map<string, Means>();
	readonly #all = new Means();

	record(functionId: string, times: RunTimes): void {
		if (!this.#byFunction.has(functionId)) this.#byFunction.set(functionId, new Means());
		this.#byFunction.get(functionId)!.add(times);
		this.#all.add(times);
	}

	isShort(functionId: string): boolean {
		return this.#all.isShort && this.#byFunction.get(functionId)?.isShort === true;
	}

	/** How many runs a node should have claimed beyond its free slots. Negative if those must stay free for the lenders. */
	prefetch(slots: number, lenders: number): number {
		const { isShort, workMs, samples } = this.#all;
		if (!isShort) return -lenders;
		return Math.min(Math.min(MAX_EXTRA_RUNS, samples) - lenders, Math.floor((slots * PREFETCH_MS) / workMs));
	}

	/** Called when the runs have turned out to be long, before any of them has ended. */
	reset(): void {
		this.#all.samples = 0;
	}
}
