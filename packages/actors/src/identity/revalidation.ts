/** Records which activations need revalidation: their state may be stale, so `withRevisionCheck` compares its revision with the store. */
import type { Clock } from "@skein/kernel";

/** For this long after the store has confirmed its revision, an actor with `staleReads: false` responds without a check. */
const CONFIRMATION_TTL_MS = 5_000;

export interface Revalidation {
	/** When it becomes due, if that is not at once. */
	readonly from?: number;
	/** The first check that starts after this time completes it. */
	until: number;
	/** How many messages have arrived since it became due, and how many of them had arrived when the last successful check started. */
	arrived: number;
	checked: number;
}

/** By the cells of the actors. */
export const revalidations = new WeakMap<object, Revalidation>();

export function requireRevalidation(cell: object, until: number): void {
	const before = revalidations.get(cell)?.until ?? 0;
	// A new object, so that a check which is in flight does not complete this revalidation.
	revalidations.set(cell, { until: Math.max(before, until), arrived: 0, checked: 0 });
}

/** Requires another revalidation after a while, because a node that this one knows nothing of may activate the same key. */
export function expireConfirmation(cell: object, confirmedAt: number): void {
	revalidations.set(cell, { from: confirmedAt + CONFIRMATION_TTL_MS, until: 0, arrived: 0, checked: 0 });
}

/** Returns the revalidation that is due now. */
export function findRevalidation(cell: object, clock: Clock): Revalidation | undefined {
	const known = revalidations.get(cell);
	return known?.from !== undefined && clock.now() < known.from ? undefined : known;
}
