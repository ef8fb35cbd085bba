/**
 * Detects memory that explored code leaks from run to run. Each run has a new cluster, so only a module can retain it. What grows only at
 * the start, such as a bounded cache, is not a leak.
 */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** The memory is measured after this many runs, and whenever their number has doubled. A suspected leak is confirmed with as many repeats. */
const SAMPLE_RUNS = 20;
/** The smallest leak that is reported, per run. */
const MIN_LEAK_BYTES = 100_000;

export class LeakCheck {
	/** The bytes that were in use at each measurement. */
	readonly #usedBytes: number[] = [];

	/**
	 * Called after each run. Reports how much is retained, if the memory has grown twice in a row.
	 * @param repeat repeats the last run
	 */
	async afterRun(runs: number, repeat: () => Promise<unknown>): Promise<string | undefined> {
		if (runs !== SAMPLE_RUNS * 2 ** this.#usedBytes.length) return undefined;
		this.#usedBytes.push(measureUsedBytes());
		if (this.#usedBytes.length < 3) return undefined;
		const [first, second, third] = this.#usedBytes.slice(-3) as [number, number, number];
		if (Math.min((second - first) / (runs / 4), (third - second) / (runs / 2)) < MIN_LEAK_BYTES) return undefined;
		// New kinds of runs need new compiled code and more spare buffers. The same run again and again does not.
		await repeat();
		const before = measureUsedBytes();
		for (let run = 0; run < SAMPLE_RUNS; run += 1) await repeat();
		const leakedBytes = (measureUsedBytes() - before) / SAMPLE_RUNS;
		if (leakedBytes < MIN_LEAK_BYTES) return undefined;
		return `each run leaks about ${Math.round(leakedBytes / 1_000).toLocaleString("en")} kB of memory. A module-level variable grows with every call, such as an unbounded cache or a list of listeners`;
	}
}

let collectGarbage: (() => void) | undefined;

function measureUsedBytes(): number {
	if (collectGarbage === undefined) {
		setFlagsFromString("--expose-gc");
		collectGarbage = runInNewContext("gc") as () => void;
	}
	// The second collection frees the memory of buffers.
	collectGarbage();
	collectGarbage();
	const { heapUsed, arrayBuffers } = process.memoryUsage();
	return heapUsed + arrayBuffers;
}
