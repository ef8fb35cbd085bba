/** These functions wait for some time, for work or for a signal. */
import type { Clock } from "./contract/clock.js";
import { listenForAbort } from "./listeners.js";

/** Resolves after this many milliseconds of the clock. */
export const wait = (clock: Clock, milliseconds: number): Promise<void> =>
	new Promise((over) => void clock.schedule(milliseconds, over));

/**
 * Settles as the work does, or resolves with false after this many milliseconds. Without a timeout, it waits for the work.
 * The timer ends with the work, so it does not keep the process or the caller's objects alive.
 */
export function waitAtMost<T>(clock: Clock, timeout: number | undefined, work: Promise<T>): Promise<T | false> {
	return new Promise((resolve, reject) => {
		const timer = timeout === undefined ? undefined : clock.schedule(timeout, () => resolve(false));
		work.finally(() => timer?.cancel()).then(resolve, reject);
	});
}

/** Resolves when the signal has fired. */
export const untilAborted = (signal: AbortSignal): Promise<void> =>
	new Promise((resolve) => {
		if (signal.aborted) resolve();
		else listenForAbort(signal, () => resolve());
	});
