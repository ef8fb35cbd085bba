// Tests blocks in a directory, as a later program finds them.
import {
	chmodSync,
	mkdirSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	rmSync,
	statSync,
	truncateSync,
	utimesSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { BlockCache } from "../src/cache/block-cache.js";
import { DiskCache } from "../src/cache/disk-cache.js";

let folder: string;
let stored: string;
beforeEach(() => {
	folder = mkdtempSync(join(tmpdir(), "skein-kept-"));
	stored = join(folder, "files-1");
});
afterEach(() => rmSync(folder, { recursive: true }));

const block = (fill: number, length = 1_000) => new Uint8Array(length).fill(fill);

describe("blocks in the disk cache", () => {
	it("outlive the program, in a directory that is the user's alone", async () => {
		await (await DiskCache.open(folder, 1e6)).put("one", block(1));
		const later = await DiskCache.open(folder, 1e6);
		expect([await later.find("one"), await later.find("two")]).toEqual([block(1), undefined]);
		expect(statSync(stored).mode & 0o777).toBe(0o700);
		expect(statSync(join(stored, readdirSync(stored)[0]!)).mode & 0o777).toBe(0o600);
	});

	it("are found when they were written in format 1", async () => {
		// The name is the SHA-256 hash of the key. The file begins with `skbl`, the version, the checksum and the
		// length.
		mkdirSync(stored, { mode: 0o700 });
		const name = "5ef2fa7c878af1b84fef2802ee3afbfa3b7fecb61eb4022f7c6e2aeec831d244";
		writeFileSync(join(stored, name), Buffer.from("736b626c0100000086a6103605000000" + "68656c6c6f", "hex"));
		const cache = await DiskCache.open(folder, 1e6);
		expect(await cache.find("skein://a/data/x\0v\x001048576\x000")).toEqual(new TextEncoder().encode("hello"));
	});

	it("that are damaged are not there", async () => {
		const cache = await DiskCache.open(folder, 1e6);
		for (const damage of [
			(path: string) => truncateSync(path, 500),
			(path: string) => truncateSync(path, 3),
			(path: string) => writeFileSync(path, readFileSync(path).fill(7, 600, 601)),
			(path: string) => writeFileSync(path, readFileSync(path).fill(2, 4, 5)),
			(path: string) => rmSync(path),
		]) {
			await cache.put("one", block(1));
			damage(join(stored, readdirSync(stored)[0]!));
			expect(await cache.find("one")).toBeUndefined();
			expect([readdirSync(stored), cache.bytes]).toEqual([[], 0]);
		}
	});

	it("stay within the limit; the least recently used are evicted first, even by a later program", async () => {
		const cache = await DiskCache.open(folder, 4_500);
		for (const i of [1, 2, 3, 4]) await cache.put(`${i}`, block(i));
		await cache.find("1");
		await cache.put("5", block(5));
		expect(
			await Promise.all(["1", "2", "3", "4", "5"].map(async (key) => (await cache.find(key)) !== undefined)),
		).toEqual([true, false, true, true, true]);
		for (const name of readdirSync(stored)) {
			const path = join(stored, name);
			const fill = readFileSync(path).at(-1)!;
			utimesSync(path, 1000 - fill, 1000 - fill);
		}
		const later = await DiskCache.open(folder, 2_500);
		expect(await Promise.all(["1", "3", "4", "5"].map(async (key) => (await later.find(key)) !== undefined))).toEqual([
			true,
			true,
			false,
			false,
		]);
	});

	it("are counted with those of other programs", async () => {
		const [one, other] = [await DiskCache.open(folder, 20_000), await DiskCache.open(folder, 20_000)];
		for (let i = 0; i < 40; i += 1) await (i % 2 === 0 ? one : other).put(`${i}`, block(i));
		const bytes = readdirSync(stored).reduce((sum, name) => sum + statSync(join(stored, name)).size, 0);
		expect(bytes).toBeLessThan(20_000 * 1.3);
	});

	it("close a directory that others could read", async () => {
		await DiskCache.open(folder, 1e6);
		chmodSync(stored, 0o755);
		await DiskCache.open(folder, 1e6);
		expect(statSync(stored).mode & 0o777).toBe(0o700);
	});

	it("are refused where the directory is a file", async () => {
		writeFileSync(join(folder, "file"), "");
		await expect(DiskCache.open(join(folder, "file"), 1e6)).rejects.toMatchObject({ code: "SKEIN_FILES_DENIED" });
	});

	it("are found by a cache before it fetches, and a directory that is gone fails no read", async () => {
		const fetched: string[] = [];
		const get = (cache: BlockCache, key: string, options = {}) =>
			cache.get(
				key,
				async () => {
					fetched.push(key);
					return block(1);
				},
				options,
			);
		const first = new BlockCache(1e6, await DiskCache.open(folder, 1e6));
		await Promise.all([get(first, "a"), get(first, "b"), get(first, "here", { isHere: true })]);
		await first.written();
		const second = new BlockCache(1e6, await DiskCache.open(folder, 1e6));
		expect(await get(second, "a")).toEqual(block(1));
		await get(second, "here");
		expect(fetched).toEqual(["a", "b", "here", "here"]);
		await second.written();
		rmSync(stored, { recursive: true });
		expect(await get(second, "b")).toEqual(block(1));
		expect(await get(second, "c")).toEqual(block(1));
		await second.written();
	});
});
