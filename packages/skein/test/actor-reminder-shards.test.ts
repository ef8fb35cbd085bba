// Tests that each shard of reminders has a node that fires all its pages, in simulated time.
import type { StoredState } from "@skein/kernel";
import { stateStores } from "@skein/runtime/seam";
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

it("a page that the store refuses does not hold up the other reminders of its shard", async () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	const records = new Map<string, StoredState>();
	let refused: string | undefined;
	const find = vi.spyOn(stateStores, "find").mockReturnValue({
		scheme: "memory",
		open: () => ({
			load: async (name) => records.get(name),
			async save(name, bytes, revision) {
				if (name === refused) throw new Error("max_payload exceeded");
				if ((records.get(name)?.revision ?? 0) !== revision) return undefined;
				records.set(name, { bytes, revision: revision + 1 });
				return revision + 1;
			},
			delete: async (name) => records.delete(name),
			close: async () => undefined,
		}),
	});
	onTestFinished(() => [warn, find].forEach((spy) => void spy.mockRestore()));
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.advance("5s");
	// The two keys have different buckets in one shard.
	for (const key of ["ann", "bob75"]) await cluster.program.run(() => actorOf(Alarm, key).set());
	const [first, second] = [...records.keys()].flatMap((name) => /^remindersbucket(\d+)$/.exec(name)?.[1] ?? []);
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
	const refuse = (): Promise<never> => Promise.reject(new Error("permission denied"));
	const find = vi.spyOn(stateStores, "find").mockReturnValue({
		scheme: "memory",
		open: () => ({ load: refuse, save: refuse, delete: refuse, close: async () => undefined }),
	});
	onTestFinished(() => [warn, find].forEach((spy) => void spy.mockRestore()));
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.advance("60s");
	expect(warn.mock.calls.map(([message]) => message)).toEqual([expect.stringMatching("permission denied; reminders")]);
});
