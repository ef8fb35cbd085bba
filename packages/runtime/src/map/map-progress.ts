/**
 * Tracks how far a map has come, for the progress bar, the dashboard and `skein top`.
 *
 * A map calls `trackMap` when it starts, `count` once for each chunk, and `end` once.
 */
import { type Clock, formatTaskId, realClock } from "@skein/kernel";
import { canDrawBar } from "./progress-bars.js";
import { ignoringWriteErrors } from "./progress-output.js";
import { type MapState, ProgressRecord } from "./progress-record.js";
import { formatLine } from "./progress-text.js";

export interface MapTracker {
	readonly record: Readonly<Pick<ProgressRecord, "id" | "state" | "total">>;
	/** Adds `items` that have got their last outcome, of which `failed` are errors. */
	count(items: number, failed: number, detail?: string): void;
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

/** Where the maps of a caller are listed: in its runtime, or in the node of its thread. */
export interface MapListener {
	onStart(map: ProgressRecord): void;
	onChange?(map: ProgressRecord): void;
	onEnd(map: ProgressRecord): void;
}

/** What makes the calls of a map. */
export interface MapOwner {
	readonly clock: Clock;
	readonly origin: number;
	readonly maps: MapListener;
}

/** Without a terminal, the time between two lines doubles from the first of these to the second. */
const FIRST_LINE_MS = 2_000;
const MAX_LINE_INTERVAL_MS = 300_000;

let sequence = 0;

export function trackMap({ clock, origin, maps }: MapOwner, options: TrackOptions): MapTracker {
	sequence += 1;
	const { total, progress } = options;
	const id = `map-${formatTaskId(origin, sequence)}`;
	const map = new ProgressRecord(clock, { id, function: options.function, total, hasBar: progress && canDrawBar() });
	const stopLines = progress && !map.hasBar ? printLines(map, realClock) : undefined;
	maps.onStart(map);
	return {
		record: map,
		count(items, failed, detail) {
			if (map.state !== "running") return;
			map.detail = detail;
			map.count(items, failed);
			maps.onChange?.(map);
		},
		setTotal(items) {
			if (map.state !== "running") return;
			map.total = items;
			maps.onChange?.(map);
		},
		end(state) {
			if (map.state !== "running") return;
			map.end(state);
			stopLines?.();
			maps.onEnd(map);
			if (progress) printLine(map);
		},
	};
}

/** Prints a line now and then, until the returned function is called. */
export function printLines(map: ProgressRecord, clock: Clock): () => void {
	let interval = FIRST_LINE_MS;
	const print = (): void => {
		printLine(map);
		interval = Math.min(2 * interval, MAX_LINE_INTERVAL_MS);
		timer = clock.schedule(interval, print);
	};
	let timer = clock.schedule(interval, print);
	return () => timer.cancel();
}

/** With `console`, the line of a task goes to the logs of its node or caller. */
const printLine = (map: ProgressRecord): void => ignoringWriteErrors(() => console.error(formatLine(map.read())));
