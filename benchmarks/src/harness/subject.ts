/** One thing that is measured, with its contestants: Skein and the peers. Each has its own process. */
import type { ContestantOptions } from "./contestant.js";

export const areas = [
	"local",
	"actors",
	"objects",
	"files",
	"remote",
	"codec",
	"scheduler",
	"compiler",
	"start",
] as const;
export type Area = (typeof areas)[number];

/**
 * `latency` has one call in flight, on one core unless the options say otherwise. `work` is synchronous, on one thread.
 */
export type Measure =
	/**
	 * `warmUp` is the number of turns that do not count. It is needed if one turn has too few calls for the code to be
	 * compiled.
	 */
	| { readonly kind: "throughput"; readonly inFlight: number; readonly warmUp?: number }
	| { readonly kind: "latency"; readonly everyCore?: true; readonly warmUp?: number }
	| { readonly kind: "work" };

export interface Entrant {
	/** The table shows this name. */
	readonly name: string;
	/** The file of the module that exports `open`, relative to the `dist` directory of this package, or its URL. */
	readonly module: string;
	readonly options?: ContestantOptions;
}

export interface Subject {
	readonly area: Area;
	/** The table shows this title together with the measure. */
	readonly title: string;
	readonly measure: Measure;
	/** The bytes that one call carries. If set, the result is in bytes per second, and not in calls per second. */
	readonly bytesPerCall?: number;
	/** The reason why this machine cannot measure the subject. Undefined if it can. */
	readonly missing?: string | undefined;
	readonly ours: Entrant;
	readonly against: readonly Entrant[];
}
