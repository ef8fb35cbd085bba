/** Records which activations are in doubt: their state may be stale, so `withRevisionCheck` compares its revision with the store. */
import type { Clock } from "@skein/kernel";

/** For this long after the store has confirmed its revision, an actor with `staleReads: false` responds without a check. */
const CONFIRMATION_TTL_MS = 5_000;

export interface Doubt {
	/** When the doubt begins, if that is not at once. */
	readonly from?: number;
	/** The first check that starts after this time ends the doubt. */
	until: number;
	/** How many messages have arrived in doubt, and how many of them had arrived when the last successful check started. */
	arrived: number;
	checked: number;
}

/** By the cells of the actors. */
export const doubts = new WeakMap<object, Doubt>();

export function doubt(cell: object, until: number): void {
	const before = doubts.get(cell)?.until ?? 0;
	// A new object, so that a check which is in flight does not end this doubt.
	doubts.set(cell, { until: Math.max(before, until), arrived: 0, checked: 0 });
}

/** Lets the doubt return after a while, because a node that this one knows nothing of may activate the same key. */
export function expireConfirmation(cell: object, confirmedAt: number): void {
	doubts.set(cell, { from: confirmedAt + CONFIRMATION_TTL_MS, until: 0, arrived: 0, checked: 0 });
}

/** Returns the doubt that applies now. */
export function findDoubt(cell: object, clock: Clock): Doubt | undefined {
	const known = doubts.get(cell);
	return known?.from !== undefined && clock.now() < known.from ? undefined : known;
}
