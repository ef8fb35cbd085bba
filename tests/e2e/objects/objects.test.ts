// Tests shared values on nodes in other processes, over Unix sockets and TCP, and on threads of the program.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type JoinHandle, type Runtime } from "skein";
import { type Shared, share } from "skein/objects";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { installedSkein } from "../../support/install-outside.js";
import { runCommand } from "../../support/run-command.js";
import { fixture, type NodeProcess, REGISTER, startNode } from "../../support/start-node.js";
import {
	addUp,
	bytesOfBuffer,
	lookUp,
	type Model,
	type Seen,
	shareAndFree,
	shareAndUse,
	shareEach,
	textsOf,
} from "../fixtures/models.js";

const directory = mkdtempSync(join(tmpdir(), "skein-objects-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const numbers = Float64Array.from({ length: 700_000 }, (_, i) => i % 10);
const SUM = 3_150_000;
const gone = { code: "SKEIN_OBJECT_GONE" };

/** A runtime waits only a second for further nodes once it has met one. */
const untilMet = (runtime: Runtime, nodes: readonly NodeProcess[]): Promise<unknown> =>
	vi.waitUntil(() => runtime.nodes().length > nodes.length, 60_000);

describe.each(["on threads of the program", "over unix", "over tcp"])("a shared value %s", (where) => {
	let nodes: NodeProcess[] = [];
	let runtime: Runtime;
	beforeAll(async () => {
		const listen = (name: string) => (where === "over unix" ? `unix://${join(directory, name)}` : "tcp://127.0.0.1:0");
		const start = (name: string) => startNode(name, listen(name), "--entry", fixture("models.ts"), "--threads", "2");
		if (where !== "on threads of the program") nodes = await Promise.all(["a", "b"].map(start));
		runtime = await createRuntime({
			node: { name: "program" },
			pool: { threads: nodes.length === 0 ? 2 : 0 },
			discovery: { static: nodes.map(({ address }) => address) },
		});
		await untilMet(runtime, nodes);
	});
	afterAll(async () => {
		await runtime.shutdown();
		await Promise.all(nodes.map((node) => node.stop()));
	});

	const names = where === "on threads of the program" ? ["program"] : ["a", "b"];
	/** Makes many calls at once on each node, so that threads get several. */
	const onAll = async (model: Shared<Float64Array>): Promise<Seen[]> => {
		const on = (i: number) => runtime.place().onNode(names[i % names.length]!);
		return Promise.all(Array.from({ length: 16 }, (_, i): JoinHandle<Seen> => on(i).spawnFn(addUp, model, i)));
	};

	it("arrives as itself, in shared memory, and once in each thread", async () => {
		await using model = await runtime.run(() => share(numbers));
		const all = await onAll(model);
		expect(all.map(({ sum }) => sum)).toEqual(all.map((_, i) => SUM * i));
		expect(new Set(all.map(({ isShared }) => isShared))).toEqual(new Set([true]));
		const threads = new Map<string, number[]>();
		for (const { node, thread, times } of all) {
			const name = `${node} ${thread}`;
			threads.set(name, [...(threads.get(name) ?? []), times]);
		}
		expect(new Set(all.map(({ node }) => node))).toEqual(new Set(names));
		for (const times of threads.values()) expect(times.toSorted((a, b) => a - b)).toEqual(times.map((_, i) => i + 1));
	});

	it("may be anything that can be sent", async () => {
		const layers = [{ weights: new Float32Array(10_000).fill(0.5) }, { weights: new Float32Array(3) }];
		const value: Model = { names: new Map([["größer 🦢", 7]]), layers, made: new Date(5) };
		await using model = await runtime.run(() => share(value));
		expect(await runtime.spawnFn(lookUp, model, "größer 🦢")).toEqual({
			weight: 0.5,
			made: 5,
			isShared: [true, false],
		});
		const texts = ["", "é".repeat(70_000), "🦢"];
		await using shared = await runtime.run(() => share(texts));
		expect(await runtime.spawnFn(textsOf, shared)).toEqual(texts);
		await using buffer = await runtime.run(() => share(new Uint8Array(20_000).fill(3).buffer));
		expect(await runtime.spawnFn(bytesOfBuffer, buffer)).toEqual({ name: "ArrayBuffer", byteLength: 20_000, last: 3 });
		await expect(share({ call: () => 1 })).rejects.toThrow("the shared value, .call: a function cannot cross threads");
	});

	it("may be empty, and may be shared twice", async () => {
		await using none = await runtime.run(() => share(new Float64Array()));
		expect(await runtime.spawnFn(addUp, none, 1)).toMatchObject({ sum: 0, times: 1 });
		const [one, other] = await runtime.run(() => Promise.all([share(numbers), share(numbers)]));
		await one.free();
		expect(await runtime.spawnFn(addUp, other, 1)).toMatchObject({ sum: SUM });
		await other.free();
	});

	it("is gone when it was freed, for threads that had it, too", async () => {
		const model = await runtime.run(() => share(numbers));
		await onAll(model);
		await Promise.all([model.free(), model.free()]);
		await expect(runtime.spawnFn(addUp, model, 1)).rejects.toMatchObject(gone);
		await model[Symbol.asyncDispose]();
	});

	it("can be shared by a task, for what that spawns", async () => {
		expect(await runtime.spawnFn(shareAndUse, 3)).toBe(SUM * 3);
	});

	it("reaches the caller of the task that returns or yields it, although the task frees it at once", async () => {
		expect((await runtime.spawnFn(shareAndFree, 300_000)).numbers.at(-1)).toBe(4);
		const lasts: unknown[] = [];
		for await (const numbers of runtime.spawnStream(shareEach, 300_000)) lasts.push(numbers.at(-1));
		expect(lasts).toEqual([1, 2]);
	});
});

it.each([
	["without flags", []],
	["with a flag for V8, with which threads start differently", ["--expose-gc"]],
])("a value that nobody freed keeps no program from ending %s", async (_, flags) => {
	const args = [...flags, "--import", REGISTER, fixture("shares-and-ends.ts")];
	const { stdout, stderr, code } = await runCommand(process.execPath, args);
	expect([stderr, stdout, code]).toEqual(["", "200000\n", 0]);
});

it("a loop that only shares and frees gets its memory back", async () => {
	const { stdout, stderr } = await runCommand(process.execPath, ["--import", REGISTER, fixture("shares-and-frees.ts")]);
	expect(stderr).toBe("");
	expect(Number(stdout)).toBeLessThan(1_500);
});

it("the example finds its points on three nodes", async () => {
	const { stdout, stderr, code } = await installedSkein(["run", "examples/nearest/nearest.ts", "--nodes", "3"]);
	expect([stderr, stdout, code]).toEqual(["", "60 points found on 3 node(s), to which 800064 bytes went once\n", 0]);
});

it("calls prefer the node that has the value while it has a thread free, and go on to others then", async () => {
	const start = (name: string) =>
		startNode(name, `unix://${join(directory, name)}`, "--entry", fixture("models.ts"), "--threads", "2");
	const nodes = await Promise.all(["one", "two", "three"].map(start));
	const discovery = { static: nodes.map(({ address }) => address) };
	await using runtime = await createRuntime({ pool: { threads: 0 }, discovery });
	await untilMet(runtime, nodes);
	await using model = await runtime.run(() => share(numbers));
	const { node } = await runtime.place().onNode("two").spawnFn(addUp, model, 1);
	const places: string[] = [node];
	for (let i = 0; i < 10; i += 1) places.push((await runtime.spawnFn(addUp, model, i)).node);
	expect(new Set(places)).toEqual(new Set(["two"]));
	const burst = Array.from({ length: 12 }, () => runtime.spawnFn(addUp, model, 1));
	// This is the scheduler's choice. Calls that wait for a thread may move later.
	expect(new Set(burst.map((handle) => handle.node))).toEqual(new Set(["one", "two", "three"]));
	expect((await Promise.all(burst)).map(({ sum }) => sum)).toEqual(burst.map(() => SUM));
	await Promise.all(nodes.map((one) => one.stop()));
});
