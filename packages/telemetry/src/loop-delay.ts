/** Measures how late the timers of this process's main loop fire. */
import { type ELDHistogram, monitorEventLoopDelay } from "node:perf_hooks";

/** The sampling interval. The histogram includes them in each of its values. */
const RESOLUTION_MS = 10;

export class LoopDelay {
	readonly #histogram: ELDHistogram = monitorEventLoopDelay({ resolution: RESOLUTION_MS });

	constructor() {
		this.#histogram.enable();
	}

	/** Returns the delays since the last call of this method, in seconds, by quantile. */
	take(): Readonly<Record<"0.5" | "0.99" | "1", number>> {
		const histogram = this.#histogram;
		const seconds = (nanoseconds: number): number => Math.max(0, nanoseconds / 1e6 - RESOLUTION_MS) / 1000;
		const taken = {
			"0.5": seconds(histogram.percentile(50)),
			"0.99": seconds(histogram.percentile(99)),
			"1": seconds(histogram.max),
		};
		histogram.reset();
		return taken;
	}

	close(): void {
		this.#histogram.disable();
	}
}
