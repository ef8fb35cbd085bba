// Tests how tasks are stopped by their handles and by calls of higher priority, in simulated time.
import { setImmediate } from "node:timers/promises";
import { heldBytes } from "@skein/testkit";
import { expect, it } from "vitest";
import { currentTask, distributed, place } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";
import { sleep } from "./virtual-sleep.js";

const module = import.meta.url;

const quick = distributed({ id: "stopped/quick", module }, (): object => ({}));
const polite = distributed({ id: "stopped/polite", module, idempotent: true }, async (): Promise<void> => {
	const { attempt, signal } = currentTask();
	if (attempt === 0) await new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
});
const stubborn = distributed({ id: "stopped/stubborn", module, idempotent: true }, async (): Promise<number> => {
	const { attempt } = currentTask();
	if (attempt === 0) await sleep(60_000);
	return attempt;
});
const slowToStop = distributed({ id: "stopped/slowToStop", module, idempotent: true }, async (): Promise<void> => {
	const { attempt, signal } = currentTask();
	if (attempt > 0) return;
	await new Promise((resolve) => signal.addEventListener("abort", resolve));
	await sleep(3_000);
});
const parent = distributed({ id: "stopped/parent", module }, async (): Promise<void> => {
	await place().withResources({ cpu: 1 }).spawnFn(quick);
});

it("an abort handle does not retain the result of its task", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	const run = async () => {
		const handle = cluster.program.spawnFn(quick);
		return { aborts: handle.abortHandle(), result: new WeakRef(await handle) };
	};
	const { aborts, result } = await run();
	await cluster.advance("1s");
	await setImmediate();
	heldBytes();
	expect(result.deref()).toBeUndefined();
	aborts.abort();
	expect(aborts.isFinished()).toBe(true);
});

it("an abort handle stops its task", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	const handle = cluster.program.spawnFn(polite);
	const aborts = handle.abortHandle();
	await cluster.advance("1s");
	expect([aborts.id, aborts.isFinished()]).toEqual([handle.id, false]);
	aborts.abort();
	expect(await handle.outcome()).toEqual({ status: "cancelled" });
	expect(aborts.isFinished()).toBe(true);
});

it("a preempted task that ignores its signal loses its resources after the grace period", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	const all = cluster.program.place().withResources({ cpu: 4 });
	const victim = all.preemptible().spawnFn(stubborn);
	await cluster.advance("1s");
	const urgent = all.withPriority(5).spawnFn(quick);
	await cluster.advance("9s");
	expect(urgent.isFinished()).toBe(false);
	await cluster.advance("2s");
	expect(urgent.status).toBe("ok");
	expect(await victim).toBe(1);
});

it("kill() settles the handle of a task that ignores its signal", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	const handle = cluster.program.spawnFn(stubborn);
	await cluster.advance("1s");
	handle.kill();
	await cluster.advance("1s");
	expect(handle.status).toBe("cancelled");
});

it("a call whose victim was taken by another one does not wait on that node while another node is free", async () => {
	await using cluster = createTestCluster({ nodes: 2 });
	const all = cluster.program.place().withResources({ cpu: 4 });
	const other = all.onNode("node-2").spawnFn(polite);
	const victim = all.onNode("node-1").preemptible().spawnFn(slowToStop);
	await cluster.advance("1s");
	const urgent = all.withPriority(5);
	const first = urgent.spawnFn(polite);
	await cluster.advance("1s");
	const second = urgent.spawnFn(quick);
	await cluster.advance("5s");
	other.abort();
	await cluster.advance("1s");
	expect([second.status, second.node]).toEqual(["ok", "node-2"]);
	first.abort();
	await victim;
});

it("a call whose victim was taken by another one does not keep out the calls that this one waits for", async () => {
	await using cluster = createTestCluster({ nodes: 1 });
	const all = cluster.program.place().withResources({ cpu: 3 });
	const victim = all.preemptible().spawnFn(slowToStop);
	await cluster.advance("1s");
	const first = all.withPriority(5).spawnFn(parent);
	await cluster.advance("1s");
	const second = all.withPriority(5).spawnFn(parent);
	await cluster.advance("5s");
	expect([first.status, second.status]).toEqual(["ok", "ok"]);
	await victim;
});
