// Tests that planned moves lose nothing, in simulated time and with a store that is slow or refuses saves.
import type { StoredState } from "@skein/kernel";
import { stateStores } from "@skein/runtime/seam";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { actor, actorOf, actorState, currentTask, tell, topic } from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

const createStore = () => ({
	states: new Map<string, StoredState>(),
	saveTime: 0,
	isDown: false,
});
let store = createStore();
beforeEach(() => {
	store = createStore();
});

// A simulated cluster has no option for its store.
vi.spyOn(stateStores, "find").mockReturnValue({
	scheme: "memory",
	open: () => ({
		load: async (name) => store.states.get(name),
		async save(name, bytes, revision) {
			if (store.saveTime > 0) await sleep(store.saveTime);
			if (store.isDown) throw new Error("the store is down");
			if ((store.states.get(name)?.revision ?? 0) !== revision) return undefined;
			store.states.set(name, { bytes, revision: revision + 1 });
			return revision + 1;
		},
		delete: async (name) => store.states.delete(name),
		close: async () => undefined,
	}),
});

/** Only `save` saves. */
class List {
	readonly items = actorState<number[]>([]);
	async add(item: number, time = 0): Promise<void> {
		if (time > 0) await sleep(time);
		this.items.value.push(item);
	}
	save(item: number): Promise<void> {
		return this.items.update((items) => [...items, item]);
	}
	async subscribe(): Promise<void> {
		await topic("items").subscribe().ready;
	}
	read(): number[] {
		return this.items.value;
	}
	node(): string {
		return currentTask().node;
	}
}

actor(List, { id: "moves/List", module: import.meta.url });

const range = (length: number): number[] => Array.from({ length }, (_, at) => at);

async function startCluster(nodes: number, seed = 1): Promise<TestCluster> {
	const cluster = createTestCluster({ nodes, seed });
	await cluster.advance("5s");
	return cluster;
}

async function stop(cluster: TestCluster, node: string, grace = 10_000): Promise<void> {
	let isOver = false;
	const stopped = cluster
		.runtimeOf(node)!
		.shutdown({ grace })
		.finally(() => (isOver = true));
	while (!isOver) await cluster.advance(100);
	await stopped;
}

function watchWarnings(): () => unknown[] {
	const spy = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => spy.mockRestore());
	return () => spy.mock.calls.map(([message]) => message).filter((message) => /saved/.test(String(message)));
}

describe("a node that stops", () => {
	it("saves all changed states, 1,000 at a time, also if it is the last one", async () => {
		await using cluster = await startCluster(1);
		await cluster.program.run(() => Promise.all(range(1_050).map((key) => actorOf(List, `${key}`).add(1))));
		store.saveTime = 1_600;
		const stopped = cluster.runtimeOf("node-1")!.shutdown({ grace: "10s" });
		await cluster.advance(500);
		// The last actor has not begun to move.
		expect(await cluster.program.run(() => actorOf(List, "1049").read())).toEqual([1]);
		// The last saves end in the last quarter of the grace period.
		await Promise.all([stopped, cluster.advance("10s")]);
		// One more record is the id of the store.
		expect(store.states.size).toBe(1_051);
	});

	it("keeps an actor that answers while the store is down, and moves it when the store is back", async () => {
		const warnings = watchWarnings();
		await using cluster = await startCluster(2);
		await cluster.program.run(async () => {
			const list = actorOf(List, "ann");
			await list.add(1);
			const node = await list.node();
			store.isDown = true;
			const stopped = cluster.runtimeOf(node)!.shutdown({ grace: "20s" });
			await cluster.advance("16s");
			await list.add(2);
			expect(await list.node()).toBe(node);
			store.isDown = false;
			await Promise.all([stopped, cluster.advance("4s")]);
			expect(await list.read()).toEqual([1, 2]);
			expect(warnings()).toEqual([]);
		});
	});

	it("names the number of states that it could not save", async () => {
		const warnings = watchWarnings();
		await using cluster = await startCluster(1);
		await cluster.program.run(async () => {
			await Promise.all([actorOf(List, "ann").add(1), actorOf(List, "bob").add(1), actorOf(List, "unchanged").read()]);
		});
		store.isDown = true;
		await stop(cluster, "node-1");
		expect(warnings()).toEqual([
			"node node-1 is shutting down, and the changed state of 2 actors could not be saved: the store is down",
		]);
	});

	it("saves an actor whose mailbox is too long for the grace period, and its queued calls follow it", async () => {
		await using cluster = await startCluster(2);
		await cluster.program.run(async () => {
			const list = actorOf(List, "ann");
			const node = await list.node();
			const added = Promise.all(range(20).map((item) => list.add(item, 1_000)));
			await cluster.advance(100);
			await Promise.all([stop(cluster, node), added]);
			expect(await list.read()).toEqual(range(20));
		});
	});
});

/** It tells a list as its last act. */
class Reporter {
	readonly state = actorState(0);
	node(): string {
		return currentTask().node;
	}
	[Symbol.dispose](): void {
		for (const item of range(3)) tell(actorOf(List, "reports")).add(item);
	}
}
actor(Reporter, { id: "moves/Reporter", module: import.meta.url });

describe("messages", () => {
	const KEYS = range(6).map((key) => `list ${key}`);

	/** Sends calls and tells through a new reference each, without waiting, until `change` is over. Then checks what has arrived. */
	async function expectInOrder(cluster: TestCluster, change: () => Promise<unknown>): Promise<void> {
		let isOver = false;
		const changed = change().finally(() => (isOver = true));
		const calls: PromiseLike<unknown>[] = [];
		let sent = 0;
		while (!isOver) {
			for (const key of KEYS) {
				tell(actorOf(List, key)).add(sent, 30);
				calls.push(
					actorOf(List, key)
						.add(sent + 1)
						.outcome(),
				);
				tell(actorOf(List, key)).add(sent + 2, 10);
			}
			sent += 3;
			await cluster.advance(41);
		}
		await changed;
		expect(await Promise.all(calls)).toEqual(calls.map(() => ({ status: "ok", value: undefined })));
		expect(await Promise.all(KEYS.map((key) => actorOf(List, key).read()))).toEqual(KEYS.map(() => range(sent)));
	}

	const nodesOfLists = () => Promise.all(KEYS.map((key) => actorOf(List, key).node()));

	it("arrive once and in order while a node joins", async () => {
		await using cluster = await startCluster(2);
		await stop(cluster, "node-2");
		store.saveTime = 100;
		await cluster.program.run(async () => {
			await nodesOfLists();
			cluster.restart("node-2");
			await cluster.advance(1_500);
			await expectInOrder(cluster, () => cluster.advance(2_000));
			expect((await nodesOfLists()).filter((node) => node === "node-2")).toHaveLength(3);
		});
	});

	it.each([1, 2, 3])("arrive once and in order while nodes stop (seed %i)", async (seed) => {
		await using cluster = await startCluster(3, seed);
		cluster.delay("program", `node-${seed}`, 15);
		store.saveTime = 100;
		await cluster.program.run(() =>
			expectInOrder(cluster, async () => {
				await cluster.advance(200);
				await stop(cluster, "node-1");
				await stop(cluster, "node-2");
			}),
		);
	});

	it("that an actor tells while its node stops arrive", async () => {
		await using cluster = await startCluster(2);
		await cluster.program.run(async () => {
			const node = await actorOf(Reporter, "ann").node();
			cluster.delay("node-1", "node-2", 200);
			await stop(cluster, node);
			expect(await actorOf(List, "reports").read()).toEqual(range(3));
		});
	});
});

it("rebalancing is repeated if the store was down, and leaves actors with subscriptions in place", async () => {
	await using cluster = await startCluster(2);
	await stop(cluster, "node-2");
	await cluster.program.run(async () => {
		const lists = range(4).map((key) => actorOf(List, `${key}`));
		await Promise.all(lists.map((list) => list.add(1)));
		await Promise.all([lists[0]!.subscribe(), lists[1]!.subscribe()]);
		store.isDown = true;
		cluster.restart("node-2");
		await cluster.advance("10s");
		store.isDown = false;
		await cluster.advance("20s");
		const nodes = await Promise.all(lists.map((list) => list.node()));
		expect(nodes).toEqual(["node-1", "node-1", "node-2", "node-2"]);
		expect(await Promise.all(lists.map((list) => list.read()))).toEqual(lists.map(() => [1]));
	});
});

it("an activation does not answer from its old state after another one has saved and is gone", async () => {
	await using cluster = await startCluster(2);
	const refOn = (node: string) => cluster.runtimeOf(node)!.run(() => actorOf(List, "ann"));
	const run = async <T>(call: PromiseLike<T>): Promise<T> => (await Promise.all([call, cluster.advance("1s")]))[0];
	const host = await run(refOn("node-1").node());
	const other = host === "node-1" ? "node-2" : "node-1";
	// In a cluster of two, both sides continue.
	cluster.partition([other]);
	await cluster.advance("40s");
	const old = refOn(host);
	expect(await run(old.read())).toEqual([]);
	await run(refOn(other).save(1));
	cluster.restart(other);
	cluster.heal();
	await cluster.advance("1m");
	expect(await run(old.read())).toEqual([1]);
});
