// Tests where the actors start that tasks spawn, and that those of one batch stay independent.
import { createRuntime } from "skein";
import { expect, it, onTestFinished } from "vitest";
import { block, endAtOnce, placeMany, spawnMany, startMixed, stopMany } from "../fixtures/spawners.js";

async function start(threads: number) {
	const runtime = await createRuntime({ pool: { threads } });
	onTestFinished(() => runtime.shutdown());
	return runtime;
}

it("an actor that fails or waits at its start does not affect those spawned with it", async () => {
	const values = await (await start(1)).spawnFn(startMixed);
	expect(values).toEqual(["waits", 1, "RangeError: in the constructor", 2, "RangeError: in onStart", 3, [1]]);
});

it("an actor can be killed, stopped and watched in the turn of its spawn, and crashes alone", async () => {
	expect(await (await start(1)).spawnFn(endAtOnce)).toEqual(["killed", "stopped", "crashed", "lives"]);
});

it("each of many stops waits for its own disposer, and not for one that hangs", async () => {
	expect(await (await start(1)).spawnFn(stopMany)).toEqual([80, 81, "SKEIN_ACTOR_GONE"]);
});

it("the actors of a task stay in its thread while the other one is busy, and spread when that is idle", async () => {
	const runtime = await start(2);
	const word = new Int32Array(new SharedArrayBuffer(4));
	const blocked = runtime.spawnFn(block, word);
	await expect.poll(() => Atomics.load(word, 0), { timeout: 60_000 }).toBe(1);
	expect(await runtime.spawnFn(spawnMany, 600)).toBe(600);
	Atomics.store(word, 0, 2);
	Atomics.notify(word, 0);
	await blocked;
	expect(await (await start(2)).spawnFn(spawnMany, 100)).toBeLessThan(100);
});

it("actors that a task spawns with an option of `place()` also go to a busy thread", async () => {
	const runtime = await start(2);
	const word = new Int32Array(new SharedArrayBuffer(4));
	const blocked = runtime.spawnFn(block, word);
	await expect.poll(() => Atomics.load(word, 0), { timeout: 60_000 }).toBe(1);
	expect(await runtime.spawnFn(placeMany, 20, word)).toBe(10);
	await blocked;
});
