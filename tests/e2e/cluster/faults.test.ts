import { existsSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, JoinError, type Runtime } from "skein";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createGate } from "../../support/create-gate.js";
import { type NodeProcess, startNode } from "../../support/start-node.js";
import { neverRuns } from "../fixtures/ends-threads.js";
import {
	add,
	blockUntil,
	eatMemory,
	exitThread,
	sleep,
	spin,
	stoppableUntil,
	untilAborted,
	whereAmI,
} from "../fixtures/functions.js";

let nodes: NodeProcess[] = [];
let program: Runtime | undefined;

beforeEach(async () => {
	const directory = mkdtempSync(join(tmpdir(), "skein-faults-"));
	nodes = [
		await startNode("a", `unix://${join(directory, "a")}`),
		await startNode("b", `unix://${join(directory, "b")}`),
	];
	program = await createRuntime({
		node: { name: "program" },
		pool: { threads: 0 },
		discovery: { static: nodes.map(({ address }) => address), joinTimeout: "60s" },
	});
});
afterEach(async () => {
	await program?.shutdown();
	await Promise.all(nodes.map((node) => node.kill()));
});

describe("kill -9 of a node", () => {
	it("settles every call in flight as lost, says that it may have run, and later calls go elsewhere (W82)", async () => {
		const handles = Array.from({ length: 50 }, () => program!.spawnFn(untilAborted));
		const [victim] = nodes;
		await victim!.kill();
		const onVictim = handles.filter(({ node }) => node === "a");
		expect(onVictim.length).toBeGreaterThan(0);
		for (const handle of onVictim) {
			expect(await handle.outcome()).toEqual({ status: "lost", mayHaveRun: true });
			const error = await handle.then(undefined, (thrown: unknown) => thrown);
			expect(error).toBeInstanceOf(JoinError);
			expect((error as JoinError).isLost()).toBe(true);
			expect((error as Error).message).toMatch(/lost on node a, it may have run/);
		}
		for (let i = 0; i < 10; i += 1) expect((await program!.spawnFn(whereAmI)).node).toBe("b");
		for (const handle of handles) handle.abort();
		await Promise.all(handles.map((handle) => handle.outcome()));
		expect(program!.metrics().pending).toBe(0);
	});

	it("retries the calls of an idempotent function elsewhere", async () => {
		const [begun, gate] = [createGate(), createGate()];
		// If the other node were idle, all calls could move there before one has begun.
		const blocking = program!.place().onNode("b").spawnFn(blockUntil, begun.file, gate.file);
		await expect.poll(() => existsSync(begun.file)).toBe(true);
		const handles = Array.from({ length: 40 }, () =>
			program!.place().withRetries(3).spawnFn(stoppableUntil, gate.file),
		);
		// The only thread of the node begins calls in order.
		await program!.place().onNode("a").spawnFn(whereAmI);
		await nodes[0]!.kill();
		gate.open();
		await blocking;
		const values = await Promise.all(handles);
		expect(values.map(({ node }) => node)).toEqual(handles.map(() => "b"));
		expect(program!.metrics().retried).toBeGreaterThan(0);
		expect(handles.every(({ status }) => status === "ok")).toBe(true);
	});

	it("of every node makes calls wait, and they run when a node is back", async () => {
		await Promise.all(nodes.map((node) => node.kill()));
		while (program!.nodes().length > 1) await new Promise((resolve) => setImmediate(resolve));
		const handle = program!.spawnFn(add, 1, 2);
		expect(handle.status).toBe("pending");
		expect(handle.explain().summary).toMatch(/0\/1 nodes fit/);
		nodes.push(await startNode("a", nodes[0]!.address));
		expect(await handle).toBe(3);
	});
});

describe("a node that is told to stop", () => {
	it("finishes what it runs and takes nothing new", async () => {
		const [begun, gate] = [createGate(), createGate()];
		const running = program!.place().onNode("a").spawnFn(blockUntil, begun.file, gate.file);
		await expect.poll(() => existsSync(begun.file)).toBe(true);
		const stopped = nodes[0]!.stop();
		await expect.poll(() => program!.nodes().find(({ name }) => name === "a")?.draining).not.toBe(false);
		for (let i = 0; i < 4; i += 1) expect((await program!.spawnFn(whereAmI)).node).toBe("b");
		gate.open();
		expect((await running.outcome()).status).toBe("ok");
		expect(await stopped).toBe(0);
	});
});

describe("a thread that ends", () => {
	it("by process.exit loses its calls and is replaced", async () => {
		const handle = program!.spawnFn(exitThread, 7);
		expect(await handle.outcome()).toEqual({ status: "lost", mayHaveRun: true });
		await expect(handle).rejects.toThrow(/exited with code 7/);
		for (let i = 0; i < 4; i += 1) expect(await program!.spawnFn(add, i, 1)).toBe(i + 1);
	});

	it("while it imports a module fails the call that needed it, and names the module", async () => {
		const runtime = await createRuntime({ pool: { threads: 1 } });
		await expect(runtime.spawnFn(neverRuns)).rejects.toMatchObject({
			code: "SKEIN_FUNCTION_LOAD",
			message: expect.stringMatching(/exited while importing file:.*ends-threads\.ts: .*code 3/),
		});
		await runtime.shutdown();
	});

	it("by running out of memory loses its calls and is replaced", async () => {
		const limited = await createRuntime({ pool: { threads: 1, resourceLimits: { maxOldGenerationSizeMb: 48 } } });
		const handle = limited.spawnFn(eatMemory);
		expect(await handle.outcome()).toEqual({ status: "lost", mayHaveRun: true });
		await expect(handle).rejects.toThrow(/memory/);
		expect(await limited.spawnFn(add, 1, 2)).toBe(3);
		await limited.shutdown();
	});
});

describe("a runtime that is shut down", () => {
	it("settles every handle as cancelled, and later spawns too", async () => {
		const runtime = await createRuntime({ pool: { threads: 1 } });
		const handles = [runtime.spawnFn(sleep, 60_000), runtime.spawnFn(spin, 50), runtime.spawnFn(add, 1, 1)];
		await runtime.shutdown();
		for (const handle of handles) expect(["cancelled", "ok"]).toContain((await handle.outcome()).status);
		expect((await handles[0]!.outcome()).status).toBe("cancelled");
		const late = runtime.spawnFn(add, 1, 1);
		await expect(late).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED", cause: { code: "SKEIN_RUNTIME_CLOSED" } });
	});

	it("with a grace lets running calls finish", async () => {
		const runtime = await createRuntime({ pool: { threads: 1 } });
		const handle = runtime.spawnFn(sleep, 100);
		await runtime.shutdown({ grace: "20s" });
		expect((await handle.outcome()).status).toBe("ok");
	});

	it("does not touch another runtime of the process", async () => {
		const one = await createRuntime({ node: { name: "one" }, pool: { threads: 1 } });
		const two = await createRuntime({ node: { name: "two" }, pool: { threads: 1 } });
		await one.shutdown();
		expect((await two.spawnFn(whereAmI)).node).toBe("two");
		await two.shutdown();
	});
});
