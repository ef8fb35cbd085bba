/**
 * Maps items of very uneven cost, once in each round. Options: `order`; `reads`, which file each item first reads, if any; and
 * `nodes`, the number of node processes with one thread each. With 0, the program itself has two threads.
 */
import { createRuntime } from "skein";
import { readLargeAndSpinFor, readSmallAndSpinFor, spinFor } from "../functions.js";
import type { ContestantOptions, Runner } from "../harness/contestant.js";
import { startNode } from "../remote/node-process.js";
import { unevenCosts } from "./uneven-costs.js";

export async function open({ nodes, order, reads }: ContestantOptions): Promise<Runner> {
	const children = await Promise.all(Array.from({ length: Number(nodes) }, () => startNode()));
	const runtime = await createRuntime({
		pool: { threads: children.length === 0 ? 2 : 0 },
		discovery: { static: children.map(({ address }) => address) },
	});
	const costs = unevenCosts(order as "shuffled" | "rising");
	const read = reads === "small" ? readSmallAndSpinFor : readLargeAndSpinFor;
	return {
		kind: "runs",
		async run() {
			const results = await (reads ? runtime.spawnMap(read, costs) : runtime.spawnMap(spinFor, costs));
			if (costs.some((cost, index) => results[index] !== cost)) throw new Error("a wrong result");
			return costs.length;
		},
		async close() {
			await runtime.shutdown();
			await Promise.all(children.map((node) => node.close()));
		},
	};
}
