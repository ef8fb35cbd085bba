// Tests runs with priorities and limits on a real NATS server. The nodes are in this process, and run no functions.
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { runLimits } from "../../src/jetstream/run-limits.js";
import type { LimitRule } from "../../src/run-records.js";
import type { ClaimedRun } from "../../src/run-store.js";
import { HOUR, NOTHING, openNats } from "./open-nats.js";

it("the highest priority starts first, and a limit holds for all nodes", async (context) => {
	const { add, store, startNode } = await openNats(context);
	const limit: LimitRule = { key: "one at a time", concurrency: 1, per: 1_000 };
	const priorities = [1, 9, -3, 5, 0];
	for (const priority of priorities) await add(`priority ${priority}`, { priority, limit });
	await add("last", { function: "last", needsNode: true });
	const started: string[] = [];
	let running = 0;
	const work = async (run: ClaimedRun): Promise<void> => {
		running += 1;
		started.push(`${run.head.key}, ${running} running`);
		await run.begin();
		// Meanwhile the other node can ask the server for a slot, too.
		for (let asked = 0; asked < 10; asked += 1) await store.count();
		running -= 1;
		await run.complete(NOTHING, false);
		await run.release();
	};
	const works: Promise<void>[] = [];
	const nodes = [];
	for (const name of ["a", "b"]) {
		const clock = createVirtualClock();
		let hasReceivedAll = false;
		const hasFunction = (): boolean => {
			hasReceivedAll = true;
			return false;
		};
		nodes.push(await startNode({ name, clock, hasFunction, take: (run) => void works.push(work(run)) }));
		while (!hasReceivedAll) {
			await store.count();
			clock.advance(10);
		}
		clock.advance(100);
	}
	for (const node of nodes) node.allow(4);
	await expect.poll(() => started.length, { timeout: 20_000 }).toBe(priorities.length);
	await Promise.all(works);
	expect(started).toEqual([9, 5, 1, 0, -3].map((priority) => `priority ${priority}, 1 running`));
});

it("a run whose node is lost goes to another one, and keeps its slot", async (context) => {
	const { add, store, queue, startNode } = await openNats(context, { lease: 1_000 });
	const limit: LimitRule = { key: "lost", concurrency: 1, per: 1_000 };
	// Its time stands still, so it does not renew the lease.
	const clock = createVirtualClock();
	const frozen = await startNode({ clock });
	const id = await add("to be lost", { limit });
	frozen.allow(1);
	while (frozen.runs.length === 0) {
		clock.advance(1);
		await store.isDrained();
	}
	expect((await store.find(id))?.status).toBe("running");
	expect((await runLimits.enter(queue, limit, "other", 99))?.until).toBeGreaterThan(Date.now());
	const { run } = await (await startNode()).begin();
	expect(run.head).toMatchObject({ attempts: 1, lost: 1 });
	await run.complete(NOTHING, false);
	await run.release();
});

it("a run that a node without its function has had goes only to nodes with it", async (context) => {
	const { add, startNode } = await openNats(context);
	let asked = 0;
	const without = await startNode({ hasFunction: () => ++asked < 0 });
	without.allow(1);
	await add("a", { function: "g", needsNode: true });
	await expect.poll(() => asked).toBeGreaterThan(0);
	expect((await (await startNode()).begin()).run.head.key).toBe("a");
	expect(without.runs).toEqual([]);
});

it("a rate limit bounds the starts in a period, and an attempt counts once", async (context) => {
	const { queue } = await openNats(context);
	const limit: LimitRule = { key: "rate", rate: 2, per: HOUR };
	const enter = (id: string, attempt: number) =>
		runLimits.enter(queue, limit, id, attempt).then((refusal) => refusal?.until);
	const before = Date.now();
	expect([await enter("a", 1), await enter("a", 1), await enter("b", 2)]).toEqual([undefined, undefined, undefined]);
	const again = await enter("c", 3);
	expect(again).toBeGreaterThanOrEqual(before + HOUR);
	expect(again).toBeLessThanOrEqual(Date.now() + HOUR);
	await runLimits.leave(queue, limit, "a");
	expect(await enter("c", 3)).toBe(again);
});

it.for([1, 2])("R3 runs under one limit start in the order of their calls, on %i nodes", async (nodes, context) => {
	const { add, startNode } = await openNats(context);
	const limit: LimitRule = { key: "customer", concurrency: 1, per: 1_000 };
	const started: string[] = [];
	const works: Promise<void>[] = [];
	const work = async (run: ClaimedRun): Promise<void> => {
		started.push(run.head.key);
		await run.begin();
		await run.complete(NOTHING, false);
		await run.release();
	};
	const keys = Array.from({ length: 40 }, (_, index) => `write ${index}`);
	for (const key of keys.slice(0, 20)) await add(key, { limit });
	for (let count = 0; count < nodes; count += 1)
		(await startNode({ take: (run) => void works.push(work(run)) })).allow(16);
	for (const key of keys.slice(20)) await add(key, { limit });
	await expect.poll(() => started.length).toBe(keys.length);
	await Promise.all(works);
	expect(started).toEqual(keys);
});

it("a running run is listed once although its claim is renewed between two pages", async (context) => {
	const { queue, store, add, startNode } = await openNats(context, { lease: 60_000 });
	const clock = createVirtualClock();
	const id = await add("renewed", { priority: 1 });
	await (await startNode({ clock })).begin();
	const { sequence } = (await queue.find("waits", id))!;
	const first = await store.list({ status: "running", limit: 1 });
	clock.advance(30_000);
	await expect.poll(async () => (await queue.find("waits", id))!.sequence).toBeGreaterThan(sequence);
	const second = await store.list({ status: "running", limit: 1, after: first.next });
	expect([first, second].map(({ runs }) => runs.map((run) => run.id))).toEqual([[id], []]);
});
