/**
 * Measures five functions that each get the result of the one before, which is 100 MB of numbers. Options: `nodes` is the
 * number of node processes with one thread each; with 0, the program itself has two threads. If `kept` is false, each
 * result goes to the program and out again.
 */
import { createRuntime, type Runtime } from "skein";
import { LENGTH } from "../actors/workloads.js";
import { growNumbers, halveNumbers, lastOf, makeNumbers, shiftNumbers } from "../functions.js";
import type { Caller, ContestantOptions } from "../harness/contestant.js";
import { startNode } from "../remote/node-process.js";

export async function open({ nodes, kept }: ContestantOptions): Promise<Caller> {
	const children = await Promise.all(Array.from({ length: Number(nodes) }, () => startNode()));
	const runtime = await createRuntime({
		pool: { threads: children.length === 0 ? 2 : 0 },
		discovery: { static: children.map(({ address }) => address) },
	});
	return {
		kind: "calls",
		call: () => (kept === true ? keptChain(runtime) : fetchedChain(runtime)),
		accepts: (response) => response === 3,
		close: async () => {
			await runtime.shutdown();
			await Promise.all(children.map((node) => node.close()));
		},
	};
}

async function keptChain(runtime: Runtime): Promise<number> {
	await using made = runtime.spawnFn(makeNumbers, LENGTH).keep();
	await using grown = runtime.spawnFn(growNumbers, made).keep();
	await using shifted = runtime.spawnFn(shiftNumbers, grown).keep();
	await using halved = runtime.spawnFn(halveNumbers, shifted).keep();
	return await runtime.spawnFn(lastOf, halved);
}

async function fetchedChain(runtime: Runtime): Promise<number> {
	const made = await runtime.spawnFn(makeNumbers, LENGTH);
	const grown = await runtime.spawnFn(growNumbers, made);
	const shifted = await runtime.spawnFn(shiftNumbers, grown);
	return runtime.spawnFn(lastOf, await runtime.spawnFn(halveNumbers, shifted));
}
