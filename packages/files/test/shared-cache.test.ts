// Tests a directory of blocks that several readers use: their shares, and its encryption.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { open as openHandle } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it, vi } from "vitest";
import { type BlockDirectory, DiskCache, nameOf } from "../src/cache/disk-cache.js";
import { encrypted, openShare } from "../src/cache/shared-cache.js";
import { warmCache } from "../src/cache/warm-cache.js";
import { diskSlots } from "../src/descriptor-slots.js";
import { openFile } from "../src/open-file.js";
import { startWebServer } from "./web-server.js";

const place = mkdtempSync(join(tmpdir(), "skein-shared-"));
afterAll(() => rmSync(place, { recursive: true }));

const block = new Uint8Array(1_000).fill(7);
const open = (name: string): Promise<DiskCache> => DiskCache.open(join(place, name), 10_000);
const SECRET = Buffer.alloc(32, "secret");

it("a reader that has its share evicts its own blocks, also in a later program, and reads those of others", async () => {
	const [calm, eager] = [
		await openShare(await open("shares"), "calm", 5_000),
		await openShare(await open("shares"), "eager", 3_500),
	];
	await calm.put("rare", block);
	for (let i = 0; i < 20; i += 1) await eager.put(`${i}`, block);
	expect([await eager.find("rare"), await calm.find("17"), await calm.find("16")]).toEqual([block, block, undefined]);
	await (await openShare(await open("shares"), "eager", 3_500)).put("later", block);
	expect([readdirSync(join(place, "shares", "files-1")).length, await calm.find("rare")]).toEqual([4, block]);
});

it("a share of format 1 is read", async () => {
	const kept = await open("form");
	await kept.put("marked", block);
	mkdirSync(join(place, "form", "files-1-shares", nameOf("reader")), { recursive: true });
	writeFileSync(join(place, "form", "files-1-shares", nameOf("reader"), nameOf("marked")), "");
	expect(await (await openShare(kept, "reader", 10)).find("marked")).toBeUndefined();
});

it("with a key, the directory has no byte of a file as it is", async () => {
	const [cache, cacheKey] = [join(place, "sealed"), join(place, "key")];
	writeFileSync(join(place, "text"), "confidential ".repeat(1_000));
	writeFileSync(cacheKey, SECRET);
	await using server = await startWebServer(place, { ranges: true });
	await warmCache(`${server.url}text`, { cache, cacheKey, share: "1Mi" });
	const stored = readdirSync(join(cache, "files-1")).map((name) => readFileSync(join(cache, "files-1", name)));
	expect(stored.map((bytes) => [bytes.length > 13_000, bytes.includes("confidential")])).toEqual([[true, false]]);
	// Under another name, the directory has another cache in memory.
	await using file = await openFile(`${server.url}text`, { cache: `${cache}/.`, cacheKey });
	expect(Buffer.from(await file.read(13, 12)).toString()).toBe("confidential");
	expect(server.asked.filter((line) => !line.endsWith("=0-0"))).toHaveLength(1);
	writeFileSync(cacheKey, "short");
	await expect(openFile(`${server.url}text`, { cache, cacheKey })).rejects.toThrow("has fewer than 32 bytes");
	await expect(openFile(`${server.url}text`, { cacheKey })).rejects.toThrow("set `cache`");
});

it("an encrypted block of format 1 is read, but not with another key, and not when it was changed", async () => {
	const blocks = new Map([
		[
			"d811a2dc7b25ceeaa28e413e8e416ffac2f07934cedadf8f84ebf9de05b0ba8d",
			Buffer.from("01b04247e6213d368f5df05149ab85dd14925b84fc0b5597493315fb26807d01", "hex"),
		],
	]);
	const folder = { find: async (key: string) => blocks.get(key) } as unknown as BlockDirectory;
	expect(await encrypted(folder, SECRET).find("a")).toEqual(Uint8Array.of(1, 2, 3));
	expect(await encrypted(folder, Buffer.alloc(32)).find("a")).toBeUndefined();
	for (const bytes of blocks.values()) bytes[14]! ^= 1;
	expect(await encrypted(folder, SECRET).find("a")).toBeUndefined();
});

it.each([{}, { share: "1Mi" }])("warming fails if the disk is full, with the options %o", async (options) => {
	await using handle = await openHandle(join(place, "large"), "w");
	await handle.write(block);
	await using server = await startWebServer(place, { ranges: true });
	using _full = vi.spyOn(Object.getPrototypeOf(handle), "writev").mockResolvedValue({ bytesWritten: 0 });
	using _warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const cache = mkdtempSync(join(place, "full-"));
	await expect(warmCache(`${server.url}large`, { cache, ...options })).rejects.toMatchObject({
		code: "SKEIN_FILES_LIMIT",
		message: expect.stringContaining("the disk is full"),
	});
});

it("warming names the cause if a web server does not support range requests", async () => {
	writeFileSync(join(place, "whole"), block);
	await using server = await startWebServer(place, { ranges: false });
	await expect(warmCache(`${server.url}whole`, { cache: join(place, "no-ranges") })).rejects.toThrow(
		/does not support range requests.*skein cp/,
	);
});

it.each([
	["no file descriptor is free for a block", "EMFILE", "1Mi"],
	["the cache is cleared meanwhile", "ENOENT", "1Mi"],
	["the files fit only without the headers of their blocks", undefined, block.length],
])("warming fails if %s", async (_, code, limit) => {
	writeFileSync(join(place, "skipped"), block);
	await using server = await startWebServer(place, { ranges: true });
	using slots = vi.spyOn(diskSlots, "use");
	if (code !== undefined) slots.mockRejectedValueOnce(Object.assign(new Error(code), { code }));
	const cache = mkdtempSync(join(place, "skipped-"));
	await expect(warmCache(`${server.url}skipped`, { cache, limit })).rejects.toThrow("is not fully cached");
});
