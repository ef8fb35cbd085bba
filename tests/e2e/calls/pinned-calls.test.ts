// Tests calls for one node, and calls for one key of a node, whose data is in one thread.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "skein";
import { callAt } from "skein/extend";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { fixture, type NodeProcess, startNode } from "../../support/start-node.js";
import { append, appendFromTask, die, follow, read, threadOf } from "../fixtures/pinned.js";

const here = <T>(runtime: Runtime, body: () => T): T => runtime.run(body);
const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

describe("a key of a node", () => {
	const directory = mkdtempSync(join(tmpdir(), "skein-test-"));
	let nodes: NodeProcess[];
	let program: Runtime;
	beforeAll(async () => {
		const address = (name: string) => `unix://${join(directory, name)}.sock`;
		const flags = ["--entry", fixture("pinned.ts"), "--threads", "2"];
		nodes = await Promise.all(["a", "b"].map((name) => startNode(name, address(name), ...flags)));
		const discovery = { static: nodes.map((node) => node.address) };
		program = await createRuntime({ node: { name: "program" }, pool: { threads: 0 }, discovery });
	});
	afterAll(async () => {
		await program.shutdown();
		await Promise.all(nodes.map((node) => node.stop()));
		rmSync(directory, { recursive: true });
	});

	it("has its calls on one thread, in order, whatever their size", async () => {
		const at = here(program, () => callAt({ node: "b", key: 7 }));
		const ballast = (i: number): Uint8Array => new Uint8Array(i % 97 === 0 ? 200_000 : i % 50);
		const calls = upTo(1_000).map((i) => at.spawnFn(append, 7, i, ballast(i)));
		expect(await Promise.all(calls)).toEqual(upTo(1_000).map((i) => i + 1));
		const { node, list } = await at.spawnFn(read, 7);
		expect(node).toBe("b");
		expect(list).toEqual(upTo(1_000));
		const streamed: number[] = [];
		for await (const value of at.spawnStream(follow, 7)) streamed.push(value);
		expect(streamed).toEqual(list);
	});

	it("has one of the threads that run all other calls, too", async () => {
		const onNode = upTo(8).map(() => program.place().onNode("a").spawnFn(threadOf));
		const forKeys = upTo(8).map((key) => here(program, () => callAt({ node: "a", key })).spawnFn(threadOf));
		expect(new Set(await Promise.all([...onNode, ...forKeys])).size).toBe(2);
	});

	it("is called by tasks, too", async () => {
		const there = program.place().onNode("a").spawnFn(appendFromTask, "a", 8, [5, 6, 7]);
		expect(await there).toEqual([1, 2, 3]);
		expect(await here(program, () => callAt({ node: "a", key: 8 })).spawnFn(read, 8)).toMatchObject({
			list: [5, 6, 7],
		});
	});

	it("loses all its calls with its thread, none is retried, and the next thread starts empty", async () => {
		const [at, beside] = here(program, () => [callAt({ node: "b", key: 2 }), callAt({ node: "b", key: 3 })]);
		const before = await at.spawnFn(read, 2);
		await beside.spawnFn(append, 3, 1);
		await at.spawnFn(append, 2, 1);
		const calls = [at.spawnFn(die), ...upTo(50).map((i) => at.spawnFn(append, 2, i))];
		for (const call of calls) await expect(call).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
		const after = await at.spawnFn(read, 2);
		expect(after.list).toEqual([]);
		expect(after.threadId).not.toBe(before.threadId);
		expect((await beside.spawnFn(read, 3)).list).toEqual([1]);
	});

	it("fails at once where there is no such node", async () => {
		const nowhere = here(program, () => callAt({ node: "z", key: 1 }));
		await expect(nowhere.spawnFn(read, 1)).rejects.toThrow(
			/there is no node z, or it is gone; available nodes: [ab], [ab]$/,
		);
	});
});

it("a key of the program's own node is one of its threads", async () => {
	const name = "own";
	await using runtime = await createRuntime({ node: { name }, pool: { threads: 2 } });
	const at = here(runtime, () => callAt({ node: name, key: 1 }));
	await Promise.all(upTo(100).map((i) => at.spawnFn(append, 1, i)));
	expect(await at.spawnFn(read, 1)).toMatchObject({ list: upTo(100) });
});
