/** Does the work on large values without Skein. The option `work` is `chain` for the five functions, or `copy`. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { LENGTH } from "../actors/workloads.js";
import { growNumbers, halveNumbers, lastOf, makeNumbers, shiftNumbers } from "../functions.js";
import type { Caller, ContestantOptions } from "../harness/contestant.js";

export function open({ work }: ContestantOptions): Caller {
	const run = work === "chain" ? chain : copyOf(makeNumbers(LENGTH).fill(3));
	// The timer that ends a round needs a turn of the event loop.
	return {
		kind: "calls",
		call: () => nextTurn().then(run),
		accepts: (response) => response === 3,
		close: () => undefined,
	};
}

const chain = (): number => lastOf(halveNumbers(shiftNumbers(growNumbers(makeNumbers(LENGTH)))));

const copyOf = (numbers: Float64Array) => (): number => {
	const copy = new Float64Array(new SharedArrayBuffer(numbers.byteLength));
	copy.set(numbers);
	// V8 does not count shared memory, so it would never collect the copies. It counts this buffer, which takes no memory.
	void new ArrayBuffer(numbers.byteLength);
	return lastOf(copy);
};
