/**
 * Measures how long runs work. Short runs would spend most of their time on commits, a few at a time. So a node
 * prefetches them, and they lend their slots while their steps are stored, which makes the commits large.
 */

/** Runs are short if their mean is below this. */
const SHORT_MS = 10;
/** So many runs are measured first. */
const MIN_SAMPLES = 32;
/** A node prefetches as many runs as its slots finish in this time. */
const PREFETCH_MS = 100;
const MAX_PREFETCH = 256;

/** An exponential moving average. */
class Mean {
	ms = 0;
	samples = 0;

	get isShort(): boolean {
		return this.samples >= MIN_SAMPLES && this.ms < SHORT_MS;
	}

	/** One very long run, such as the one that loads a module, is soon forgotten. */
	add(ms: number): void {
		this.samples += 1;
		this.ms += (Math.min(ms, 50 * SHORT_MS) - this.ms) / Math.min(this.samples, MIN_SAMPLES);
	}
}

export class ShortRuns {
	readonly #byFunction = new Map<string, Mean>();
	readonly #all = new Mean();

	record(functionId: string, ms: number): void {
		if (!this.#byFunction.has(functionId)) this.#byFunction.set(functionId, new Mean());
		this.#byFunction.get(functionId)!.add(ms);
		this.#all.add(ms);
	}

	isShort(functionId: string): boolean {
		return this.#all.isShort && this.#byFunction.get(functionId)?.isShort === true;
	}

	/** How many runs a node with so many slots should have claimed beyond them. */
	prefetch(slots: number): number {
		const { isShort, ms, samples } = this.#all;
		return isShort ? Math.min(MAX_PREFETCH, samples, Math.floor((slots * PREFETCH_MS) / ms)) : 0;
	}

	/** Called when the runs have turned out to be long, before any of them has ended. */
	reset(): void {
		this.#all.samples = 0;
	}
}
