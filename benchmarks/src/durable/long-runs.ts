/**
 * Measures one long workflow, and prints its result. It is copied into a project, so that 0.3.0 can run it, too.
 * Usage: `skein run long-runs.js -- PART COUNT`.
 */
import { setTimeout as pause } from "node:timers/promises";
import { currentTask, distributed, spawnFn } from "skein";
import { type DurableRun, durable, sleep, step, waitFor } from "skein/durable";

export const naps = distributed({ idempotent: true }, async (count: number): Promise<void> => {
	for (let done = 0; done < count; done += 1) await sleep(1);
});

export const hears = distributed({ idempotent: true }, async (count: number): Promise<void> => {
	for (let done = 0; done < count; done += 1) await waitFor("next");
});

/** Its first attempt fails after the steps, so that the second one replays them. */
export const replays = distributed({ idempotent: true }, async (count: number): Promise<number> => {
	const start = performance.now();
	for (let done = 0; done < count; done += 1) await step(`step ${done}`, () => done);
	if (currentTask().attempt === 0) throw new Error("once more");
	return performance.now() - start;
});

export const child = distributed({ idempotent: true }, (value: number): number => value + 1);

export const fansOut = distributed({ idempotent: true }, async (count: number): Promise<number> => {
	const results = Array.from({ length: count }, async (_, value) => (await durable().spawnFn(child, value)).result());
	return (await Promise.all(results)).length;
});

export const works = distributed({ idempotent: true }, (): Promise<void> => step("work", () => pause(60_000)));

export const awaits = distributed(async (count: number): Promise<number> => {
	const start = performance.now();
	for (let done = 0; done < count; done += 1) await done;
	return performance.now() - start;
});

async function cpuOf(work: () => Promise<unknown>): Promise<number> {
	const before = process.cpuUsage();
	await work();
	const { user, system } = process.cpuUsage(before);
	return (user + system) / 1_000;
}

async function fastestAwaits(count: number): Promise<number> {
	const times: number[] = [];
	for (let round = 0; round < 5; round += 1) times.push(await spawnFn(awaits, count));
	return Math.min(...times);
}

async function signalled(run: DurableRun, count: number): Promise<unknown> {
	for (let done = 0; done < count; done += 1) await Promise.all([run.signal("next"), pause(2)]);
	return run.result();
}

/** Each returns milliseconds. */
const PARTS: Readonly<Record<string, (count: number) => Promise<number>>> = {
	sleeps: (count) => cpuOf(async () => (await durable().spawnFn(naps, count)).result()),
	signals: (count) => cpuOf(async () => signalled(await durable().spawnFn(hears, count), count)),
	replay: async (count) => (await durable({ retries: 1 }).spawnFn(replays, count)).result(),
	async children(count) {
		const start = performance.now();
		await (await durable().spawnFn(fansOut, count)).result();
		return performance.now() - start;
	},
	alone: fastestAwaits,
	async beside(count) {
		const run = await durable().spawnFn(works);
		while ((await run.status()) !== "running") await pause(10);
		await pause(500);
		return fastestAwaits(count);
	},
};

const [part = "", count = ""] = process.argv.slice(2);
// The first run starts the threads and opens the store.
if (part !== "alone") await (await durable().spawnFn(naps, 20)).result();
console.log(await PARTS[part]!(Number(count)));
process.exit(0);
