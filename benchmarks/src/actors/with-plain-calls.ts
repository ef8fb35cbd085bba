/** The chain as plain calls in one thread, each of which reuses its array. */
import type { Runner } from "../harness/contestant.js";
import { grow, halve, shift } from "./chain-loops.js";
import { LENGTH, repeatBatch } from "./workloads.js";

export function open(): Runner {
	const create = (): Float64Array => new Float64Array(LENGTH);
	const [made, grown, shifted, halved] = [create(), create(), create(), create()];
	return repeatBatch("chain", () => halve(shift(grow(made.fill(1), grown), shifted), halved).at(-1)!);
}
