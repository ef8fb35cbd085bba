/**
 * Measures the calls per second with a fixed number in flight. After each response, the next call is made at once.
 *
 * The round ends with the response to the last call that was made within its time. Slow peers respond to all calls in
 * flight together. If a round ended between two such responses, its result would be random.
 */
import type { Caller } from "./contestant.js";
import type { Round } from "./measurement.js";

export async function measureThroughput(caller: Caller, inFlight: number, milliseconds: number): Promise<Round> {
	let open = true;
	let calls = 0;
	const start = performance.now();
	const timer = setTimeout(() => {
		open = false;
	}, milliseconds);
	const keepOneInFlight = async (): Promise<void> => {
		while (open) {
			const response = await caller.call();
			if (!caller.accepts(response)) throw new Error(`a wrong answer: ${String(response)}`);
			calls += 1;
		}
	};
	try {
		await Promise.all(Array.from({ length: inFlight }, keepOneInFlight));
	} finally {
		open = false;
		clearTimeout(timer);
	}
	return { value: (calls / (performance.now() - start)) * 1000, calls };
}
