// Tests keyed actors on two nodes that reach their store but not each other, in simulated time.
import { beforeEach, expect, it, vi } from "vitest";
import { actor, actorOf, actorState } from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { useFakeStore } from "./fake-store.js";

const load = vi.fn();
beforeEach(() => {
	useFakeStore().beforeLoad = load;
});

class List {
	readonly items = actorState<number[]>([]);
	read(): number[] {
		return this.items.value;
	}
	save(item: number): Promise<void> {
		return this.items.update((items) => [...items, item]);
	}
}

actor(List, { id: "partitions/List", module: import.meta.url });

class StrictList extends List {}

actor(StrictList, { id: "partitions/StrictList", module: import.meta.url, staleReads: false });

it.each([{}, { split: { strategy: "keep-all" } }] as const)(
	"where both sides of a partition continue, each sees what the other has saved: %j",
	async (options) => {
		await using cluster = createTestCluster({ nodes: 2, seed: 1, ...options });
		await cluster.advance("5s");
		const refOn = (node: string, key: string) => cluster.runtimeOf(node)!.run(() => actorOf(List, key));
		const run = async <T>(call: PromiseLike<T>): Promise<T> => (await Promise.all([call, cluster.advance(200)]))[0];
		await run(refOn("node-1", "before").read());
		cluster.partition(["node-2"]);
		await cluster.advance("20s");
		for (const key of ["before", "during"]) {
			const [one, other] = [refOn("node-1", key), refOn("node-2", key)];
			expect(await run(Promise.all([one.read(), other.read()]))).toEqual([[], []]);
			await run(one.save(1));
			expect(await run(other.read())).toEqual([1]);
			await run(other.save(2));
			expect(await run(one.read())).toEqual([1, 2]);
			await cluster.advance("1m");
		}

		cluster.heal();
		await cluster.advance("2m");
		const list = refOn("node-1", "before");
		await run(list.read());
		await cluster.advance("10s");
		load.mockClear();
		await list.read();
		expect(load).not.toHaveBeenCalled();
	},
);

/** Restarts the nodes behind a partition. Each has all others as its seeds. */
async function startBehindPartition(cluster: TestCluster, nodes: readonly string[]) {
	await cluster.advance("5s");
	cluster.partition(nodes);
	for (const node of nodes) cluster.kill(node);
	for (const node of nodes) cluster.restart(node);
	await cluster.advance("20s");
	const run = async <T>(call: PromiseLike<T>): Promise<T> => (await Promise.all([call, cluster.advance(200)]))[0];
	const refOn = (node: string) => cluster.runtimeOf(node)!.run(() => actorOf(List, "key"));
	const [old, started] = [refOn("node-1"), refOn("node-2")];
	const read = () => run(started.read());
	expect(await read()).toEqual([]);
	async function loadsOfThreeReads(): Promise<number> {
		load.mockClear();
		for (let count = 0; count < 3; count += 1) await read();
		return load.mock.calls.length;
	}
	return { read, saveOnOtherSide: (item: number) => run(old.save(item)), loadsOfThreeReads };
}

it("a node that starts during a partition sees what the other side has saved, and stops checking when they meet", async () => {
	await using cluster = createTestCluster({ nodes: 2, seed: 1 });
	const { read, saveOnOtherSide, loadsOfThreeReads } = await startBehindPartition(cluster, ["node-2"]);
	await saveOnOtherSide(1);
	expect(await read()).toEqual([1]);
	await cluster.advance("1m");
	await read();
	await saveOnOtherSide(2);
	expect(await read()).toEqual([1, 2]);

	cluster.heal();
	await cluster.advance("1m");
	await read();
	await cluster.advance("10s");
	expect(await loadsOfThreeReads()).toBe(0);
});

it.each([
	["has been alone for ten minutes", ["node-2"], "11m"],
	["has met another node", ["node-2", "node-3"], 0],
] as const)("a node that has not reached a seed checks once in 5 s if it %s", async (_, side, time) => {
	await using cluster = createTestCluster({ nodes: side.length + 1, seed: 1, split: { strategy: "keep-all" } });
	const { read, saveOnOtherSide, loadsOfThreeReads } = await startBehindPartition(cluster, side);
	await cluster.advance(time);
	expect(await loadsOfThreeReads()).toBeLessThan(2);
	await saveOnOtherSide(1);
	await cluster.advance("5s");
	expect(await read()).toEqual([1]);
});

it("with staleReads: false, the surviving side sees within 5 s what a node that has restarted on the losing side saves", async () => {
	await using cluster = createTestCluster({ nodes: 3, seed: 1 });
	await cluster.advance("5s");
	cluster.partition(["node-3"]);
	await cluster.advance("1m");
	cluster.kill("node-3");
	cluster.restart("node-3");
	await cluster.advance("20s");
	const run = async <T>(call: PromiseLike<T>): Promise<T> => (await Promise.all([call, cluster.advance(200)]))[0];
	const refOn = (node: string) => cluster.runtimeOf(node)!.run(() => actorOf(StrictList, "key"));
	const [surviving, restarted] = [refOn("node-1"), refOn("node-3")];
	expect(await run(surviving.read())).toEqual([]);
	await run(restarted.save(1));
	await cluster.advance("5s");
	expect(await run(surviving.read())).toEqual([1]);

	// A comparison that finds no difference expires, too, and saves the next ones until then.
	await cluster.advance("1m");
	load.mockClear();
	for (let count = 0; count < 3; count += 1) await run(surviving.read());
	expect(load).toHaveBeenCalledOnce();
	await run(restarted.save(2));
	await cluster.advance("5s");
	expect(await run(surviving.read())).toEqual([1, 2]);
});
