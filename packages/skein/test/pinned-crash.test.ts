// Tests calls and maps whose only node crashes, in simulated time.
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

function pinnedCalls(retries: number): Promise<unknown[]> {
	const pinned = place().onNode("node-1").waitForNodes().withRetries(retries);
	return Promise.all([1, 2].map((item) => pinned.spawnFn(attemptOf, item).catch(() => "lost")));
}

registerFunction(pinnedCalls, { id: "pinned-crash/pinnedCalls", module: import.meta.url });
registerFunction(attemptOf, { id: "pinned-crash/attemptOf", module: import.meta.url, options: { idempotent: true } });
registerFunction(pinnedMap, { id: "pinned-crash/pinnedMap", module: import.meta.url });

// The seed decides which link breaks first.
const CASES = [1, 2, 3, 4].flatMap((seed) =>
	["map", "call"].flatMap((kind) => [
		{ kind, where: "a main thread", retries: 1, seed },
		{ kind, where: "a main thread", retries: 2, seed },
		{ kind, where: "a task", retries: 1, seed },
	]),
);

it.each(CASES)("one crash costs pinned work one attempt: %j", async ({ kind, where, retries, seed }) => {
	const spawn = kind === "map" ? pinnedMap : pinnedCalls;
	await using cluster = createTestCluster({ nodes: 2, seed });
	await cluster.advance("1s");
	// Now each node is the seed of the other, so they have two links.
	cluster.restart("node-1");
	await cluster.advance("10s");
	const ends = cluster
		.runtimeOf("node-2")!
		.run(() => (where === "a task" ? place().onNode("node-2").spawnFn(spawn, retries) : spawn(retries)));
	await cluster.advance(500);
	cluster.kill("node-1");
	await cluster.advance(100);
	cluster.restart("node-1");
	await cluster.advance("10s");
	expect(await ends).toEqual([1, 1]);
});
