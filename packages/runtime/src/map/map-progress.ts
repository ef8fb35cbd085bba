/**
 * Counts how far a map has come. The progress bar, the dashboard and `skein top` read these records.
 *
 * A map calls `trackMap` when it starts, `count` once for each chunk, and `end` once.
 */
import type { Caller } from "../caller.js";

/** `done` means that every item has an outcome, even if some of them are errors. */
export type MapState = "running" | "done" | "failed" | "aborted";

export interface MapProgress {
	/** Unique in the cluster. */
	readonly id: string;
	/** The id of the function. */
	readonly function: string;
	/** The number of items. Undefined until the end of an iterable has been read. */
	readonly total: number | undefined;
	/** The items that have an outcome, including the failed ones. */
	readonly done: number;
	readonly failed: number;
	/** A time of the caller's clock. */
	readonly startedAt: number;
	readonly state: MapState;
}

export interface MapTracker extends MapProgress {
	/** Adds `items` that have got their last outcome, of which `failed` are errors. */
	count(items: number, failed: number): void;
	/** Sets the number of items, when the input has ended. */
	setTotal(total: number): void;
	/** Only the first call has an effect, and later counts are ignored. */
	end(state: Exclude<MapState, "running">): void;
}

export interface TrackOptions {
	/** The id of the function. */
	readonly function: string;
	readonly total: number | undefined;
	/** The option `progress` of the map: whether to show it on stderr. */
	readonly progress: boolean;
}

let sequence = 0;

/** @param caller makes the calls of the map */
export function trackMap(caller: Caller, options: TrackOptions): MapTracker {
	sequence += 1;
	const map = {
		id: `${caller.origin.toString(16)}-m${sequence}`,
		function: options.function,
		total: options.total,
		done: 0,
		failed: 0,
		startedAt: caller.clock.now(),
		state: "running" as MapState,
		count(items: number, failed: number): void {
			if (map.state !== "running") return;
			map.done += items;
			map.failed += failed;
		},
		setTotal(total: number): void {
			map.total = total;
		},
		end(state: MapState): void {
			if (map.state === "running") map.state = state;
		},
	};
	return map;
}
