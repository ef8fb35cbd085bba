// Tests which changes of the members start a rebalancing of keyed actors, in simulated time.
import { expect, it, onTestFinished, vi } from "vitest";
import { actor, actorOf, actorState, currentTask } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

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
