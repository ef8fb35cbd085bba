// Tests which changes of the members start a rebalancing of keyed actors, and which nodes get them, in simulated time.
import { expect, it, onTestFinished, vi } from "vitest";
import { actor, actorOf, actorState, currentTask } from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";

class Counter {
	readonly count = actorState(0);
	add(): Promise<void> {
		return this.count.update((count) => count + 1);
	}
	node(): string {
		return currentTask().node;
	}
}
actor(Counter, { id: "rebalancing/Counter", module: import.meta.url });

it("actors are rebalanced to a node that was cut off and takes part again", async () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => warn.mockRestore());
	await using cluster = createTestCluster({ nodes: 3, seed: 1 });
	await cluster.advance("5s");
	cluster.partition(["node-3"]);
	await cluster.advance("40s");
	await cluster.program.run(async () => {
		const counters = [..."abcdef"].map((key) => actorOf(Counter, key));
		await Promise.all(counters.map((counter) => counter.add()));
		cluster.heal();
		await cluster.advance("60s");
		const nodes = await Promise.all(counters.map((counter) => counter.node()));
		expect(nodes.filter((node) => node === "node-3")).toHaveLength(2);
	});
});

const TAINT = { key: "dedicated", effect: "NoSchedule" } as const;

/** Activates 24 actors on node-2 while node-1 is away and node-3 is tainted. Returns a function that counts them by node. */
async function crowdOneNode(cluster: TestCluster): Promise<() => Promise<Record<string, number>>> {
	await cluster.advance("5s");
	await cluster.program.changeNode("node-3", { addTaints: [TAINT] });
	await Promise.all([cluster.runtimeOf("node-1")!.shutdown({ grace: "1s" }), cluster.advance("5s")]);
	const counters = cluster.program.run(() => Array.from({ length: 24 }, (_, key) => actorOf(Counter, `${key}`)));
	await Promise.all(counters.map((counter) => counter.add()));
	return async () => {
		const counts: Record<string, number> = {};
		for (const node of await Promise.all(counters.map((counter) => counter.node())))
			counts[node] = (counts[node] ?? 0) + 1;
		return counts;
	};
}

it.each([1, 2, 3, 4])("a node that takes no actors does not count when they are rebalanced (seed %i)", async (seed) => {
	await using cluster = createTestCluster({ nodes: 3, seed });
	const count = await crowdOneNode(cluster);
	cluster.restart("node-1");
	await cluster.advance("60s");
	expect(await count()).toEqual({ "node-1": 12, "node-2": 12 });
});

it("a node that was tainted at a join gets its share when the taint is gone", async () => {
	await using cluster = createTestCluster({ nodes: 3 });
	const count = await crowdOneNode(cluster);
	cluster.restart("node-1");
	await cluster.advance("20s");
	await cluster.program.changeNode("node-3", { removeTaints: [TAINT] });
	await cluster.advance("2m");
	expect(await count()).toEqual({ "node-1": 8, "node-2": 8, "node-3": 8 });
});

it.each([1, 2, 3, 4])("no actor moves to a tainted node while the seed node restarts (seed %i)", async (seed) => {
	await using cluster = createTestCluster({ nodes: 3, seed });
	const count = await crowdOneNode(cluster);
	for (const downtime of [100, 500, 1_000, 1_500]) {
		cluster.restart("node-1");
		await cluster.advance(1_900);
		await Promise.all([cluster.runtimeOf("node-1")!.shutdown({ grace: "1s" }), cluster.advance(downtime)]);
	}
	cluster.restart("node-1");
	await cluster.advance("60s");
	expect(await count()).not.toHaveProperty("node-3");
});
