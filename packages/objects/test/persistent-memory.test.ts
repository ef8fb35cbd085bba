// Tests memory that outlives its program, as the files of one node.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRuntime, type Runtime } from "@skein/runtime";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { ObjectService } from "../src/index.js";

let folder = "";
let node: Runtime;
const start = async (): Promise<void> => {
	node = await createRuntime({ pool: { threads: 0 }, services: [new ObjectService({ folder, disk: 1000 })] });
};
beforeEach(async () => {
	folder = mkdtempSync(join(tmpdir(), "skein-kept-"));
	await start();
});
afterEach(async () => {
	vi.restoreAllMocks();
	await node.shutdown();
	rmSync(folder, { recursive: true, force: true });
});

const invalid = { code: "SKEIN_CONFIG_INVALID" };
const gone = { code: "SKEIN_MEMORY_GONE" };

it("opens what version 1 has written", async () => {
	mkdirSync(join(folder, "memory-1"));
	writeFileSync(join(folder, "memory-1/gr%C3%B6%C3%9Fe%201.memory"), new Uint8Array([1, 2, 3]));
	const memory = await node.place().allocate({ size: 3, persist: "größe 1" });
	expect([...(await memory.read(0, 3))]).toEqual([1, 2, 3]);
});

it("stays when its program ends, and is deleted when it is freed", async () => {
	{
		await using memory = await node.place().allocate({ size: 100, persist: "counts" });
		await memory.write(97, new Uint8Array([7, 8, 9]));
	}
	await node.shutdown();
	await start();
	const [memory, same] = [
		await node.place().allocate({ size: 100, persist: "counts" }),
		await node.place().allocate({ size: "100", persist: "counts" }),
	];
	expect([...(await memory.read(96, 4))]).toEqual([0, 7, 8, 9]);
	await memory.free();
	await expect(same.read(0, 1)).rejects.toMatchObject(gone);
	await expect(same.write(0, new Uint8Array(1))).rejects.toMatchObject(gone);
	await expect(same.free()).rejects.toMatchObject(gone);
	await expect(memory.read(0, 1)).rejects.toMatchObject(gone);
	expect(readdirSync(join(folder, "memory-1"))).toEqual([]);
	const next = await node.place().allocate({ size: 100, persist: "counts" });
	expect([...(await next.read(97, 3))]).toEqual([0, 0, 0]);
});

it("any string is a name, and none leads out of the directory", async () => {
	const names = ["..", ".", "a/b", "../../etc/passwd", "\0", "%2e%2e", "🦢", "a", "A b"];
	for (const [i, name] of names.entries()) {
		const memory = await node.place().allocate({ size: 1, persist: name });
		await memory.write(0, new Uint8Array([i]));
	}
	const files = readdirSync(join(folder, "memory-1"));
	expect(files.map((name) => readFileSync(join(folder, "memory-1", name))[0]).sort()).toEqual(names.map((_, i) => i));
	for (const name of ["", "é".repeat(100), "\ud83e", 7 as unknown as string])
		await expect(node.place().allocate({ size: 1, persist: name })).rejects.toMatchObject(invalid);
});

it("refuses other sizes, offsets outside of it, unknown options, and more than the disk may have", async () => {
	const memory = await node.place().allocate({ size: 600, persist: "a" });
	await expect(node.place().allocate({ size: 601, persist: "a" })).rejects.toMatchObject(invalid);
	await expect(memory.read(600, 1)).rejects.toMatchObject({ code: "SKEIN_MEMORY_BOUNDS" });
	await expect(node.place().allocate({ size: 0, persist: "none" })).rejects.toMatchObject(invalid);
	await expect(node.place().allocate({ size: 1, persits: "a" } as never)).rejects.toMatchObject(invalid);
	const full = { code: "SKEIN_MEMORY_FULL" };
	await expect(node.place().allocate({ size: 401, persist: "b" })).rejects.toMatchObject(full);
	await node.place().allocate({ size: 400, persist: "b" });
});

it("reads and writes are atomic, although those of a file are not", async () => {
	const memory = await node.place().allocate({ size: 200, persist: "counts" });
	await using file = await open(join(folder, "memory-1/counts.memory"));
	const handles = Object.getPrototypeOf(file) as { write(...args: unknown[]): unknown };
	const { write } = handles;
	let read: Promise<Uint8Array> | undefined;
	vi.spyOn(handles, "write").mockImplementation(async function (this: unknown, bytes, offset, _length, position) {
		const written = await write.call(this, bytes, offset, 1, position);
		read ??= memory.read(0, 200);
		return written;
	});
	await memory.write(0, new Uint8Array(200).fill(1));
	expect(new Set(await read)).toEqual(new Set([1]));
});
