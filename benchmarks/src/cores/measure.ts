/**
 * Shows how many cores the main loop of one node can keep busy: `node benchmarks/dist/cores/measure.js`, on Linux.
 *
 * It starts a real node with 2, 16 and 64 threads. Their tasks sleep instead of working, so each thread behaves as if it had a core
 * of its own. The time that the operating system gives to the node's main thread for each call does not depend on how
 * many cores there are. The length of a task, divided by this time, is the number of threads that the loop can serve.
 */
import { readFileSync } from "node:fs";
import { createRuntime, type Runtime } from "skein";
import { holdThread } from "../functions.js";
import { startNode } from "../remote/node-process.js";

interface Work {
	readonly milliseconds: number;
	readonly bytes: number;
}

const THREADS = [2, 16, 64];
const WORKS: readonly Work[] = [
	{ milliseconds: 1, bytes: 8 },
	{ milliseconds: 10, bytes: 8 },
	{ milliseconds: 10, bytes: 65_536 },
	{ milliseconds: 100, bytes: 1_000_000 },
];
/** The calls in flight for each thread, and the milliseconds of a round. */
const AHEAD = 4;
const ROUND = 3_000;

console.log("| threads | task | argument | threads are busy | main loop for each call | it can serve |");
console.log("|---|---|---|---|---|---|");
for (const threads of THREADS) {
	const node = await startNode(threads);
	const runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: [node.address] } });
	// The threads start, and the code is compiled.
	for (let calls = 0; calls < 500 * threads + 5_000;) calls += await round(runtime, threads, WORKS[0]!);
	for (const work of WORKS) {
		await round(runtime, threads, work);
		const [start, before] = [performance.now(), mainTime(node.pid)];
		const calls = await round(runtime, threads, work);
		const microseconds = (mainTime(node.pid) - before) / calls;
		const busy = (calls * work.milliseconds) / (threads * (performance.now() - start));
		const served = Math.floor((work.milliseconds * 1_000) / microseconds);
		const cells = [threads, `${work.milliseconds} ms`, `${work.bytes.toLocaleString("en")} bytes`];
		cells.push(`${Math.floor(busy * 100)} %`, `${microseconds.toFixed(0)} µs`, `${served} threads`);
		console.log(`| ${cells.join(" | ")} |`);
	}
	await runtime.shutdown();
	await node.close();
}

/** Returns the number of calls that have completed. */
async function round(runtime: Runtime, threads: number, { milliseconds, bytes }: Work): Promise<number> {
	const argument = new Uint8Array(bytes);
	const end = performance.now() + ROUND;
	let calls = 0;
	const loop = async (): Promise<void> => {
		for (; performance.now() < end; calls += 1) {
			const response = await runtime.spawnFn(holdThread, milliseconds, argument);
			if (response !== bytes) throw new Error(`a wrong answer: ${response}`);
		}
	};
	await Promise.all(Array.from({ length: AHEAD * threads }, loop));
	return calls;
}

/** The microseconds for which the main thread of a process has run. */
function mainTime(pid: number): number {
	return Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, "utf8"), 10) / 1_000;
}
