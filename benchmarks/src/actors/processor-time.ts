/**
 * Measures the processor time that all threads of a process need for a call to an actor, a `tell`, and a new actor,
 * compared with that of `spawnFn`. Other programs on the machine change it less than they change a rate.
 */
import { createRuntime, tell } from "skein";
import { add } from "../functions.js";
import { Counter } from "./counter.js";

const ROUNDS = 7;
const BATCH = 1_000;

const runtime = await createRuntime({ pool: { threads: 1 } });
const counter = runtime.place().spawnActor(Counter);
const many = <T>(make: () => T): T[] => Array.from({ length: BATCH }, make);

/** Each has the number of its batches in a round, and what creates one batch. */
const cases: Record<string, readonly [number, () => PromiseLike<unknown>]> = {
	spawnFn: [200, () => Promise.all(many(() => runtime.spawnFn(add, 1, 2)))],
	call: [200, () => Promise.all(many(() => counter.add(1, 2)))],
	tell: [
		200,
		() => {
			many(() => tell(counter).add(1, 2));
			return counter.add(1, 2);
		},
	],
	"make and call": [10, () => Promise.all(many(() => runtime.place().spawnActor(Counter).add(1, 2)))],
};

const times = new Map(Object.keys(cases).map((name) => [name, [] as number[]]));
for (let round = 0; round < ROUNDS; round += 1) {
	for (const [name, [batches, run]] of Object.entries(cases)) {
		const before = process.cpuUsage();
		for (let batch = 0; batch < batches; batch += 1) await run();
		const { user, system } = process.cpuUsage(before);
		times.get(name)!.push((user + system) / batches / BATCH);
	}
}
for (const [name, all] of times) {
	const sorted = all.toSorted((one, other) => one - other).map((time) => time.toFixed(1));
	console.log(`${name}: ${sorted[ROUNDS >> 1]} µs (${sorted[0]} to ${sorted.at(-1)})`);
}
await runtime.shutdown();
