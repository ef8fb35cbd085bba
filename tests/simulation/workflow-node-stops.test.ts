// Tests what a stopping node does with claimed runs that have not begun.
import { currentTask, distributed } from "skein";
import { durable } from "skein/durable";
import { explore } from "skein/testing";
import { expect, it } from "vitest";
import { numbers, pause } from "./promises/notes.js";

const NODES = ["node-1", "node-2", "node-3"];
const begun: number[] = [];

async function work(job: number): Promise<number> {
	begun.push(job);
	await pause(1_000);
	return currentTask().attempt;
}

/** It takes all cores of a simulated node. */
const withCores = distributed({ idempotent: true, cpu: 4 }, (job: number) => work(job));
const plain = distributed({ idempotent: true }, (job: number) => work(job));

it.for(["60s", 0] as const)("runs that wait for resources keep their place and attempt (grace: %s)", (grace) =>
	explore(
		async ({ cluster }) => {
			begun.length = 0;
			const runs = await durable.many(numbers(8).map((job) => [withCores, job] as const));
			await pause(500);
			const waiting = numbers(8).filter((job) => !begun.includes(job));
			const start = performance.now();
			await cluster.runtimeOf("node-1")!.shutdown({ grace });
			expect(performance.now() - start).toBeLessThan(2_000);
			cluster.restart("node-1");
			const attempts = await Promise.all(runs.map((run) => run.result()));
			expect(waiting.map((job) => attempts[job - 1])).toEqual([0, 0, 0, 0, 0, 0, 0]);
			expect(begun.filter((job) => waiting.includes(job))).toEqual(waiting);
		},
		{ nodes: 1, runs: 1, faults: false },
	),
);

it("nodes that stop together do not wait for runs that none of them takes", () =>
	explore(
		async ({ cluster }) => {
			for (const node of NODES) cluster.delay(node, NODES[(NODES.indexOf(node) + 1) % NODES.length]!, "50ms");
			begun.length = 0;
			const runs = await durable.many(numbers(30).map((job) => [plain, job] as const));
			await pause(1_100 * Math.random());
			const start = performance.now();
			await Promise.all(NODES.map((node) => cluster.runtimeOf(node)!.shutdown({ grace: "60s" })));
			expect(performance.now() - start).toBeLessThan(10_000);
			for (const node of NODES) cluster.restart(node);
			expect(await Promise.all(runs.map((run) => run.result()))).toEqual(runs.map(() => 0));
			expect(begun.toSorted((one, other) => one - other)).toEqual(numbers(30));
		},
		{ runs: 30, faults: false },
	));
