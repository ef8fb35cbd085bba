// Tests the cluster in one process that users get from `skein/testing`.
import { randomUUIDv7 } from "node:crypto";
import { currentTask, distributed, place, spawnFn } from "skein";
import { createTestCluster, type TestCluster } from "skein/testing";
import { expect, it } from "vitest";

const words = distributed((text: string): number => text.split(" ").length);
const where = distributed(async (): Promise<string> => currentTask().node);
const log: string[] = [];
const sleepy = distributed(async (id: number): Promise<string> => {
	const begin = Date.now();
	log.push(`${id} begins on ${currentTask().node}`);
	await new Promise((resolve) => setTimeout(resolve, 1_000 + Math.floor(Math.random() * 1_000)));
	log.push(`${id} ends after ${Date.now() - begin}`);
	return currentTask().node;
});
const nested = distributed(async (text: string): Promise<number> => 10 * (await spawnFn(words, text)));
const whereAt = distributed(
	(node: string): PromiseLike<string> => place().onNode(node).withTimeout("5s").spawnFn(where),
);
const forever = distributed((): Promise<void> => new Promise(() => undefined));
const again = distributed({ idempotent: true, retries: 2 }, async (): Promise<string> => {
	await new Promise((resolve) => setTimeout(resolve, 5_000));
	return currentTask().node;
});

const on = (cluster: TestCluster, node: string) =>
	cluster.program.place().withAffinity({
		required: { terms: [{ fields: [{ key: "metadata.name", operator: "In", values: [node] }] }] },
	});

it("runs functions and returns their results", async () => {
	await using cluster = createTestCluster({ nodes: 5, seed: 7 });
	expect(await cluster.program.spawnFn(words, "one two three")).toBe(3);
	expect(await cluster.program.spawnFn(nested, "one two three")).toBe(30);
	expect(await on(cluster, "node-4").spawnFn(where)).toBe("node-4");
	expect(cluster.program.nodes().map(({ name }) => name)).toHaveLength(6);
});

async function story(seed: number): Promise<string[]> {
	log.length = 0;
	await using cluster = createTestCluster({ nodes: 5, seed });
	const handles = Array.from({ length: 40 }, (_, id) => cluster.program.spawnFn(sleepy, id));
	await cluster.advance("1500ms");
	cluster.kill("node-3");
	const ends = await Promise.all(handles.map((handle) => handle.outcome()));
	return [...log, ...ends.map(({ status }) => status)];
}

it("has the same order of events from the same seed, and another one from another", async () => {
	const first = await story(7);
	expect(first).toContain("lost");
	expect(await story(7)).toEqual(first);
	expect(await story(8)).not.toEqual(first);
});

const createId = distributed(() => [randomUUIDv7(), Date.now()] as const);

it("makes a UUID of version 7 from the seed and the simulated time", async () => {
	const draw = async () => {
		await using cluster = createTestCluster({ nodes: 1, seed: 7 });
		return await cluster.program.spawnFn(createId);
	};
	const [id, now] = await draw();
	expect(id).toMatch(/^\w{8}-\w{4}-7\w{3}-[89ab]\w{3}-\w{12}$/);
	expect(Number.parseInt(id.slice(0, 13).replace("-", ""), 16)).toBe(now);
	expect((await draw())[0].slice(13)).toBe(id.slice(13));
});

it("loses what ran on a killed node, and retries it elsewhere if that is allowed", async () => {
	await using cluster = createTestCluster({ nodes: 2 });
	const lost = on(cluster, "node-1").spawnFn(forever);
	const handles = Array.from({ length: 4 }, () => cluster.program.spawnFn(again));
	await cluster.advance("1s");
	cluster.kill("node-1");
	expect(await lost.outcome()).toMatchObject({ status: "lost", mayHaveRun: true });
	expect(await Promise.all(handles)).toEqual(["node-2", "node-2", "node-2", "node-2"]);
	cluster.restart("node-1");
	await cluster.advance("10s");
	expect(await on(cluster, "node-1").spawnFn(where)).toBe("node-1");
});

it("detects a partition after the idle timeout, and heals", async () => {
	await using cluster = createTestCluster({ nodes: 3 });
	const cut = on(cluster, "node-1").spawnFn(forever);
	await cluster.advance("1s");
	cluster.partition(["node-1"]);
	const names = (): string[] => cluster.program.nodes().map(({ name }) => name);
	await cluster.advance("8s");
	expect([cut.isFinished(), names().includes("node-1")]).toEqual([false, true]);
	await cluster.advance("4s");
	expect([cut.isFinished(), names().includes("node-1")]).toEqual([true, false]);
	expect(await cut.outcome()).toMatchObject({ status: "lost" });
	cluster.heal();
	await cluster.advance("10s");
	expect(names()).toContain("node-1");
});

it("nodes find each other again after a partition, even when the only address that they were given is dead", async () => {
	await using cluster = createTestCluster({ nodes: 4 });
	await cluster.advance("3s");
	cluster.kill("node-1");
	cluster.partition(["node-4"]);
	await cluster.advance("60s");
	cluster.heal();
	await cluster.advance("10s");
	for (const [from, to] of ["24", "42", "34", "43"].map((pair) => [`node-${pair[0]}`, `node-${pair[1]}`])) {
		expect(await on(cluster, from!).spawnFn(whereAt, to!)).toBe(to);
	}
});

it("applies the delay of a slow link", async () => {
	await using cluster = createTestCluster({ nodes: 2 });
	await cluster.advance("1s");
	cluster.delay("program", "node-2", "200ms");
	const handle = on(cluster, "node-2").spawnFn(where);
	await cluster.advance("390ms");
	expect(handle.isFinished()).toBe(false);
	await cluster.advance("20ms");
	expect(handle.isFinished()).toBe(true);
});

it("says what is wrong with a name, a number or a second cluster", async () => {
	await using cluster = createTestCluster({ nodes: 2 });
	expect(() => cluster.kill("node-3")).toThrow('unknown node "node-3"; the nodes are node-1, node-2');
	expect(() => createTestCluster()).toThrow("dispose of it first");
	expect(() => createTestCluster({ nodes: 0 })).toThrow("nodes must be a whole number of 1 or more, not 0");
});

it("runs no call twice when packets arrive twice, which ends links (W1)", async () => {
	log.length = 0;
	await using cluster = createTestCluster({ nodes: 3, seed: 5, repeats: 2 });
	const ends: Promise<{ readonly status: string }>[] = [];
	for (let id = 0; id < 200; id += 1) {
		ends.push(cluster.program.spawnFn(sleepy, id).outcome());
		await cluster.advance("20ms");
	}
	const statuses = (await Promise.all(ends)).map(({ status }) => status);
	// The outcome of a call is lost with its link.
	expect(new Set(statuses)).toEqual(new Set(["ok", "lost"]));
	const begun = log.filter((line) => line.includes("begins")).map((line) => line.split(" ")[0]);
	expect(new Set(begun).size).toBe(begun.length);
});
