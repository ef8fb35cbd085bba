/** These are the clock, the date and the random numbers of the machine. All other code gets them as arguments. */
import { performance } from "node:perf_hooks";
import type { Clock, Random } from "./contract/clock.js";

/**
 * These functions are taken before a test can replace them, for example with fake timers. So calls go on while fake
 * timers are in use.
 */
const { setTimeout, clearTimeout } = globalThis;
const now = performance.now.bind(performance);

export const realClock: Clock = {
	now,
	schedule(milliseconds, callback) {
		const timer = setTimeout(callback, milliseconds);
		timer.unref();
		return { cancel: () => clearTimeout(timer) };
	},
};

/** The machine's date, in milliseconds since 1970. It may jump. Code that cannot accept jumps uses `Clock`. */
export const realDate = (): number => Date.now();

export const realRandom: Random = { next: () => Math.random() };

/** Keeps the process alive while something holds it. Without a holder the process may end. */
export class KeepAlive {
	// Only a timer can keep a process alive and later stop doing so without anything being closed.
	readonly #timer = setInterval(() => undefined, 2 ** 31 - 1).unref();

	hold(): void {
		this.#timer.ref();
	}

	release(): void {
		this.#timer.unref();
	}

	/** Ends it for good. */
	close(): void {
		clearInterval(this.#timer);
	}
}

/** Keeps the process alive until the promise has settled. */
export async function keepAliveUntil<T>(promise: Promise<T>): Promise<T> {
	const alive = new KeepAlive();
	alive.hold();
	try {
		return await promise;
	} finally {
		alive.close();
	}
}
