// Tests permits of the whole cluster when the partition begins, as docs/TOKIO.md describes it.
import { currentTask, distributed } from "skein";
import { Mutex } from "skein/sync";
import { createTestCluster, type TestCluster, type TestClusterOptions } from "skein/testing";
import { expect, it } from "vitest";
import { advanceUntil } from "../../support/simulated-time.js";

interface Event {
	readonly node: string;
	readonly what: "holds" | "lost" | "refused";
	readonly at: number;
}
/** What happened to each lock on all nodes, which are in this process. */
const events = new Map<string, Event[]>();

/** Holds the lock until it is lost. */
const hold = distributed(async (name: string): Promise<void> => {
	const { node } = currentTask();
	const say = (what: Event["what"]): void => {
		events.set(name, [...(events.get(name) ?? []), { node, what, at: Date.now() }]);
	};
	try {
		const { lost } = await new Mutex(undefined, { name }).lock();
		say("holds");
		await new Promise((over) => lost!.addEventListener("abort", over, { once: true }));
		say("lost");
	} catch {
		say("refused");
	}
});

/** Which node counts depends on the name, so some of these are counted on each side. */
const NAMES = Array.from({ length: 12 }, (_, at) => `lock ${at}`);
const countOf = (what: Event["what"]): number => [...events.values()].flat().filter((one) => one.what === what).length;

/**
 * On node-1, tasks hold all locks. On node-4, others want them. Then node-1 and node-2 are cut off, perhaps as soon as the
 * locks are held.
 */
async function cut(
	{ atOnce = false, ...options }: TestClusterOptions & { readonly atOnce?: boolean },
	body: (cluster: TestCluster) => Promise<void>,
): Promise<void> {
	events.clear();
	await using cluster = createTestCluster({ nodes: 5, ...options });
	const holdAll = (node: string): void => {
		for (const name of NAMES) cluster.program.place().onNode(node).spawnFn(hold, name).detach();
	};
	await cluster.advance("2s");
	holdAll("node-1");
	while (countOf("holds") < NAMES.length) await cluster.advance("1ms");
	if (!atOnce) {
		holdAll("node-4");
		await cluster.advance("1s");
	}
	cluster.partition(["node-1", "node-2"]);
	if (atOnce) holdAll("node-4");
	await body(cluster);
}

it.each([
	[1, false],
	[2, false],
	[3, true],
])(
	"the surviving side gets a lock after its holder across the partition has lost it (seed %i, at once: %s)",
	(seed, atOnce) =>
		cut({ seed, atOnce, split: { strategy: "keep-majority" } }, async (cluster) => {
			await advanceUntil(cluster, () => countOf("holds") === 2 * NAMES.length);
			for (const [name, all] of events) {
				expect([name, ...all.map(({ node, what }) => `${node} ${what}`)]).toEqual([
					name,
					"node-1 holds",
					"node-1 lost",
					"node-4 holds",
				]);
			}
		}),
);

it.each([1, 2, 3])(
	"if both sides continue, a lock is still granted only after its holder has lost it (seed %i)",
	async (seed) => {
		const lostInTime: string[][] = [];
		for (const atOnce of [false, true]) {
			await cut({ seed, atOnce, split: { strategy: "keep-all" } }, async (cluster) => {
				await advanceUntil(cluster, () => countOf("holds") === 2 * NAMES.length);
				const names = new Map<string, string[]>();
				for (const [name, all] of events) {
					const order = all.map(({ node, what }) => `${node} ${what}`).join(", ");
					names.set(order, [...(names.get(order) ?? []), name]);
				}
				// Each part counts the locks that were counted there, and starts from zero with the others.
				const [lost, restarted] = ["node-1 holds, node-1 lost, node-4 holds", "node-1 holds, node-4 holds"];
				expect([...names.keys()].toSorted()).toEqual([lost, restarted]);
				lostInTime.push(names.get(lost)!.toSorted());
			});
		}
		// The same nodes count them, whenever the cut comes.
		expect(lostInTime[1]).toEqual(lostInTime[0]);
	},
);
