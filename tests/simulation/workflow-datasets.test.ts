// Tests datasets in steps during a deploy. The time is simulated, and the file is real.
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { currentTask, distributed } from "skein";
import { readLines } from "skein/data";
import { currentStep, durable, step } from "skein/durable";
import { explore } from "skein/testing";
import { expect, it, onTestFinished } from "vitest";

let rows: string[];
let isStopping: Promise<unknown>;

/** The first call of each ends when its node begins to stop. */
const finishes = distributed(async (line: string) => (rows.push(line) === 1 ? isStopping.then(() => line) : line));
const returnsEarly = distributed(async (line: string) =>
	rows.push(line) === 1 ? once(currentTask().signal, "abort").then(() => "part") : line,
);

const workflow = distributed({ idempotent: true }, async (file: string, isEarly: boolean) => {
	const watch = async (): Promise<void> => {
		if (rows.length === 0) isStopping = once(currentStep().signal, "abort");
		await isStopping;
	};
	const read = () =>
		readLines(file)
			.map(isEarly ? returnsEarly : finishes)
			.toArray();
	return (await Promise.all([step("watch", watch), step("read", read)]))[1];
});

it.each([
	["finishes is not repeated", false, 1],
	["returns early runs again", true, 2],
])("W5 in a deploy, a dataset whose function %s", (_, isEarly, times) => {
	const directory = mkdtempSync(join(tmpdir(), "skein-step-data-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));
	const file = join(directory, "rows.txt");
	writeFileSync(file, "all\n");
	return explore(
		async ({ cluster }) => {
			rows = [];
			const run = await durable({ retries: 0 }).spawnFn(workflow, file, isEarly);
			while (rows.length === 0) await pause(50);
			await cluster.deploy();
			expect([await run.result(), rows.length]).toEqual([["all"], times]);
		},
		{ faults: false, runs: 1, nodes: 1 },
	);
});
