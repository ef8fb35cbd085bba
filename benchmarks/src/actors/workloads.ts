/** The sizes and the expected results of the workloads. `erlang.escript` has the same numbers. */
import type { Runner } from "../harness/contestant.js";

export const ROUND_TRIPS = 1_000;
/** Each token goes once around the ring. */
export const [RING_SIZE, TOKENS] = [100, 100];
/** Skynet is a tree in which each actor starts ten children, and each leaf returns its number. */
export const [LEAVES, CHILDREN] = [1_000, 10];
export const FIB_OF = 16;
/** So many numbers have 100 MB. */
export const LENGTH = 100_000_000 / Float64Array.BYTES_PER_ELEMENT;

/** What one batch must return, and how many round trips, messages, actors or calls it counts as. */
const BATCHES = {
	pingPong: { result: ROUND_TRIPS, count: ROUND_TRIPS },
	ring: { result: RING_SIZE * TOKENS, count: RING_SIZE * TOKENS },
	skynet: { result: 499_500, count: 1_111 },
	fib: { result: 987, count: 3_193 },
	chain: { result: 3, count: 1 },
	zeroedChain: { result: 3, count: 1 },
};

export type Workload = keyof typeof BATCHES;
export type Batch = () => PromiseLike<number> | number;

/** Returns a contestant that runs one batch after the other, and checks each result. */
export function repeatBatch(workload: Workload, batch: Batch, close: Runner["close"] = () => undefined): Runner {
	const { result, count } = BATCHES[workload];
	return {
		kind: "runs",
		async run(milliseconds) {
			let done = 0;
			for (const end = performance.now() + milliseconds; performance.now() < end; done += count) {
				const found = await batch();
				if (found !== result) throw new Error(`${workload} returned ${found} instead of ${result}`);
			}
			return done;
		},
		close,
	};
}
