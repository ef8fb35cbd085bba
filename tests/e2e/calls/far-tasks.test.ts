// Failures that tokio does not have, because its tasks are in one process. More of them are in
// wrong-clocks.test.ts and in the tests whose names begin with "sync".
import { currentTask, distributed, place } from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { expect, it } from "vitest";

const log: string[] = [];
const untilAborted = (): Promise<void> =>
	new Promise((_, reject) => {
		const { signal, node } = currentTask();
		signal.addEventListener("abort", () => {
			log.push(`aborted on ${node}`);
			reject(signal.reason);
		});
	});
const runsOn = distributed(untilAborted);
const slow = distributed({ idempotent: true, retries: 1 }, async (): Promise<string> => {
	const { node, attempt } = currentTask();
	await new Promise((resolve) => setTimeout(resolve, 20_000));
	log.push(`attempt ${attempt} ends on ${node}`);
	return node;
});
/** It makes two calls, of which nobody keeps the handles, and lets one of them go. */
const leaveTwo = distributed(async (): Promise<void> => {
	place().onNode("node-2").spawnFn(runsOn);
	place().onNode("node-3").spawnFn(runsOn).detach();
	await place().onNode("node-2").spawnFn(runsOn);
});

const on = (cluster: TestCluster, node: string) => cluster.program.place().onNode(node);

it("a task whose node died is lost after the time of detection, and never hangs", async () => {
	await using cluster = createTestCluster({ nodes: 2 });
	const handle = on(cluster, "node-1").spawnFn(runsOn);
	await cluster.advance("1s");
	cluster.partition(["node-1"]);
	await cluster.advance("12s");
	expect(await handle.outcome()).toMatchObject({ status: "lost", mayHaveRun: true });
});

it("an abort that does not arrive ends as cancelled or lost, once, and never with a value", async () => {
	await using cluster = createTestCluster({ nodes: 2 });
	const handle = on(cluster, "node-1").withRetries(0).spawnFn(slow);
	await cluster.advance("1s");
	cluster.partition(["node-1"]);
	handle.abort();
	await cluster.advance("12s");
	const outcome = await handle.outcome();
	expect(["cancelled", "lost"]).toContain(outcome.status);
	cluster.heal();
	await cluster.advance("30s");
	expect(await handle.outcome()).toEqual(outcome);
});

it("the death of a caller ends its tasks, but not those that it let go", async () => {
	await using cluster = createTestCluster({ nodes: 3 });
	// The nodes have to know each other.
	await cluster.advance("5s");
	log.length = 0;
	const handle = on(cluster, "node-1").spawnFn(leaveTwo);
	await cluster.advance("2s");
	expect(log).toEqual([]);
	cluster.kill("node-1");
	await cluster.advance("15s");
	expect(log).toContain("aborted on node-2");
	expect(log).not.toContain("aborted on node-3");
	expect(await handle.outcome()).toMatchObject({ status: "lost" });
});

it("a result of an attempt that was given up does not count", async () => {
	await using cluster = createTestCluster({ nodes: 2 });
	log.length = 0;
	const handle = cluster.program.spawnFn(slow);
	await cluster.advance("5s");
	const first = handle.node!;
	cluster.partition([first]);
	await cluster.advance("14s");
	cluster.heal();
	await cluster.advance("30s");
	expect(await handle).not.toBe(first);
	expect(log.filter((line) => line.startsWith("attempt 1"))).toHaveLength(1);
});
