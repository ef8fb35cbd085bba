// Tests functions that a node serves itself, on its main loop or in a separate thread, for callers in this process and
// on other nodes.
import { createRuntime, type Runtime } from "skein";
import { defineService } from "skein/extend";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { copyAll, join, keep, kept, keptFromTask, mill, millOnce, reach, Shelf } from "../fixtures/shelf.js";

const shelves = { a: new Shelf(), b: new Shelf() };
let a: Runtime;
let b: Runtime;
let program: Runtime;
beforeAll(async () => {
	a = await createRuntime({
		transport: "memory://services-a",
		node: { name: "a" },
		pool: { threads: 1 },
		services: [shelves.a, mill],
	});
	b = await createRuntime({
		transport: "memory://services-b",
		node: { name: "b" },
		pool: { threads: 0 },
		services: [shelves.b],
	});
	const discovery = { static: ["memory://services-a", "memory://services-b"] };
	program = await createRuntime({ node: { name: "program" }, pool: { threads: 1 }, discovery });
});
afterAll(async () => {
	await Promise.all([program.shutdown(), a.shutdown(), b.shutdown()]);
	expect(shelves.b.events.slice(-2)).toEqual(["drained", "closed"]);
});

async function until(isTrue: () => boolean): Promise<void> {
	while (!isTrue()) await new Promise((turn) => setImmediate(turn));
}

describe("a service", () => {
	it("responds on the main loop of the node that is asked, even where there are no threads", async () => {
		const onB = program.place().onNode("b");
		expect(await onB.spawnFn(kept)).toEqual({ node: "b", texts: [], isMainThread: true });
		expect(await b.spawnFn(kept)).toMatchObject({ node: "b", isMainThread: true });
		expect(shelves.b.events).toEqual(["started"]);
	});

	it("is found among the nodes that have it, and by tasks", async () => {
		for (let i = 0; i < 5; i += 1) expect(["a", "b"]).toContain((await program.spawnFn(kept)).node);
		expect(await program.place().onNode("program").spawnFn(keptFromTask, "b")).toMatchObject({ node: "b" });
		await expect(program.place().onNode("program").spawnFn(kept)).rejects.toMatchObject({
			code: "SKEIN_UNSCHEDULABLE",
			message: expect.stringContaining("do not have the service shelf"),
		});
	});

	it("has what one long call gave it until the call is aborted, or its caller is gone", async () => {
		const discovery = { static: ["memory://services-b"] };
		const other = await createRuntime({ node: { name: "other" }, pool: { threads: 0 }, discovery });
		const mine = program.place().onNode("b").spawnFn(keep, "mine");
		const theirs = other.place().onNode("b").spawnFn(keep, "theirs");
		await Promise.all([mine.progress.next(), theirs.progress.next()]);
		expect([...shelves.b.texts].sort()).toEqual(["mine", "theirs"]);
		await other.shutdown();
		await until(() => shelves.b.events.includes("theirs is gone"));
		expect(await program.place().onNode("b").spawnFn(kept)).toMatchObject({ texts: ["mine"] });
		mine.abort();
		expect(await mine.outcome()).toEqual({ status: "cancelled" });
		await until(() => shelves.b.texts.size === 0);
	});

	it("streams both ways", async () => {
		const onA = program.place().onNode("a");
		const held = onA.spawnFn(keep, "page");
		await held.progress.next();
		const copies: string[] = [];
		for await (const copy of onA.spawnStream(copyAll, 3)) copies.push(copy);
		expect(copies).toEqual(["page 0", "page 1", "page 2"]);
		const lines = async function* (): AsyncGenerator<string> {
			yield* ["a", "b", "c"];
		};
		expect(await onA.spawnFn(join, lines())).toBe("abc");
		held.abort();
	});

	it("calls on the runtime of its node", async () => {
		expect(await program.place().onNode("a").spawnFn(reach)).toEqual(["own", "a"]);
	});

	it("has a thread of its own where it wants one, with what that remembers", async () => {
		const first = await program.spawnFn(millOnce);
		expect(first).toMatchObject({ isMainThread: false, ground: 1 });
		expect(await a.spawnFn(millOnce)).toEqual({ ...first, ground: 2 });
	});

	it("that the product provides is loaded and started by its first call", async () => {
		const loaded: Shelf[] = [];
		const load = async (): Promise<Shelf> => {
			loaded.push(new Shelf());
			return loaded.at(-1)!;
		};
		const { name, functions, module } = new Shelf();
		defineService({ name, functions, module, load });
		await using node = await createRuntime({ node: { name: "late" }, pool: { threads: 0 } });
		expect(loaded).toEqual([]);
		const answers = await Promise.all([node.spawnFn(kept), node.spawnFn(kept)]);
		expect(answers.map((answer) => answer.node)).toEqual(["late", "late"]);
		expect(loaded.map(({ events }) => events)).toEqual([["started"]]);
		defineService({ name, functions: [...functions, "shelf/none"], module, load });
		await using other = await createRuntime({ node: { name: "other" }, pool: { threads: 0 } });
		await expect(other.spawnFn(kept)).rejects.toThrow("differ from those that it has");
	});
});

describe("a node that drains", () => {
	it("waits for no call to a service, and serves them until its own calls are over", async () => {
		const shelf = new Shelf();
		const node = await createRuntime({ transport: "memory://services-d", node: { name: "d" }, services: [shelf] });
		await using caller = await createRuntime({ pool: { threads: 0 }, discovery: { static: ["memory://services-d"] } });
		const held = caller.place().onNode("d").spawnFn(keep, "long");
		await held.progress.next();
		expect(caller.nodes().find(({ name }) => name === "d")?.running).toBeLessThanOrEqual(1);
		// A node that waited for that call would outlast the test.
		await node.shutdown({ grace: "1h" });
		expect(shelf.events).toEqual(["started", "drained", "long is gone", "closed"]);
		await expect(held).rejects.toMatchObject({ code: "SKEIN_TASK_LOST" });
	});
});
