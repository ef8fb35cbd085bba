/**
 * Nodes that watch each other. Three nodes look at each node, and what most of them say counts. When one node takes too
 * much memory, they agree on an alert, which is published in a topic. A subscriber ends that node,
 * and `skein run` starts it again.
 *
 * `npx skein run examples/monitoring/monitoring.ts --nodes 3`
 */
import { setTimeout } from "node:timers/promises";
import { distributed, place, topic } from "skein";
import { defineJob, diffuse } from "skein/mesh";

type State = "fine" | "too much memory" | "no answer";
type Report = readonly [node: string, state: State];

/** `skein run --nodes 3` starts nodes with these names. */
const NODES = ["node-1", "node-2", "node-3"];
const MEGABYTE = 1_000_000;
/** In megabytes. */
const MAX_MEMORY_MB = 500;

const held: Buffer[] = [];
export const takeMemory = distributed((megabytes: number): void => {
	held.push(Buffer.alloc(megabytes * MEGABYTE, 1));
});
export const usedMemory = distributed((): number => process.memoryUsage.rss() / MEGABYTE);
export const endNode = distributed((): void => void process.kill(process.pid, "SIGKILL"));

/** Each node that votes asks the watched one by itself. */
export const look = distributed(async (node: string): Promise<Report[]> => {
	try {
		const used = await place().onNode(node).withTimeout("30s").spawnFn(usedMemory);
		return [[node, used > MAX_MEMORY_MB ? "too much memory" : "fine"]];
	} catch {
		return [[node, "no answer"]];
	}
});
export const join = distributed((one: Report[], other: Report[]): Report[] => [...one, ...other]);
const watch = defineJob({ split: (nodes: readonly string[]) => nodes, work: look, merge: join });

/** Any program of the cluster can subscribe to this, with the same line. */
const alerts = topic<Report>("alerts");
const last = new Map<string, State>(NODES.map((node) => [node, "fine"]));

/** Lets the nodes vote, and publishes what has changed. Returns how many nodes are not fine. */
async function check(): Promise<number> {
	const reports = await diffuse(watch, NODES, { replicas: 3 });
	for (const [node, state] of reports) {
		if (last.get(node) !== state) await alerts.publish([node, state]);
		last.set(node, state);
	}
	return reports.filter(([, state]) => state !== "fine").length;
}

/** The subscriber. It ends a node that takes too much memory, and returns when that node is fine again. */
async function repair(): Promise<void> {
	for await (const [node, state] of alerts.subscribe()) {
		console.log(`${node}: ${state}`);
		if (state === "fine") return;
		if (state !== "too much memory") continue;
		const ended = place().onNode(node).spawnFn(endNode);
		await ended.catch(() => console.log(`${node} is ended`));
	}
}

console.log(`${await check()} alerts`);
const repaired = repair();
await place().onNode("node-2").spawnFn(takeMemory, MAX_MEMORY_MB);
while ((await check()) > 0) await setTimeout(100);
await repaired;
