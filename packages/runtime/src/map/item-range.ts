/** Items of a map with consecutive indexes, in transit between the input and a call. */
import type { Batch } from "./pulled-items.js";

export interface ItemRange extends Batch {
	readonly from: number;
	/** How often they were attempted in earlier calls. */
	readonly attempts: number;
	/** How many of these attempts count against `retries`. An eviction does not. */
	readonly losses: number;
	/** True if one of these attempts may have started. */
	readonly mayHaveRun?: boolean;
	/** True if one of them may be what ends their thread, and each has only one attempt left (see `isolation.ts`). */
	readonly isSuspect?: boolean;
}

/** Like `slice` of an array. */
export const sliceRange = (range: ItemRange, start: number, end?: number): ItemRange => ({
	...range,
	from: range.from + start,
	items: range.items.slice(start, end),
});
