/** These are the clock, the date and the random numbers of the machine. All other code gets them as arguments. */
import { performance } from "node:perf_hooks";
import type { Clock, Random, Timer } from "./contract/clock.js";

/**
 * These functions are taken before a test can replace them, for example with fake timers. So calls continue while fake
 * timers are in use.
 */
const { setTimeout, clearTimeout } = globalThis;

/** Like `realClock.now`, but a simulation does not replace it. */
export const realNow: () => number = performance.now.bind(performance);

/** The longest delay of a Node.js timer, about 24.8 days. With a longer one, it fires at once. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

export const realClock: Clock = {
	now: realNow,
	schedule(milliseconds, callback) {
		if (milliseconds > MAX_TIMER_MS) return scheduleInParts(milliseconds, callback);
		// Node.js warns of a negative delay, which a deadline that has passed gives.
		const timer = setTimeout(callback, Math.max(0, milliseconds));
		timer.unref();
		return { cancel: () => clearTimeout(timer) };
	},
};

function scheduleInParts(milliseconds: number, callback: () => void): Timer {
	let part = realClock.schedule(MAX_TIMER_MS, () => {
		part = realClock.schedule(milliseconds - MAX_TIMER_MS, callback);
	});
	return { cancel: () => part.cancel() };
}

/** The machine's date, in milliseconds since 1970. It may jump. Code that cannot accept jumps uses `Clock`. */
export const realDate = (): number => Date.now();

export const realRandom: Random = { next: () => Math.random() };

/** Keeps the process alive while something holds it. Without a holder the process may end. */
export class KeepAlive {
	// Only a timer can keep a process alive and later stop doing so without anything being closed.
	readonly #timer = setInterval(() => undefined, MAX_TIMER_MS).unref();

	hold(): void {
		this.#timer.ref();
	}

	release(): void {
		this.#timer.unref();
	}

	/** Stops it permanently. */
	close(): void {
		// A fake `clearInterval` ignores a real timer.
		clearInterval(this.#timer.unref());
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
