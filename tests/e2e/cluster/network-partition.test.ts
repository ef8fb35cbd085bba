// Tests what `cluster.split` decides about keyed actors in a network partition, as docs/CLUSTER.md describes it.
import { actor, actorOf, currentTask, distributed, spawnFn } from "skein";
import { createTestCluster, type TestCluster, type TestClusterOptions } from "skein/testing";
import { describe, expect, it } from "vitest";

/** The nodes on which actors live, by key. All nodes are in this process. */
const living = new Map<string, Set<string>>();
let mostAtOnce = 0;

@actor()
class Account {
	readonly #key: string;
	readonly #node = currentTask().node;
	constructor(key: string) {
		this.#key = key;
		const nodes = living.get(key) ?? new Set();
		living.set(key, nodes.add(this.#node));
		mostAtOnce = Math.max(mostAtOnce, nodes.size);
	}
	node(): string {
		return this.#node;
	}
	[Symbol.asyncDispose](): Promise<void> {
		living.get(this.#key)!.delete(this.#node);
		return Promise.resolve();
	}
}

const KEYS = Array.from({ length: 12 }, (_, at) => `account ${at}`);
const where = distributed((): string => currentTask().node);
/** Returns for each actor the node on which it responds, or the code of the error. */
const askAll = distributed(
	async (): Promise<string[]> =>
		Promise.all(
			KEYS.map(async (key) => {
				try {
					return await actorOf(Account, key).node();
				} catch (error) {
					return (error as { code: string }).code;
				}
			}),
		),
);

async function inCluster(options: TestClusterOptions, body: (cluster: TestCluster) => Promise<void>): Promise<void> {
	living.clear();
	mostAtOnce = 0;
	console.log(`seed ${options.seed}`);
	await using cluster = createTestCluster(options);
	// After this time, all nodes have known each other for a while.
	await cluster.advance("2s");
	await cluster.program.run(() => body(cluster));
}

const askFrom = (cluster: TestCluster, node: string): Promise<string[]> =>
	Promise.resolve(cluster.program.place().onNode(node).spawnFn(askAll));
const refused = KEYS.map(() => "SKEIN_CLUSTER_SPLIT");

describe("in a network partition", () => {
	it.each([1, 2])("the majority continues by default, and no actor lives twice (seed %i)", (seed) =>
		inCluster({ nodes: 5, seed }, async (cluster) => {
			const before = await spawnFn(askAll);
			expect(before.some((node) => /-[12]$/.test(node))).toBe(true);
			cluster.partition(["node-1", "node-2"]);
			// Nothing is decided yet, so the call waits.
			await cluster.advance("12s");
			const during = await spawnFn(askAll);
			expect(during.every((node) => /-[345]$/.test(node))).toBe(true);
			for (const nodes of living.values()) for (const node of nodes) expect(node).not.toMatch(/-[12]$/);
			cluster.heal();
			await cluster.advance("40s");
			expect(await askFrom(cluster, "node-1")).toEqual(during);
			expect(mostAtOnce).toBe(1);
		}),
	);

	it("the minority side refuses calls to actors, runs others, and rejoins", () =>
		inCluster({ nodes: 5, seed: 4, split: { strategy: "keep-majority" } }, async (cluster) => {
			const before = await spawnFn(askAll);
			cluster.partition(["node-1", "node-2", "program"]);
			await cluster.advance("40s");
			expect(await askFrom(cluster, "node-1")).toEqual(refused);
			expect(await askAll()).toEqual(refused);
			expect(["node-1", "node-2"]).toContain(await spawnFn(where));
			cluster.heal();
			await cluster.advance("40s");
			const after = await askFrom(cluster, "node-1");
			for (const [at, node] of after.entries()) {
				// The actors on the other side of the cut never ended.
				if (/-[345]$/.test(before[at]!)) expect(node).toBe(before[at]);
				expect(node).toMatch(/^node-/);
			}
			expect(mostAtOnce).toBe(1);
		}));

	it.each([1, 2, 3])("no actor lives twice if a node moves to the side that has lost (seed %i)", (seed) =>
		inCluster({ nodes: 5, seed }, async (cluster) => {
			await spawnFn(askAll);
			cluster.partition(["node-4", "node-5"]);
			await cluster.advance("60s");
			await spawnFn(askAll);
			cluster.heal();
			cluster.partition(["node-3", "node-4", "node-5", "program"]);
			await cluster.advance("90s");
			expect(await askFrom(cluster, "node-4")).toEqual(refused);
			cluster.heal();
			cluster.partition(["node-3", "node-4", "node-5"]);
			await cluster.advance("60s");
			for (const node of await askFrom(cluster, "node-1")) expect(node).toMatch(/^node-[12]$/);
			expect(mostAtOnce).toBe(1);
		}),
	);

	it("a majority takes part again after no side has survived, although a node stays away", () =>
		inCluster({ nodes: 5, seed: 5 }, async (cluster) => {
			await spawnFn(askAll);
			cluster.partition(["node-1", "node-2", "program"]);
			cluster.partition(["node-5"]);
			await cluster.advance("60s");
			expect(await askFrom(cluster, "node-1")).toEqual(refused);
			cluster.heal();
			cluster.partition(["node-5"]);
			await cluster.advance("60s");
			for (const node of await askAll()) expect(node).toMatch(/^node-[1-4]$/);
			expect(mostAtOnce).toBe(1);
		}));
});
