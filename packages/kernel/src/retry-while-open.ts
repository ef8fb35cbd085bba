/**
 * Windows refuses to replace a file that any process has open, and virus scanners and indexers open each new file for a
 * moment. These functions retry such work there, and then throw its last error. Other systems get one attempt.
 */
import { backoff } from "./backoff.js";
import type { Clock } from "./contract/clock.js";
import { platform } from "./platform.js";
import { keepAliveUntil, realClock } from "./real-world.js";
import { wait } from "./waiting.js";

/** The delays add up to about three seconds. */
const [MAX_RETRIES, MIN_DELAY_MS, MAX_DELAY_MS] = [35, 2, 100];

/** Windows has the same codes for a missing permission. */
export const mayBeOpen = (error: unknown): boolean =>
	platform.isWindows && /^E(?:PERM|ACCES|BUSY)$/.test(Object(error).code);

export async function retryWhileOpen<T>(work: () => Promise<T>, clock: Clock = realClock): Promise<T> {
	for (let retries = 0; ; retries += 1) {
		try {
			return await work();
		} catch (error) {
			await keepAliveUntil(wait(clock, delayAfter(error, retries)));
		}
	}
}

/** Blocks the thread between attempts. */
export function retryWhileOpenSync<T>(work: () => T): T {
	for (let retries = 0; ; retries += 1) {
		try {
			return work();
		} catch (error) {
			Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, delayAfter(error, retries));
		}
	}
}

function delayAfter(error: unknown, retries: number): number {
	if (retries === MAX_RETRIES || !mayBeOpen(error)) throw error;
	return backoff(retries, MIN_DELAY_MS, MAX_DELAY_MS);
}
