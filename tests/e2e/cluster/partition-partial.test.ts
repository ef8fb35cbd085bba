// Tests keyed actors while two nodes cannot reach each other and both reach a third one, as docs/CLUSTER.md describes it.
import { actor, actorOf, actorState, currentTask, distributed, stopActor } from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { describe, expect, it } from "vitest";

const [A, B, C, D] = ["node-1", "node-2", "node-3", "node-4"] as const;
/** The nodes on which actors live, by key. All nodes are in this process. */
const living = new Map<string, Set<string>>();
let mostAtOnce = 0;

@actor({ idleTimeout: "1h" })
class Counter {
	readonly #count = actorState(0);
	readonly #key: string;
	readonly #node = currentTask().node;
	constructor(key: string) {
		this.#key = key;
		const nodes = living.get(key) ?? new Set();
		living.set(key, nodes.add(this.#node));
		mostAtOnce = Math.max(mostAtOnce, nodes.size);
	}
	async add(amount: number): Promise<number> {
		if (amount > 0) await this.#count.update((count) => count + amount);
		return this.#count.value;
	}
	async [Symbol.asyncDispose](): Promise<void> {
		living.get(this.#key)!.delete(this.#node);
	}
}

/** Returns the new count of each actor, or its error. Each call uses a new reference, which has to look the actor up. */
const addAll = distributed(
	(keys: readonly string[], amount: number): Promise<(number | string)[]> =>
		Promise.all(
			keys.map((key) =>
				actorOf(Counter, key)
					.add(amount)
					.then(undefined, ({ code, message }) => `${code} ${message}`),
			),
		),
);
const stopAll = distributed(async (keys: readonly string[]): Promise<void> => {
	await Promise.all(keys.map((key) => stopActor(actorOf(Counter, key))));
});

/** With so many keys, each pair of nodes has an actor that one of them runs and the other one records. */
const MANY_KEYS = Array.from({ length: 300 }, (_, at) => `counter ${at}`);
const KEYS = MANY_KEYS.slice(0, 60);
const keysOn = (...nodes: string[]): string[] => KEYS.filter((key) => nodes.some((one) => living.get(key)?.has(one)));
const addFrom = async (cluster: TestCluster, node: string, keys: readonly string[], amount = 1) =>
	cluster.program.place().onNode(node).spawnFn(addAll, keys, amount);

/** Activates the actors with a count of 1. */
async function startCluster(nodes: number, seed: number, keys = KEYS): Promise<TestCluster> {
	living.clear();
	mostAtOnce = 0;
	const cluster = createTestCluster({ nodes, seed });
	await cluster.advance("5s");
	await addFrom(cluster, B, keys);
	return cluster;
}

function separate(cluster: TestCluster): void {
	cluster.cut(A, C);
	cluster.cut(C, A);
}

/**
 * Starts three nodes, and then separates A from C.
 * @param hasTraffic whether lookups arrive while A and C suspect each other. Each then has to synchronize with the other one again
 */
async function startPartitioned(seed: number, hasTraffic = true): Promise<TestCluster> {
	const cluster = await startCluster(3, seed);
	separate(cluster);
	const calls: Promise<unknown>[] = [];
	for (let step = 0; step < 60; step += 1) {
		if (hasTraffic && step >= 40) calls.push(addFrom(cluster, B, KEYS, 0));
		await cluster.advance("200ms");
	}
	await Promise.all(calls);
	await cluster.advance("40s");
	return cluster;
}

describe.each([1, 2, 3])("in a partial partition (seed %i)", (seed) => {
	it("an active actor responds to each caller that reaches its node, and keeps every write", async () => {
		await using cluster = await startPartitioned(seed);
		const counts = new Map(KEYS.map((key) => [key, 1]));
		for (const [caller, keys] of [
			[A, keysOn(A, B)],
			[B, KEYS],
			[C, keysOn(B, C)],
		] as const) {
			for (const key of keys) counts.set(key, counts.get(key)! + 1);
			expect(await addFrom(cluster, caller, keys)).toEqual(keys.map((key) => counts.get(key)));
		}
		cluster.heal();
		await cluster.advance("30s");
		expect(await addFrom(cluster, A, KEYS, 0)).toEqual([...counts.values()]);
		expect(mostAtOnce).toBe(1);
	});

	it("only the first lookups wait for the dial to fail", async () => {
		await using cluster = await startPartitioned(seed);
		await addFrom(cluster, A, keysOn(B));
		for (let round = 0; round < 20; round += 1) {
			const before = cluster.program.clock.now();
			expect(await addFrom(cluster, A, keysOn(B), 0)).toEqual(keysOn(B).map(() => 2));
			expect(cluster.program.clock.now() - before).toBeLessThan(1_000);
			await cluster.advance("3s");
		}
	});

	it("a call to an actor on the unreachable node fails, names that node, and activates no second one", async () => {
		await using cluster = await startPartitioned(seed);
		const keys = keysOn(C);
		const unreached = expect.stringMatching(
			/^SKEIN_UNSCHEDULABLE .*(node-3 cannot be reached|cannot reach node node-3)/,
		);
		expect(await addFrom(cluster, A, keys)).toEqual(keys.map(() => unreached));
		expect(await addFrom(cluster, B, keys, 0)).toEqual(keys.map(() => 1));
		expect(mostAtOnce).toBe(1);
	});

	it("a suspicion that is refuted before a lookup arrives does not keep A or C from activating actors", async () => {
		await using cluster = await startPartitioned(seed, false);
		const keys = KEYS.map((key) => `new ${key}`);
		expect(await addFrom(cluster, B, keys)).toEqual(keys.map(() => 1));
		expect(await addFrom(cluster, B, KEYS)).toEqual(KEYS.map(() => 2));
		expect(mostAtOnce).toBe(1);
	});

	it("an actor that A or C records is not activated until the network is repaired, and the error says why", async () => {
		await using cluster = await startPartitioned(seed);
		await cluster.program.place().onNode(B).spawnFn(stopAll, KEYS);
		expect(keysOn(A, B, C)).toEqual([]);
		const results = await addFrom(cluster, B, KEYS, 0);
		const causes = results.map((one) => /^SKEIN_UNSCHEDULABLE .*"counter \d+": (.*?),/.exec(`${one}`)?.[1] ?? one);
		expect(new Set(causes)).toEqual(
			new Set([1, `node ${A} cannot reach node ${C}`, `node ${C} cannot reach node ${A}`]),
		);
		expect(keysOn(A, B, C)).toEqual(KEYS.filter((_, at) => results[at] === 1));
		cluster.heal();
		await cluster.advance("30s");
		expect(await addFrom(cluster, B, KEYS, 0)).toEqual(KEYS.map(() => 1));
		expect(mostAtOnce).toBe(1);
	});
});

it.each([1, 2, 3])(
	"after C has restarted in a partial partition, duplicates on A and C see each other's saves within 5 s (seed %i)",
	async (seed) => {
		await using cluster = await startPartitioned(seed, false);
		cluster.kill(C);
		await cluster.advance("40s");
		await addFrom(cluster, A, KEYS, 0);
		cluster.restart(C);
		await cluster.advance("30s");
		const results = [await addFrom(cluster, C, KEYS, 0), await addFrom(cluster, A, KEYS, 0)];
		const isCalled = (at: number): boolean => results.every((counts) => typeof counts[at] === "number");
		const duplicates = KEYS.filter((key, at) => isCalled(at) && living.get(key)!.isSupersetOf(new Set([A, C])));
		expect(duplicates).not.toEqual([]);
		for (const [writer, reader] of [
			[C, A],
			[A, C],
		] as const) {
			const saved = await addFrom(cluster, writer, duplicates);
			expect(saved).toEqual(duplicates.map(() => expect.any(Number)));
			await cluster.advance("5100ms");
			expect(await addFrom(cluster, reader, duplicates, 0)).toEqual(saved);
		}
	},
);

it.each([1, 2])("a node that stands still while another one leaves keeps its actors (seed %i)", async (seed) => {
	await using cluster = await startCluster(4, seed);
	separate(cluster);
	await cluster.advance("90s");
	const keys = keysOn(C);
	const left = cluster.runtimeOf(D)!.shutdown();
	const isMember = (): boolean =>
		cluster
			.runtimeOf(A)!
			.nodes()
			.some(({ name }) => name === D);
	while (isMember()) await cluster.advance("20ms");
	cluster.pause(C);
	await cluster.advance("3s");
	cluster.resume(C);
	await cluster.advance("60s");
	await left;
	await addFrom(cluster, A, keys);
	expect(mostAtOnce).toBe(1);
});

it.each([1, 2])("a synchronization also asks a node that was suspected while it ran (seed %i)", async (seed) => {
	await using cluster = await startCluster(5, seed, MANY_KEYS);
	await cluster.advance("10s");
	separate(cluster);
	await cluster.advance("7s");
	cluster.pause(B);
	cluster.kill(D);
	await cluster.advance("6s");
	cluster.resume(B);
	await cluster.advance("60s");
	await addFrom(
		cluster,
		"node-5",
		MANY_KEYS.filter((key) => living.get(key)!.has(C)),
	);
	expect(mostAtOnce).toBe(1);
});

it("a node that stands still does not hold up activations after the network is repaired", async () => {
	await using cluster = await startCluster(4, 1);
	separate(cluster);
	await cluster.advance("50s");
	await addFrom(cluster, A, KEYS, 0);
	cluster.heal();
	await cluster.advance("12s");
	cluster.pause(D);
	const keys = KEYS.map((key) => `new ${key}`);
	const calls = keys.map((key) => addFrom(cluster, A, [key]));
	await cluster.advance("2s");
	const started = keys.filter((key) => living.has(key)).length;
	cluster.resume(D);
	await Promise.all(calls);
	// D records a quarter of the keys, and is chosen for a quarter of the others.
	expect(started).toBeGreaterThan(keys.length / 3);
});
