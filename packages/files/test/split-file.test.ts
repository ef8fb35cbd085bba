// Tests files that are split into parts, some of which are lost.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FileSource } from "@skein/kernel";
import { createVirtualClock, noTimeout } from "@skein/testkit";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { Replica } from "../src/copies/replicas.js";
import { type OpenFileOptions, openFile } from "../src/open-file.js";
import { parityBlocks, rebuildBlock } from "../src/parts/reed-solomon.js";
import { splitFile } from "../src/parts/split-file.js";
import { SplitSource } from "../src/parts/split-source.js";
import { startWebServer } from "./web-server.js";

describe("spare blocks", () => {
	const data = [[1, 2, 3, 255], [4, 5, 6], [200]].map((block) => Uint8Array.from(block));

	it("are those that another implementation computed", () => {
		expect(parityBlocks(data, 3).map((block) => [...block])).toEqual([
			[62, 121, 2, 85],
			[54, 143, 60, 246],
			[225, 21, 123, 51],
		]);
	});

	it("reconstruct all others, whichever are lost", () => {
		const all = [...data, ...parityBlocks(data, 3)];
		for (let lost = 0; lost < 64; lost += 1) {
			const known = [...all.entries()].filter(([number]) => ((lost >> number) & 1) === 0);
			if (known.length !== data.length) continue;
			for (const [number, block] of all.entries())
				expect(rebuildBlock(new Map(known), { number, length: block.length })).toEqual(block);
		}
	});
});

describe("a file in 4+2 parts", () => {
	const MEBIBYTE = 2 ** 20;
	// The last row has two blocks, and the second of them is short.
	const bytes = Buffer.from(Uint8Array.from({ length: 5 * MEBIBYTE + 7 }, (_, i) => (i * 7) % 251));
	let folder: string;
	let paths: string[];
	let manifest: string;
	beforeEach(async () => {
		vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
		folder = mkdtempSync(join(tmpdir(), "skein-split-"));
		writeFileSync(join(folder, "x"), bytes);
		paths = await splitFile(`file:${join(folder, "x")}`, { parts: "4+2", out: folder });
		manifest = `file:${paths.pop()}`;
	});
	afterEach(() => {
		vi.restoreAllMocks();
		rmSync(folder, { recursive: true });
	});
	const open = (options: OpenFileOptions = {}) =>
		openFile(
			paths.map((path) => `file:${path}`),
			{ manifest, limit: "16Mi", ...options },
		);
	const read = async (): Promise<Buffer> => {
		await using file = await open();
		return Buffer.from(await file.read(0, file.size));
	};

	it("takes one and a half times its bytes", () => {
		const sizes = paths.map((path) => readFileSync(path).length);
		expect(sizes).toEqual([2 * MEBIBYTE, MEBIBYTE + 7, MEBIBYTE, MEBIBYTE, 2 * MEBIBYTE, 2 * MEBIBYTE]);
	});

	it("is read when any two parts are lost or wrong, and not when three are", async () => {
		expect(Buffer.compare(await read(), bytes)).toBe(0);
		rmSync(paths[0]!);
		writeFileSync(paths[1]!, readFileSync(paths[1]!).fill(0, 100));
		expect(Buffer.compare(await read(), bytes)).toBe(0);
		rmSync(paths[4]!);
		await expect(read()).rejects.toMatchObject({ code: "SKEIN_FILES_SOURCE" });
	});

	it("can be split from a web server without range requests", async () => {
		await using server = await startWebServer(folder, { ranges: false });
		const [first] = await splitFile(`${server.url}x`, { parts: "1+1", out: join(folder, "web") });
		expect(Buffer.compare(readFileSync(first!), bytes)).toBe(0);
	});

	it("leaves none of the file in the cache when it splits it", async () => {
		await using server = await startWebServer(folder, { ranges: true });
		const [first] = await splitFile(`${server.url}x`, { parts: "1+1", out: join(folder, "web") });
		expect(Buffer.compare(readFileSync(first!), bytes)).toBe(0);
		await using file = await openFile(`${server.url}x`);
		expect(file.has(0, 1)).toBe(false);
	});

	it("is not opened with too few addresses, and does not replace older parts", async () => {
		const more = splitFile(`file:${join(folder, "x")}`, { parts: "4+2", out: folder });
		await expect(more).rejects.toThrow("already exists");
		paths.pop();
		await expect(open()).rejects.toThrow("the file has 6 parts");
	});
});

it("a silent part is waited for only once in a while", async () => {
	const clock = createVirtualClock();
	const asked: number[] = [];
	const play = (number: number, read: () => Promise<Uint8Array>): Replica => {
		const source: FileSource = {
			isHere: false,
			nameOf: () => "x",
			stat: async () => ({ kind: "file", size: 5, modified: 0, version: "" }),
			list: async () => [],
			read() {
				asked.push(number);
				return read();
			},
			close: async () => undefined,
		};
		return new Replica({ source, address: `part ${number}` }, clock);
	};
	const hello = Buffer.from("hello");
	const parts = [play(0, () => new Promise(() => undefined)), play(1, async () => parityBlocks([hello], 1)[0]!)];
	const manifest = { size: 5, modified: 0, block: 65_536, hashes: [""], parts: { data: 1, spare: 1, hashes: [""] } };
	const file = new SplitSource(parts, manifest, clock);
	const read = () => file.read("", { version: "", offset: 0, length: 5 }, noTimeout);
	const reading = read();
	clock.advance(1_000);
	expect(Buffer.from(await reading).toString()).toBe("hello");
	expect(Buffer.from(await read()).toString()).toBe("hello");
	expect(asked).toEqual([0, 1, 1]);
});

it("parts of version 1 are read", async () => {
	const folder = mkdtempSync(join(tmpdir(), "skein-parts-"));
	const write = (name: string, content: string | Buffer): string => {
		writeFileSync(join(folder, name), content);
		return `file:${join(folder, name)}`;
	};
	const manifest = write(
		"manifest",
		JSON.stringify({
			what: "skein-manifest",
			version: 1,
			size: 5,
			modified: 0,
			block: 65536,
			hashes: ["2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"],
			parts: { data: 2, spare: 1, hashes: ["4c9567e8be976107dadaaf1b4fb89b6c46a7aa66469520452c2fa6892ad8c1ea"] },
		}),
	);
	// Another implementation computed the last part.
	const parts = [`file:${join(folder, "lost")}`, write("2", ""), write("3", Buffer.from("34bc3636b9", "hex"))];
	vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	await using file = await openFile(parts, { manifest });
	expect(Buffer.from(await file.read(0, 10)).toString()).toBe("hello");
	vi.restoreAllMocks();
	rmSync(folder, { recursive: true });
});

it.each(["4", "0+2", "4+17", "x"])("a file cannot be split into %j parts", async (parts) => {
	await expect(splitFile("file:x", { parts, out: "." })).rejects.toMatchObject({ code: "SKEIN_CONFIG_INVALID" });
});
