/**
 * Detects memory that explored code leaks from run to run. Each run has a new cluster, so only a module can retain it. What grows only at
 * the start, such as a bounded cache, is not a leak.
 */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** The memory is measured after this many runs, and each time that their number has doubled. */
const FIRST = 20;
/** The smallest leak that is reported, per run. */
const MIN_LEAK_BYTES = 100_000;

export class LeakCheck {
	/** The bytes that were in use at each measurement. */
	readonly #used: number[] = [];

	/**
	 * Called after each run. Reports how much is retained, if the memory has grown twice in a row.
	 * @param repeat repeats the last run
	 */
	async after(runs: number, repeat: () => Promise<unknown>): Promise<string | undefined> {
		if (runs !== FIRST * 2 ** this.#used.length) return undefined;
		this.#used.push(measure());
		if (this.#used.length < 3) return undefined;
		const [first, second, third] = this.#used.slice(-3) as [number, number, number];
		if (Math.min((second - first) / (runs / 4), (third - second) / (runs / 2)) < MIN_LEAK_BYTES) return undefined;
		// New kinds of runs need new compiled code and more spare buffers. The same run again and again does not.
		await repeat();
		const before = measure();
		for (let run = 0; run < FIRST; run += 1) await repeat();
		const kept = (measure() - before) / FIRST;
		if (kept < MIN_LEAK_BYTES) return undefined;
		return `each run leaks about ${Math.round(kept / 1_000).toLocaleString("en")} kB of memory. A module-level variable grows with every call, such as an unbounded cache or a list of listeners`;
	}
}

let collect: (() => void) | undefined;

function measure(): number {
	if (collect === undefined) {
		setFlagsFromString("--expose-gc");
		collect = runInNewContext("gc") as () => void;
	}
	// The second collection frees the memory of buffers.
	collect();
	collect();
	const { heapUsed, arrayBuffers } = process.memoryUsage();
	return heapUsed + arrayBuffers;
}
