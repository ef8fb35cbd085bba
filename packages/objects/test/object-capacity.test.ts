// Tests what happens when the objects of a node do not fit into its memory.
import { randomUUID } from "node:crypto";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime, type SkeinConfig } from "@skein/runtime";
import { afterEach, expect, it, vi } from "vitest";
import { ObjectService, type Shared, share } from "../src/index.js";
import { MemoryBudget } from "../src/memory-budget.js";
import { OpenMemoryFile } from "../src/memory-file.js";
import { openPlace, storeBytes } from "../src/object-memory.js";
import { offerObject, openObject, takeObject } from "../src/open-object.js";
import { encodeToPack } from "../src/pack-value.js";
import { readObject } from "../src/read-object.js";
import { addressOf } from "./address-of.js";

const MIB = 2 ** 20;
const folder = mkdtempSync(join(tmpdir(), "skein-spilled-"));
const open: Runtime[] = [];
afterEach(async () => {
	await Promise.all(open.splice(0).map((runtime) => runtime.shutdown()));
	expect(readdirSync(folder)).toEqual([]);
});

/** @param limits in MiB; an object of this test has slightly more than one */
async function startNode(
	limits: { readonly memory: number; readonly disk: number },
	config: SkeinConfig = {},
): Promise<Runtime> {
	const objects = { memory: limits.memory * MIB, disk: limits.disk * MIB, folder };
	const services = [new ObjectService(objects)];
	const runtime = await createRuntime({ pool: { threads: 0 }, services, ...config });
	open.push(runtime);
	return runtime;
}

const shareOn = (runtime: Runtime, byte: number, size = MIB): Promise<Shared<Uint8Array>> =>
	runtime.run(() => share(new Uint8Array(size).fill(byte)));

/** Reads the object as a thread of the node does, and returns its first and its last byte. */
async function readOn(runtime: Runtime, shared: Shared<unknown>): Promise<number[]> {
	const { memory, start, used } = await runtime.spawnBlocking(openObject, addressOf(shared));
	used[0] = 1;
	const opened = openPlace(memory);
	// It has left the memory again in the meantime.
	if (opened === undefined) return readOn(runtime, shared);
	const bytes = new Uint8Array(opened instanceof SharedArrayBuffer ? opened : opened.map(), start, shared.byteLength);
	return [bytes.at(-MIB)!, bytes.at(-1)!];
}

it("objects that do not fit into memory go to disk, and come back when they are read", async () => {
	const node = await startNode({ memory: 3.5, disk: 20 });
	const all = [];
	for (let i = 0; i < 12; i += 1) all.push(await shareOn(node, i));
	// The file has no name, so it ends with the process.
	expect(readdirSync(folder)).toEqual([]);
	for (const i of [0, 11, 5, 0, 7, 1]) expect(await readOn(node, all[i]!)).toEqual([i, i]);
	const atOnce = await Promise.all(all.map((one) => readOn(node, one)));
	expect(atOnce).toEqual(all.map((_, i) => [i, i]));
	await all[3]!.free();
	await expect(readOn(node, all[3]!)).rejects.toMatchObject({ code: "SKEIN_OBJECT_GONE" });
});

it("an object that fits neither into memory nor on disk is refused, and fits when another was freed", async () => {
	const node = await startNode({ memory: 2.5, disk: 3.5 });
	const all = [];
	for (let i = 0; i < 5; i += 1) all.push(await shareOn(node, i));
	const full = {
		code: "SKEIN_OBJECT_FULL",
		message: expect.stringMatching(/not enough space for a shared object of \d+ bytes: .*objects.memory.*objects.disk/),
	};
	await expect(shareOn(node, 9)).rejects.toMatchObject(full);
	await all[2]!.free();
	all[2] = await shareOn(node, 6);
	expect(await readOn(node, all[2])).toEqual([6, 6]);
	await expect(shareOn(node, 9, 3 * MIB)).rejects.toMatchObject({ code: "SKEIN_OBJECT_FULL" });
});

it("without a disk that can be written, the refusal says why", async () => {
	const file = join(folder, "file");
	writeFileSync(file, "");
	const services = [new ObjectService({ memory: 1.5 * MIB, folder: join(file, "folder") })];
	const node = await createRuntime({ pool: { threads: 0 }, services });
	open.push(node);
	await shareOn(node, 1);
	await expect(shareOn(node, 2)).rejects.toThrow(/the disk cannot be used: ENOTDIR/);
	rmSync(file);
});

it("a file that a killed process has left is removed", async () => {
	writeFileSync(join(folder, "spilled"), "");
	const node = await startNode({ memory: 1.5, disk: 2 });
	const all = [await shareOn(node, 1), await shareOn(node, 2)];
	expect(readdirSync(folder)).toEqual([]);
	expect(await readOn(node, all[0]!)).toEqual([1, 1]);
});

it("a node sends others what it has on disk, and fetches again what it had to release", async () => {
	const transport = `memory://${randomUUID()}`;
	const owner = await startNode({ memory: 1.5, disk: 10 }, { transport, node: { name: "owner" } });
	const reader = await startNode({ memory: 2.5, disk: 0 }, { discovery: { static: [transport] } });
	const all = [];
	for (let i = 0; i < 5; i += 1) all.push(await shareOn(owner, i, i === 4 ? 1.4 * MIB : MIB));
	for (const i of [0, 1, 2, 3, 0, 4, 1]) expect(await readOn(reader, all[i]!)).toEqual([i, i]);
	const atOnce = await Promise.all(all.slice(0, 4).map((one) => readOn(reader, one)));
	expect(atOnce).toEqual([0, 1, 2, 3].map((i) => [i, i]));
});

it("copies are still evicted if the disk fails for an object that comes before them", async () => {
	const budget = new MemoryBudget(2);
	const [own, copy] = [(await budget.take(1))!, (await budget.take(1))!];
	const unread = { isPinned: false, wasRead: () => false };
	own.occupy({ ...unread, leave: () => Promise.reject(new Error("ENOSPC")) });
	copy.occupy({ ...unread, leave: async () => copy.free() });
	expect(await budget.take(1)).toBeDefined();
});

it("a kept result is read although no file descriptor is free, and each read has its own bytes", async () => {
	const node = await startNode({ memory: 5, disk: 0 });
	const { place, done } = storeBytes(encodeToPack(new Uint8Array(2 * MIB).fill(7), "result"));
	const [id, of] = [randomUUID(), "make (task 1)"];
	await node.spawnFn(offerObject, id, place).progress.next();
	done();
	const holder = node.spawnFn(takeObject, id, of);
	await holder.progress.next();
	using attempts = vi.spyOn(OpenMemoryFile, "open").mockImplementation(() => {
		if (attempts.mock.calls.length > 10) throw new Error("the read retries endlessly");
		return undefined;
	});
	const read = async () => (await node.run(() => readObject({ id, node: node.nodes()[0]!.name, of }))) as Uint8Array;
	try {
		(await read()).fill(1);
		const bytes = await read();
		expect([bytes.length, bytes[0], bytes.at(-1), attempts.mock.calls.length > 0]).toEqual([2 * MIB, 7, 7, true]);
	} finally {
		holder.abort();
	}
});

it("a node without a free file descriptor refuses a shared value and a kept result, and says why", async () => {
	const node = await startNode({ memory: 5, disk: 0 });
	const { place, done } = storeBytes(encodeToPack(new Uint8Array(2 * MIB), "result"));
	using _ = vi.spyOn(OpenMemoryFile, "open").mockReturnValue(undefined);
	const full = { code: "SKEIN_OBJECT_FULL", message: expect.stringContaining("too many open files") };
	await expect(shareOn(node, 1, 2 * MIB)).rejects.toMatchObject(full);
	await expect(node.spawnFn(offerObject, randomUUID(), place)).rejects.toMatchObject(full);
	done();
});
