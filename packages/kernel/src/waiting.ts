/** These functions wait for some time or for a signal. */
import type { Clock } from "./contract/clock.js";
import { listenForAbort } from "./listeners.js";

/** Resolves after this many milliseconds of the clock. */
export const wait = (clock: Clock, milliseconds: number): Promise<void> =>
	new Promise((over) => void clock.schedule(milliseconds, over));

/** Resolves when the signal has fired. */
export const untilAborted = (signal: AbortSignal): Promise<void> =>
	new Promise((resolve) => {
		if (signal.aborted) resolve();
		else listenForAbort(signal, () => resolve());
	});
