// Tests that each shard of reminders has a node that fires it, in simulated time.
import { expect, it, onTestFinished, vi } from "vitest";
import { actor, actorOf, currentActor } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";

const rung = new Set<string>();

class Alarm {
	async set(): Promise<void> {
		await currentActor<Alarm>().remind("ring", { every: "5s" });
	}
	ring(): void {
		rung.add(currentActor().key!);
	}
}
actor(Alarm, { id: "reminder-shards/Alarm", module: import.meta.url });

it("a node that was cut off fires its share of the reminders again", async () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => warn.mockRestore());
	await using cluster = createTestCluster({ nodes: 3, seed: 1 });
	await cluster.advance("5s");
	const keys = [..."abcdefghijkl"];
	await cluster.program.run(() => Promise.all(keys.map((key) => actorOf(Alarm, key).set())));
	cluster.partition(["node-3"]);
	await cluster.advance("40s");
	cluster.heal();
	// The node polls after it has met the others, and before it takes part again.
	await cluster.advance("40s");
	rung.clear();
	await cluster.advance("10s");
	expect([...rung].sort()).toEqual(keys);
});
