/**
 * Prints the bytes of heap that the main thread allocates for one of 1,000 plain calls in flight. It needs `--expose-gc`, and a
 * young generation so large that nothing is collected meanwhile. A copy of this file runs with an earlier release.
 */
import { GCProfiler } from "node:v8";
import { createRuntime } from "skein";
import { add } from "./plain-add.js";

const IN_FLIGHT = 1_000;
const WARM_UP = 200;
const TURNS = 20;

const runtime = await createRuntime({ pool: { threads: 1 } });

async function turn(): Promise<void> {
	const handles = [];
	for (let i = 0; i < IN_FLIGHT; i += 1) handles.push(runtime.spawnFn(add, i, 2));
	for (let i = 0; i < IN_FLIGHT; i += 1) if ((await handles[i]) !== i + 2) throw new Error("a wrong answer");
}

for (let i = 0; i < WARM_UP; i += 1) await turn();
globalThis.gc!();
const profiler = new GCProfiler();
profiler.start();
const before = process.memoryUsage().heapUsed;
for (let i = 0; i < TURNS; i += 1) await turn();
const after = process.memoryUsage().heapUsed;
if (profiler.stop().statistics.length > 0) throw new Error("garbage was collected during the measurement");
console.log((after - before) / (TURNS * IN_FLIGHT));
await runtime.shutdown();
