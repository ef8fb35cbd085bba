/** Records which activations may have an outdated state. `withRevisionCheck` resolves these doubts. */

export interface Doubt {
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
