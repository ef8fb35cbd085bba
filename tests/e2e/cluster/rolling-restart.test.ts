// Tests a node that is told to stop while it has calls, as in every rolling update.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { afterAll, afterEach, expect, it } from "vitest";
import { type NodeProcess, startNode } from "../../support/start-node.js";
import { add, hold } from "../fixtures/functions.js";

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
	const [old] = await start("--grace", "2s");
	// Each node has twice as much work as fits into its grace period.
	const handles = Array.from({ length: 16 }, () => program.spawnFn(hold, 500));
	await Promise.race(handles);
	const stopped = old!.stop();
	const outcomes = await Promise.all(handles.map((handle) => handle.outcome()));
	expect(outcomes).toEqual(handles.map(() => ({ status: "ok", value: 500 })));
	expect(await stopped).toBe(0);
});

it("a program that has not learned of it, as it computes, loses no call that it makes then (W52)", async () => {
	const [old] = await start();
	await Promise.all(Array.from({ length: 8 }, () => program.spawnFn(add, 1, 1)));
	const stopped = old!.stop();
	const until = performance.now() + 500;
	while (performance.now() < until);
	const handles = Array.from({ length: 20 }, (_, n) => program.spawnFn(add, n, 0));
	const outcomes = await Promise.all(handles.map((handle) => handle.outcome()));
	expect(outcomes).toEqual(handles.map((_, value) => ({ status: "ok", value })));
	expect(await stopped).toBe(0);
});
