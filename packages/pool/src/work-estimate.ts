/** Estimates how long a call of each function uses a thread, with an exponentially weighted mean of what threads reported. */

const EWMA_WEIGHT = 0.2;
/**
 * A call that took longer than this many times the mean, for example because of a garbage collection, counts as only
 * that much.
 */
const OUTLIER_FACTOR = 8;

export class WorkEstimate {
	readonly #means: number[] = [];
	readonly #unknown: number;

	/** @param unknown the microseconds assumed for a function that has never run */
	constructor(unknown: number) {
		this.#unknown = unknown;
	}

	/** In microseconds, a whole number. */
	of(target: number): number {
		return Math.round(this.#means[target] ?? this.#unknown);
	}

	learn(target: number, microseconds: number): void {
		const mean = this.#means[target];
		if (mean === undefined) this.#means[target] = microseconds;
		else this.#means[target] = mean + EWMA_WEIGHT * (Math.min(microseconds, OUTLIER_FACTOR * mean + 1) - mean);
	}
}
