/**
 * Limits how many file descriptors one thread uses at a time, so that thousands of concurrent calls fit into a limit of
 * 1,024 open files. The others wait in order.
 */
import type { Clock } from "./contract/clock.js";
import type { IdleTimer } from "./contract/file-source.js";
import { LinkedQueue } from "./linked-queue.js";
import { realClock } from "./real-world.js";

interface Waiter {
	readonly start: () => void;
	readonly idleTimer: IdleTimer | undefined;
}

/** How often the waiting calls are notified of progress. Each time costs a timer for each of them. */
const PROGRESS_INTERVAL_MS = 500;

/** @internal */
export class DescriptorSlots {
	readonly #count: number;
	readonly #clock: Clock;
	readonly #waiters = new LinkedQueue<Waiter>();
	#used = 0;
	#notifiedAt = Number.NEGATIVE_INFINITY;

	constructor(count: number, clock: Clock = realClock) {
		this.#count = count;
		this.#clock = clock;
	}

	get isIdle(): boolean {
		return this.#used === 0;
	}

	/**
	 * Runs `work`, which must not wait for another of these slots.
	 * @param idleTimer does not expire in the queue while the calls ahead make progress
	 */
	async use<T>(work: () => Promise<T>, idleTimer?: IdleTimer): Promise<T> {
		if (this.#used < this.#count) this.#used += 1;
		else await new Promise<void>((start) => this.#waiters.push({ start, idleTimer }));
		try {
			idleTimer?.signal.throwIfAborted();
			return await work();
		} finally {
			if (idleTimer?.signal.aborted !== true) this.recordProgress();
			const next = this.#waiters.shift();
			if (next === undefined) this.#used -= 1;
			else next.start();
		}
	}

	recordProgress(): void {
		if (this.#waiters.size === 0 || this.#clock.now() - this.#notifiedAt < PROGRESS_INTERVAL_MS) return;
		for (const { idleTimer } of this.#waiters) if (idleTimer?.signal.aborted === false) idleTimer.heard();
		this.#notifiedAt = this.#clock.now();
	}
}
