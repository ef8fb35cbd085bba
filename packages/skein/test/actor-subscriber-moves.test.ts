// Tests that keyed actors which only listen to a topic leave a stopping node, in simulated time. No call would activate them again.
import { expect, it, vi } from "vitest";
import { actor, actorOf, topic } from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { useFakeStore } from "./fake-store.js";

const prices = topic<number>("subscriber-moves/prices");
const received = new Map<string, number[]>();
/** What the latest activation of each subscriber has counted. */
const dropped = new Map<string, number>();

class Quote {
	readonly #prices = prices.subscribe();
	constructor(key: string) {
		void this.#follow(key);
	}
	async #follow(key: string): Promise<void> {
		for await (const price of this.#prices) {
			received.get(key)!.push(price);
			dropped.set(key, this.#prices.dropped);
		}
	}
	ping(): Promise<void> {
		return this.#prices.ready;
	}
}
actor(Quote, { id: "subscriber-moves/Quote", module: import.meta.url, idleTimeout: 0 });

async function subscribe(cluster: TestCluster, count: number): Promise<void> {
	await cluster.advance("5s");
	received.clear();
	for (let key = 0; key < count; key += 1) received.set(String(key), []);
	await cluster.program.run(() => Promise.all([...received.keys()].map((key) => actorOf(Quote, key).ping())));
}

/** Publishes a value each second. Resolves with the number of subscribers that have not received exactly these. */
async function countIncomplete(cluster: TestCluster, onSecond?: (second: number) => void): Promise<number> {
	const published = Array.from({ length: 30 }, (_, price) => price);
	for (const price of published) {
		onSecond?.(price);
		await Promise.all([cluster.program.run(() => prices.publish(price)), cluster.advance("1s")]);
	}
	return [...received.values()].filter((values) => values.join() !== published.join()).length;
}

it("all subscribers continue, although there are many and the store takes seconds to load one", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const store = useFakeStore();
	await using cluster = createTestCluster({ nodes: 2, seed: 1 });
	await subscribe(cluster, 600);
	store.loadTime = 3_000;
	const stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "30s" });
	expect(await countIncomplete(cluster)).toBe(0);
	await stopped;
	expect(warn.mock.calls.join()).not.toContain("missed");
});

it.for([2, 3])("all subscribers continue, although the store is down when one of %i nodes stops", async (nodes) => {
	using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const store = useFakeStore();
	await using cluster = createTestCluster({ nodes, seed: 1 });
	await subscribe(cluster, 600);
	store.isDown = true;
	let loads = 0;
	store.beforeLoad = () => (loads += store.isDown ? 1 : 0);
	const stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "30s" });
	expect(await countIncomplete(cluster, (second) => (store.isDown = second < 20))).toBe(0);
	await stopped;
	expect(warn.mock.calls.join()).not.toContain("missed");
	// One attempt for each subscriber that moves, and then a few each second.
	expect(loads).toBeLessThan(1_000);
});

// With 1,200 on the other node, a round of retries takes longer than a parked subscription waits.
it.for([
	[2, 2_400],
	[3, 60],
] as const)(
	"a long outage of the store causes a warning and no loss (%i nodes, %i subscribers)",
	async ([nodes, count]) => {
		using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
		const store = useFakeStore();
		await using cluster = createTestCluster({ nodes, seed: 1 });
		await subscribe(cluster, count);
		store.isDown = true;
		const stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "30s" });
		await cluster.advance("150s");
		await stopped;
		expect(warn.mock.calls.join()).toContain("cannot be activated after a move: the store is down");
		expect(await countIncomplete(cluster, (second) => (store.isDown = second < 5))).toBe(0);
	},
);

it("subscribers that wait for the store leave a second node that stops", async () => {
	using _ = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const store = useFakeStore();
	await using cluster = createTestCluster({ nodes: 3, seed: 1 });
	await subscribe(cluster, 600);
	const stops: Promise<unknown>[] = [];
	const incomplete = await countIncomplete(cluster, (second) => {
		store.isDown = second < 22;
		if (second === 0 || second === 8)
			stops.push(cluster.runtimeOf(`node-${stops.length + 1}`)!.shutdown({ grace: "30s" }));
	});
	await Promise.all(stops);
	expect(incomplete).toBe(0);
});

it.for(["retries", "calls"])(
	"%s activate waiting subscribers on a node that has joined since, without loss",
	async (by) => {
		using _ = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
		const store = useFakeStore();
		await using cluster = createTestCluster({ nodes: 2, seed: 1 });
		await subscribe(cluster, 200);
		store.isDown = true;
		await Promise.all([cluster.runtimeOf("node-1")!.shutdown({ grace: "30s" }), cluster.advance("5s")]);
		// The retries in flight are slow, so the calls come before the next ones.
		if (by === "calls") store.loadTime = 10_000;
		const calls: PromiseLike<unknown>[] = [];
		const incomplete = await countIncomplete(cluster, (second) => {
			if (second === 2) {
				cluster.restart("node-1");
				Object.assign(store, { isDown: false, loadTime: 0 });
			}
			if (second === 5 && by === "calls")
				cluster.program.run(() => calls.push(...[...received.keys()].map((key) => actorOf(Quote, key).ping())));
		});
		await Promise.all(calls);
		expect(incomplete).toBe(0);
	},
);

it.for([
	["miss nothing", 0, false],
	["miss nothing of a topic that was quiet", 0, true],
	["count what they miss while the publisher cannot reach it", 3_000, false],
] as const)("subscribers that move to a node that has only just started %s", async ([, unreachableFor, wasQuiet]) => {
	useFakeStore();
	await using cluster = createTestCluster({ nodes: 2, seed: 1 });
	await Promise.all([cluster.runtimeOf("node-2")!.shutdown(), cluster.advance("1s")]);
	await subscribe(cluster, 1);
	await cluster.program.run(() => prices.publish(0));
	await cluster.advance(wasQuiet ? "10m" : "10s");
	cluster.cut("program", "node-2");
	cluster.restart("node-2");
	let published = 1;
	let stopped: Promise<unknown> | undefined;
	for (let time = 0; time < 10_000; time += 20) {
		if (time === unreachableFor) cluster.heal();
		if (time === 100) stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "30s" });
		// The quiet topic gets its next value only when the move has begun.
		if (!wasQuiet || time >= 160) cluster.program.run(() => void prices.publish(published++));
		await cluster.advance(20);
	}
	await stopped;
	const missed = published - received.get("0")!.length;
	expect([missed > 0, dropped.get("0")]).toEqual([unreachableFor > 0, missed]);
});
