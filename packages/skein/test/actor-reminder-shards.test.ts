// Tests that each shard of reminders has a node that fires all its pages, in simulated time.
import { expect, it, onTestFinished, vi } from "vitest";
import { actor, actorOf, currentActor } from "../src/index.js";
import { createTestCluster } from "../src/testing.js";
import { useFakeStore } from "./fake-store.js";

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

it("a page that the store refuses does not hold up the other reminders of its shard", async () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => warn.mockRestore());
	const store = useFakeStore();
	let refused: string | undefined;
	store.beforeSave = (name) => {
		if (name === refused) throw new Error("max_payload exceeded");
	};
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.advance("5s");
	// The two keys have different buckets in one shard.
	for (const key of ["ann", "bob75"]) await cluster.program.run(() => actorOf(Alarm, key).set());
	const [first, second] = [...store.states.keys()].flatMap((name) => /^remindersbucket(\d+)$/.exec(name)?.[1] ?? []);
	expect(Number(first) % 64).toBe(Number(second) % 64);
	refused = `remindersbucket${first}`;
	rung.clear();
	await cluster.advance("30s");
	expect([...rung]).toEqual(["bob75"]);
	expect(warn.mock.calls.map(([message]) => message)).toEqual([expect.stringMatching(`${refused}.*max_payload`)]);
	refused = undefined;
	await cluster.advance("10s");
	expect([...rung]).toEqual(["bob75", "ann"]);
});

it("a node warns once if it cannot find out whether the store has reminders", async () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => warn.mockRestore());
	useFakeStore().isDown = true;
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.advance("60s");
	expect(warn.mock.calls.map(([message]) => message)).toEqual([expect.stringMatching("the store is down; reminders")]);
});
