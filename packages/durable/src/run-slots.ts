/** How many runs work at once on a node. A run that only waits gives up its slot. When it goes on, there are more until one ends. */
import type { Lane } from "./run-store.js";

/** There are more slots than threads, because most tasks wait for something. */
const RUNS_PER_THREAD = 4;

export interface Slot {
	/** Called with false when the run needs no slot, and with true when it goes on. */
	setWorking(isWorking: boolean): void;
}

export class RunSlots {
	readonly #perLane: number;
	readonly #total: number;
	readonly #onFree: () => void;
	readonly #working: Record<Lane, number> = { plain: 0, ranked: 0 };

	/** @param concurrency limits both lanes together. By default each has its own slots, so ranked runs do not wait for others. */
	constructor(threads: number, concurrency: number | undefined, onFree: () => void) {
		this.#perLane = concurrency ?? threads * RUNS_PER_THREAD;
		this.#total = concurrency ?? 2 * this.#perLane;
		this.#onFree = onFree;
	}

	free(lane?: Lane): number {
		const total = this.#total - this.#working.plain - this.#working.ranked;
		return Math.max(0, lane === undefined ? total : Math.min(total, this.#perLane - this.#working[lane]));
	}

	take(lane: Lane): Slot {
		let holds = true;
		this.#working[lane] += 1;
		return {
			setWorking: (isWorking) => {
				if (isWorking === holds) return;
				holds = isWorking;
				this.#working[lane] += isWorking ? 1 : -1;
				if (!isWorking) this.#onFree();
			},
		};
	}
}
