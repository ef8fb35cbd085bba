/** Measures the time from making a call to getting its result, with one call at a time. */
import type { Caller } from "./contestant.js";
import type { Round } from "./measurement.js";

/** The highest number of samples that a round keeps. A round of one second has fewer calls. */
const MAX_SAMPLES = 1_000_000;

const samples = new Float64Array(MAX_SAMPLES);

export async function measureLatency(caller: Caller, milliseconds: number): Promise<Round> {
	let calls = 0;
	await caller.rest?.();
	const end = performance.now() + milliseconds;
	for (let before = performance.now(); before < end && calls < MAX_SAMPLES; calls += 1) {
		const response = await caller.call();
		const after = performance.now();
		if (!caller.accepts(response)) throw new Error(`a wrong answer: ${String(response)}`);
		samples[calls] = after - before;
		if (caller.rest === undefined) before = after;
		else {
			await caller.rest();
			before = performance.now();
		}
	}
	const sorted = samples.slice(0, calls).sort();
	const at = (quantile: number): number => sorted[Math.floor(quantile * (calls - 1))]! * 1000;
	return { value: at(0.5), p99: at(0.99), calls };
}
