// Tests that the programs which a task has started with `node:child_process` end with a task that is stopped.
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { isRunning } from "../../support/run-command.js";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import {
	blockBesidePrograms,
	leavePrograms,
	wait,
	waitForPrograms,
	waitInSystem,
} from "../fixtures/started-programs.js";

const folder = mkdtempSync(join(tmpdir(), "skein-programs-"));
afterAll(() => rmSync(folder, { recursive: true }));

async function until(isSo: () => boolean): Promise<void> {
	while (!isSo()) await new Promise((turn) => setImmediate(turn));
}

/** What tests leave running on purpose. */
const left: number[] = [];
afterEach(() => {
	for (const id of left.splice(0)) process.kill(id, "SIGKILL");
});

describe.each(["threads", "a node"] as const)("on %s", (place) => {
	let node: NodeProcess | undefined;
	let program: Runtime;
	beforeAll(async () => {
		if (place === "a node") {
			const entry = fixture("started-programs.ts");
			node = await startNode("far", `unix://${join(folder, "far")}`, "--entry", entry, "--threads", "1");
		}
		const seeds = node === undefined ? [] : [node.address];
		program = await createRuntime({ pool: { threads: node === undefined ? 1 : 0 }, discovery: { static: seeds } });
	});
	afterAll(async () => {
		await program.shutdown();
		await node?.stop();
	});

	/** The programs that a task has reported, of which the last one is detached. */
	async function startedBy(call: { readonly progress: AsyncIterator<unknown> }): Promise<number[]> {
		const [programs, detached] = (await call.progress.next()).value as [number[], number];
		left.push(detached);
		expect([...programs, detached].map(isRunning)).toEqual(Array(8).fill(true));
		return programs;
	}

	it.each([
		["was killed", (call: { kill(): void }) => call.kill()],
		["was aborted", (call: { abort(): void }) => call.abort()],
	])("they end when the task %s, except for a detached one", async (_, stop) => {
		const call = program.spawnFn(waitForPrograms);
		const programs = await startedBy(call);
		stop(call);
		await until(() => !programs.some(isRunning));
		expect(isRunning(left[0]!)).toBe(true);
	});

	it("they end with a task that blocks its thread", async () => {
		const call = program.spawnFn(blockBesidePrograms);
		const programs = await startedBy(call);
		call.abort();
		await until(() => !programs.some(isRunning));
	});

	it("a program ends even if the thread waits for it in a system call", async () => {
		const file = join(folder, place);
		const call = program.spawnFn(waitInSystem, file.replace(" ", "-"));
		await until(() => existsSync(file.replace(" ", "-")));
		const programs = readFileSync(file.replace(" ", "-"), "latin1").trim().split(" ").map(Number);
		expect(programs.map(isRunning)).toEqual([true, true]);
		call.abort();
		await until(() => !programs.some(isRunning));
	});

	it("those of a task that has returned continue, even when its thread is ended", async () => {
		const programs = await program.spawnFn(leavePrograms);
		left.push(...programs);
		const other = program.spawnFn(wait);
		await program.spawnFn(leavePrograms).then((ids) => left.push(...ids));
		other.kill();
		await other.outcome();
		expect(programs.map(isRunning)).toEqual(Array(7).fill(true));
	});
});
