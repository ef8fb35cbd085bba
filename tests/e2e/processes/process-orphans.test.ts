// Tests that a program and everything that it has started end together, whichever process ends first.
import { existsSync } from "node:fs";
import { createRuntime, type Runtime } from "skein";
import type { ProcessOptions, ProcessRun } from "skein/process";
import "skein/process";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { fixture, type NodeProcess, REGISTER, startNode } from "../../support/start-node.js";

/**
 * Three processes: a shell, a child in its group, and a child that has left the group. They print their ids in one
 * line.
 */
const FAMILY = "sleep 601 & one=$!; setsid sleep 602 & echo $$ $one $!; wait";

let node: NodeProcess;
let runtime: Runtime;
beforeAll(async () => {
	process.env.SKEIN_PROCESSES_ALLOW = "sh";
	node = await startNode("b", "tcp://127.0.0.1:0");
	delete process.env.SKEIN_PROCESSES_ALLOW;
	runtime = await createRuntime({ node: { name: "a" }, pool: { threads: 0 }, discovery: { static: [node.address] } });
});
afterAll(async () => {
	await runtime.shutdown();
	await node.kill();
});

const idsIn = (line: unknown): number[] => String(line).trim().split(" ").map(Number);

async function startFamily(options?: ProcessOptions): Promise<{ run: ProcessRun; ids: number[] }> {
	const run = runtime.place().onNode("b").spawnProcess("sh", ["-c", FAMILY], options);
	const ids = idsIn((await run.stdout[Symbol.asyncIterator]().next()).value);
	expect(ids.map(isThere)).toEqual([true, true, true]);
	return { run, ids };
}

/** A zombie counts, too. */
const isThere = (id: number): boolean => existsSync(`/proc/${id}`);

const expectEnded = (ids: readonly number[]) => expect.poll(() => ids.filter(isThere)).toEqual([]);

it("when the program is killed", async () => {
	const { run, ids } = await startFamily();
	run.kill("SIGKILL");
	await expectEnded(ids);
	expect(await run).toMatchObject({ signal: "SIGKILL" });
});

it("when its time is up", async () => {
	const { run, ids } = await startFamily({ timeout: "3s" });
	expect(await run).toMatchObject({ status: "timeout" });
	await expectEnded(ids);
});

it("when its caller is killed", async () => {
	let ids: number[] = [];
	const program = ["--import", REGISTER, fixture("program-owner.ts"), node.address, FAMILY];
	await runCommand(process.execPath, program, {
		onOutput(line, child) {
			ids = idsIn(line);
			child.kill("SIGKILL");
		},
	});
	expect(ids).toHaveLength(3);
	await expectEnded(ids);
});

it("when its node is killed, at the latest: a detached one outlives its caller", async () => {
	const program = ["--import", REGISTER, fixture("program-owner.ts"), node.address, FAMILY, "leave"];
	const { stdout, stderr } = await runCommand(process.execPath, program);
	const detached = idsIn(stdout);
	expect([stderr, detached.length]).toEqual(["", 3]);
	const { run, ids } = await startFamily({ timeout: "1h" });
	expect(detached.map(isThere)).toEqual([true, true, true]);
	await node.kill();
	await expectEnded([...ids, ...detached]);
	await expect(run).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
});
