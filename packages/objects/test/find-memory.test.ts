// Tests how the nodes of a cluster find memory that outlives its program. All nodes are in this process.
import { randomUUID } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "@skein/runtime";
import { afterEach, beforeEach, expect, it } from "vitest";
import { MemoryService, ObjectService, type RemoteMemory } from "../src/index.js";

let folder = "";
let id = "";
const open = new Set<Runtime>();
beforeEach(() => {
	folder = mkdtempSync(join(tmpdir(), "skein-named-"));
	id = randomUUID();
});
afterEach(async () => {
	await Promise.all([...open].map(end));
	rmSync(folder, { recursive: true, force: true });
});

const addressOf = (name: string): string => `memory://${id}-${name}`;

/** A node keeps its address and its files when it starts again. One without a name is a program. */
async function start(name: string | undefined, ...others: string[]): Promise<Runtime> {
	const runtime = await createRuntime({
		...(name === undefined ? {} : { transport: addressOf(name), node: { name } }),
		pool: { threads: 0 },
		discovery: { static: others.map(addressOf) },
		services: [new ObjectService({ folder: join(folder, name ?? "program") })],
	});
	open.add(runtime);
	return runtime;
}

async function end(runtime: Runtime): Promise<void> {
	open.delete(runtime);
	await runtime.shutdown();
}

const allocate = (runtime: Runtime): Promise<RemoteMemory> => runtime.place().allocate({ size: 3, persist: "counts" });
const awayOn = (node: string) => ({ code: "SKEIN_MEMORY_AWAY", details: { node } });
const until = async (isTrue: () => boolean): Promise<void> => {
	while (!isTrue()) await new Promise((turn) => setImmediate(turn));
};
const hasLeft = (runtime: Runtime, name: string): Promise<void> => until(() => !sees(runtime, name));
const sees = (runtime: Runtime, name: string): boolean => runtime.nodes().some((node) => node.name === name);

it("memory of a node that is unreachable is not replaced, and is found again when the node is back", async () => {
	const a = await start("a");
	const b = await start("b", "a");
	const memory = await a.place().onNode("b").allocate({ size: 3, persist: "counts" });
	await memory.write(0, new Uint8Array([1, 2, 3]));
	await end(b);
	await hasLeft(a, "b");
	await expect(memory.read(0, 3)).rejects.toMatchObject(awayOn("b"));
	await expect(allocate(a)).rejects.toMatchObject(awayOn("b"));
	await expect(allocate(await start(undefined, "a"))).rejects.toMatchObject(awayOn("b"));
	await start("b", "a");
	await until(() => sees(a, "b"));
	const same = await allocate(a);
	expect([same.node, ...(await same.read(0, 3))]).toEqual(["b", 1, 2, 3]);
	expect([...(await memory.read(0, 3))]).toEqual([1, 2, 3]);
});

it("concurrent requests for one name get the same memory, on a node that others can reach", async () => {
	await start("a");
	await start("b", "a");
	// This one has no location for memory, and nobody waits for its response.
	const transport = addressOf("plain");
	open.add(await createRuntime({ transport, pool: { threads: 0 }, discovery: { static: [addressOf("a")] } }));
	const programs = await Promise.all([1, 2, 3].map(() => start(undefined, "a", "b")));
	const all = await Promise.all([...programs, ...programs].map(allocate));
	await all[0]!.write(0, new Uint8Array([7]));
	for (const memory of all) expect([...(await memory.read(0, 1))]).toEqual([7]);
	expect(["a", "b"]).toContain(all[0]!.node);
});

it("a node that is named gets new memory, which counts even when the old one is back", async () => {
	const a = await start("a");
	const b = await start("b", "a");
	await a.place().onNode("b").allocate({ size: 3, persist: "counts" });
	await end(b);
	await hasLeft(a, "b");
	await a.place().onNode("a").allocate({ size: 3, persist: "counts" });
	const back = await start("b", "a");
	expect([(await allocate(a)).node, (await allocate(back)).node]).toEqual(["a", "a"]);
	await end(a);
	await hasLeft(back, "a");
	await expect(allocate(back)).rejects.toMatchObject(awayOn("a"));
});

it("freed memory is forgotten by all nodes", async () => {
	const a = await start("a");
	const b = await start("b", "a");
	const memory = await a.place().onNode("b").allocate({ size: 3, persist: "counts" });
	expect(readdirSync(join(folder, "a/memory-notes-1"))).toEqual(["counts.json"]);
	await memory.free();
	for (const name of ["a", "b"]) expect(readdirSync(join(folder, name, "memory-notes-1"))).toEqual([]);
	await end(b);
	await hasLeft(a, "b");
	expect((await allocate(a)).node).toBe("a");
});

it("two nodes with one name are distinguished", async () => {
	const address = (count: number): string => addressOf(`twin-${count}`);
	for (const count of [1, 2])
		open.add(
			await createRuntime({
				transport: address(count),
				node: { name: "twin" },
				pool: { threads: 0 },
				services: [new ObjectService({ folder: join(folder, `${count}`) }), new MemoryService()],
			}),
		);
	const program = await start(undefined, "twin-1", "twin-2");
	for (const node of ["twin", "twin#2"]) {
		for (const size of [3, { size: 3, persist: node }]) {
			const memory = await program.place().onNode(node).allocate(size);
			await memory.write(0, new Uint8Array([7]));
			expect([memory.node, ...(await memory.read(0, 3))]).toEqual([node, 7, 0, 0]);
		}
	}
});

it("a program whose nodes are all away makes no memory of its own in their place", async () => {
	await expect(allocate(await start(undefined, "nobody"))).rejects.toMatchObject(awayOn(addressOf("nobody")));
	expect((await allocate(await start(undefined))).byteLength).toBe(3);
});

it("reads the notes of version 1", async () => {
	mkdirSync(join(folder, "a/memory-notes-1"), { recursive: true });
	writeFileSync(join(folder, "a/memory-notes-1/counts.json"), '{"node":"c","since":1798063664918.0945}');
	await expect(allocate(await start("a"))).rejects.toMatchObject(awayOn("c"));
});
