// Tests a node that is told to stop while it has calls, as in every rolling update.
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { afterAll, afterEach, expect, it } from "vitest";
import { createGate } from "../../support/create-gate.js";
import { type NodeProcess, startNode } from "../../support/start-node.js";
import { add, blockUntil } from "../fixtures/functions.js";

const directory = mkdtempSync(join(tmpdir(), "skein-rolling-"));
let nodes: NodeProcess[] = [];
let program: Runtime;

async function start(...flags: string[]): Promise<NodeProcess[]> {
	nodes = [];
	for (const name of ["old", "new"]) nodes.push(await startNode(name, `unix://${join(directory, name)}`, ...flags));
	program = await createRuntime({
		node: { name: "program" },
		pool: { threads: 0 },
		discovery: { static: nodes.map(({ address }) => address) },
	});
	return nodes;
}

afterEach(async () => {
	await program.shutdown();
	await Promise.all(nodes.map((node) => node.kill()));
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it("what has not begun goes to another node at once, and what runs has the grace", async () => {
	const [old] = await start("--grace", "2m");
	const gate = createGate();
	const begun = Array.from({ length: 16 }, (_, n) => join(directory, `begun-${n}`));
	const handles = begun.map((file) => program.spawnFn(blockUntil, file, gate.file));
	const onOld = () => handles.filter(({ node }) => node === "old");
	// Both threads are blocked then, so neither node takes calls from the other.
	await expect.poll(() => begun.filter((file) => existsSync(file))).toHaveLength(2);
	expect(onOld().length).toBeGreaterThan(1);
	const stopped = old!.stop();
	await expect.poll(() => onOld().length).toBe(1);
	gate.open();
	const outcomes = await Promise.all(handles.map((handle) => handle.outcome()));
	expect(outcomes.map(({ status }) => status)).toEqual(handles.map(() => "ok"));
	expect(onOld().length).toBe(1);
	expect(await stopped).toBe(0);
});

it("a program that has not learned of it, as it computes, loses no call that it makes then (W52)", async () => {
	const [old] = await start();
	await Promise.all(Array.from({ length: 8 }, () => program.spawnFn(add, 1, 1)));
	const stopped = old!.stop();
	// The node stays a zombie after its exit, because the event loop of this process does not turn.
	const hasExited = (): boolean => readFileSync(`/proc/${old!.child.pid}/stat`, "utf8").includes(") Z ");
	for (const deadline = Date.now() + 60_000; !hasExited();) if (Date.now() > deadline) expect.fail("it did not exit");
	const handles = Array.from({ length: 20 }, (_, n) => program.spawnFn(add, n, 0));
	const outcomes = await Promise.all(handles.map((handle) => handle.outcome()));
	expect(outcomes).toEqual(handles.map((_, value) => ({ status: "ok", value })));
	expect(await stopped).toBe(0);
});
