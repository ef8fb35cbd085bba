// Tests the search for a keyed actor whose directory entry is on a node that the caller cannot reach, in simulated time.
import { learnFunction } from "@skein/registry";
import { callAt } from "@skein/runtime/seam";
import { expect, it } from "vitest";
import { actor, actorOf, actorState, currentTask, distributed, stopActor } from "../src/index.js";
import { createTestCluster, type TestCluster } from "../src/testing.js";
import { useFakeStore } from "./fake-store.js";
import { sleep } from "./virtual-sleep.js";

const KEYS = Array.from({ length: 40 }, (_, at) => `key ${at}`);
const STOP_MS = 20_000;

class Balance {
	readonly amount = actorState(0);
	#isSlow = false;
	node(): string {
		return currentTask().node;
	}
	set(amount: number): Promise<void> {
		return this.amount.update(() => amount);
	}
	read(): number {
		return this.amount.value;
	}
	slowDown(): void {
		this.#isSlow = true;
	}
	async [Symbol.asyncDispose](): Promise<void> {
		if (this.#isSlow) await sleep(STOP_MS);
	}
}
actor(Balance, { id: "search/Balance", module: import.meta.url, idleTimeout: "1h" });

/** Returns the amount of each actor, or the code of its error. */
const readAll = distributed(
	{ id: "search/readAll", module: import.meta.url },
	(keys: readonly string[]): Promise<(number | string)[]> =>
		Promise.all(
			keys.map(async (key) =>
				actorOf(Balance, key)
					.read()
					.then(undefined, ({ code }) => code),
			),
		),
);

const forEach = <T>(cluster: TestCluster, call: (key: string) => PromiseLike<T>, keys = KEYS): Promise<T[]> =>
	cluster.program.run(() => Promise.all(keys.map(call)));
const readFromFirst = async (cluster: TestCluster, keys: readonly string[]) =>
	cluster.program.place().onNode("node-1").spawnFn(readAll, keys);

/** Separates node-1 from node-3. Returns the keys of the actors on node-2, which sees no change of the members. */
async function separate(cluster: TestCluster): Promise<string[]> {
	await cluster.advance("5s");
	const hosts = await forEach(cluster, (key) => actorOf(Balance, key).node());
	cluster.cut("node-1", "node-3");
	cluster.cut("node-3", "node-1");
	await cluster.advance("30s");
	return KEYS.filter((_, at) => hosts[at] === "node-2");
}

it("an actor that a search has found does not respond from an outdated state", async () => {
	const store = useFakeStore();
	await using cluster = createTestCluster({ nodes: 3, seed: 1 });
	const keys = await separate(cluster);
	await forEach(cluster, (key) => actorOf(Balance, key).set(1), keys);
	// The store changes as if a duplicate of each actor had saved.
	for (const [name, state] of store.states) store.states.set(name, { ...state, revision: state.revision + 1 });
	// The keys that node-3 records need a search. Their actors end, and node-1 cannot have them activated again.
	expect(new Set(await readFromFirst(cluster, keys))).toEqual(new Set([1, "SKEIN_UNSCHEDULABLE"]));
});

it("a node reports a stopping actor to a search, unless the caller has already missed it there", async () => {
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.advance("5s");
	const findHosted = learnFunction({ id: "skein/actors/find-hosted" }).fn as (id: string, isMissed: boolean) => unknown;
	await cluster.program.run(async () => {
		const search = (isMissed: boolean) =>
			callAt({ node: "node-1" }).spawnFn(findHosted, "search/Balance\nann", isMissed);
		const balance = actorOf(Balance, "ann");
		await balance.slowDown();
		const stopped = stopActor(balance);
		await cluster.advance("1s");
		expect(await search(false)).toBeTypeOf("number");
		expect(await search(true)).toBeUndefined();
		await stopped;
	});
});
