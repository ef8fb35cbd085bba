/** These functions wait for some time, for work or for a signal. */
import type { Clock, Timer } from "./contract/clock.js";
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

const STEP_MS = 250;

/**
 * Schedules the timeout for a response. After this thread was blocked, a plain timer fires before the response is read.
 * This one counts in steps, so a block uses up only one step, and sockets are read before the next.
 */
export function scheduleResponseTimeout(clock: Clock, milliseconds: number, onTimeout: () => void): Timer {
	let step: Timer;
	const countDown = (left: number): void => {
		step = clock.schedule(Math.min(left, STEP_MS), () => (left > STEP_MS ? countDown(left - STEP_MS) : onTimeout()));
	};
	countDown(milliseconds);
	return { cancel: () => step.cancel() };
}

/** Resolves when the signal has fired. */
export const untilAborted = (signal: AbortSignal): Promise<void> =>
	new Promise((resolve) => {
		if (signal.aborted) resolve();
		else listenForAbort(signal, () => resolve());
	});
