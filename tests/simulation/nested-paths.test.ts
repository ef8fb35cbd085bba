// Explores recursions of nested calls. The seed of a run decides which of them go through the node.
import { currentTask, distributed, place, spawnFn } from "skein";
import { explore } from "skein/testing";
import { beforeEach, expect, it } from "vitest";
import { endOf, expectEnd, FOR_EVER, pause, stays, until, untilStopped, work } from "./promises/notes.js";

const NODES = 127;
const started: number[] = [];
const paths = new Set<string>();
beforeEach(() => paths.clear());

/** Visits a binary tree whose nodes are numbered as in a heap, and counts them. */
const visit = distributed(async (id: number, hangs: boolean): Promise<number> => {
	started.push(id);
	paths.add(Reflect.get(currentTask(), "direct") === undefined ? "node" : "direct");
	if (2 * id > NODES) return hangs ? work(id, FOR_EVER) : 1;
	const [left, right] = await Promise.all([spawnFn(visit, 2 * id, hangs), spawnFn(visit, 2 * id + 1, hangs)]);
	return 1 + left + right;
});

const ONE_NODE = { runs: 4, nodes: 1, faults: false };

it("each call runs once, after its earlier sibling", async () => {
	await explore(async () => {
		started.length = 0;
		expect(await spawnFn(visit, 1, false)).toBe(NODES);
		expect(started).toHaveLength(NODES);
		expect(started.filter((id, at) => id % 2 === 0 && started.indexOf(id + 1) < at)).toEqual([]);
	}, ONE_NODE);
	expect(paths).toEqual(new Set(["node", "direct"]));
});

it.each(["SKEIN_TASK_CANCELLED", "SKEIN_TASK_DEADLINE"])("%s of the root stops every task", async (code) => {
	await explore(async (world) => {
		stays.length = 0;
		const root = place().withTimeout("20s").spawnFn(visit, 1, true);
		await until("all leaves run", () => stays.length > NODES / 2);
		if (code === "SKEIN_TASK_CANCELLED") root.abort();
		expect(await endOf(root)).toBe(code);
		await pause(1_000);
		expect(stays.filter(({ isAborted }) => isAborted !== true)).toEqual([]);
		await untilStopped(world);
	}, ONE_NODE);
	expect(paths).toEqual(new Set(["node", "direct"]));
});

it("no call runs twice, whatever happens to the nodes", async () => {
	await explore(
		async (world) => {
			started.length = 0;
			expectEnd(world, await endOf(spawnFn(visit, 1, false)), NODES);
			expect(new Set(started).size).toBe(started.length);
		},
		{ runs: 4, nodes: 2 },
	);
});
