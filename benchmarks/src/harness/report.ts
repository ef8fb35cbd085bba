/** The result of a run, in the form of the JSON file. */
import type { Machine } from "./machine.js";
import type { Spread } from "./median.js";
import type { Area, Measure } from "./subject.js";

/** `/s` means calls per second, `MB/s` payload, and `µs` the median time of one call, where less is better. */
export type Unit = "/s" | "MB/s" | "µs";

export interface Figure extends Spread {
	readonly name: string;
	readonly rounds: readonly number[];
	/** In µs. The median of the rounds, only for latency rows. */
	readonly p99?: number;
}

export interface PeerFigure extends Figure {
	/**
	 * Skein's result divided by that of the peer, for each round. With `/s` and `MB/s`, Skein is faster if the ratio is
	 * above 1. With `µs`, it is faster if the ratio is below 1.
	 */
	readonly ratio: Spread;
}

export interface Row {
	readonly area: Area;
	readonly title: string;
	readonly measure: Measure;
	readonly unit: Unit;
	readonly pinned: boolean;
	readonly ours: Figure;
	readonly against: readonly PeerFigure[];
	/** The number of turns that were repeated because other processes were busy, and of turns that stayed noisy. */
	readonly repeated: number;
	readonly noisy: number;
}

export interface Failure {
	readonly title: string;
	readonly error: string;
}

/** A row that cannot be measured on this machine. */
export interface Skip {
	readonly title: string;
	readonly missing: string;
}

export interface Report {
	readonly date: string;
	readonly machine: Machine;
	readonly settings: { readonly rounds: number; readonly roundMs: number; readonly quick: boolean };
	readonly peers: Readonly<Record<string, string>>;
	readonly rows: readonly Row[];
	readonly failures: readonly Failure[];
	readonly skipped: readonly Skip[];
	readonly notMeasured: readonly string[];
}
