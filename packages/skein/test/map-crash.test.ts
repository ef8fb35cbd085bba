// Tests maps whose only node crashes, in simulated time.
import { registerFunction } from "@skein/registry";
import { expect, it } from "vitest";
import { currentTask, place } from "../src/index.js";
import { sleep } from "../src/sync.js";
import { createTestCluster } from "../src/testing.js";

async function attemptOf(_item: number): Promise<number> {
	await sleep("1s");
	return currentTask().attempt;
}

async function pinnedMap(retries: number): Promise<unknown[]> {
	const ends: unknown[] = [];
	const map = place().onNode("node-1").waitForNodes().withRetries(retries).spawnMap(attemptOf, [1, 2]);
	for await (const end of map.outcomes()) ends.push(end.status === "ok" ? end.value : end.status);
	return ends;
}

registerFunction(attemptOf, { id: "map-crash/attemptOf", module: import.meta.url, options: { idempotent: true } });
registerFunction(pinnedMap, { id: "map-crash/pinnedMap", module: import.meta.url });

it.each([
	["a main thread", 1],
	["a main thread", 2],
	["a task", 1],
])("one crash costs an item one attempt, in a pinned map of %s with %i retries", async (where, retries) => {
	// With this seed, the link that carries the calls is the first to break.
	await using cluster = createTestCluster({ nodes: 2, seed: 3 });
	await cluster.advance("1s");
	// Now each node is the seed of the other, so they have two links.
	cluster.restart("node-1");
	await cluster.advance("10s");
	const ends = cluster
		.runtimeOf("node-2")!
		.run(() => (where === "a task" ? place().onNode("node-2").spawnFn(pinnedMap, retries) : pinnedMap(retries)));
	await cluster.advance(500);
	cluster.kill("node-1");
	await cluster.advance(100);
	cluster.restart("node-1");
	await cluster.advance("10s");
	expect(await ends).toEqual([1, 1]);
});
