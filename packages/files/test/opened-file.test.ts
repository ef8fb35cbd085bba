// Tests what an open file requests from its source, what it keeps, and how long it waits. The test plays the source and
// controls the clock.

import { type IdleTimer, KeepAlive, type ReadOrder } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { describe, expect, it, vi } from "vitest";
import { BlockCache } from "../src/cache/block-cache.js";
import { fileError } from "../src/file-error.js";
import { OpenedFile } from "../src/read/opened-file.js";
import { Bandwidth } from "../src/read/read-ahead.js";

const BLOCK = 64 * 1024;
const turn = () => new Promise((next) => setImmediate(next));

interface Played {
	readonly blocks: number;
	readonly limit?: number;
	/** Bytes per second. */
	readonly perSecond?: number;
	readonly answer?: (order: ReadOrder, idleTimer: IdleTimer) => Promise<Uint8Array>;
}

/** Byte `n` of the file is `n % 251`. */
function bytesOf(offset: number, length: number): Uint8Array {
	const first = Uint8Array.from({ length: 251 }, (_, i) => (offset + i) % 251);
	return new Uint8Array(Buffer.alloc(length, first));
}

function open({ blocks, limit = 100 * BLOCK, perSecond = Number.POSITIVE_INFINITY, answer }: Played) {
	const clock = createVirtualClock();
	const asked: number[] = [];
	/** The blocks of each request. */
	const ranges: number[] = [];
	const cache = new BlockCache(limit);
	const size = blocks * BLOCK - 5;
	const state = { kind: "file", size, modified: 0, version: "1" } as const;
	const source = {
		isHere: false,
		nameOf: () => "skein://far/data/x",
		stat: async () => state,
		list: async () => [],
		async read(_: string, order: ReadOrder, idleTimer: IdleTimer) {
			ranges.push(Math.ceil(order.length / BLOCK));
			for (let at = 0; at < order.length; at += BLOCK) asked.push((order.offset + at) / BLOCK);
			return answer?.(order, idleTimer) ?? bytesOf(order.offset, order.length);
		},
		close: async () => undefined,
	};
	const options = {
		source,
		path: "",
		address: "skein://far/data/x",
		state,
		cache,
		block: BLOCK,
		timeout: 30_000,
		bandwidth: new Bandwidth(perSecond, clock),
		clock,
	};
	return { file: new OpenedFile(options), options, asked, ranges, cache, clock, size };
}

describe("an opened file", () => {
	it("gets a block that another mount was fetching when it was closed", async () => {
		const answer = vi.fn(async ({ offset, length }: ReadOrder) => bytesOf(offset, length));
		answer.mockReturnValueOnce(new Promise(() => undefined));
		const { file, options } = open({ blocks: 2, answer });
		const closing = new AbortController();
		const ofClosed = new OpenedFile({ ...options, signal: closing.signal }).read(0, 3);
		await turn();
		const joined = file.read(0, 3);
		closing.abort();
		await expect(ofClosed).rejects.toThrow("was closed");
		expect(await joined).toEqual(bytesOf(0, 3));
	});

	it("that is read once comes in ranges that grow, several at a time, and not through the cache", async () => {
		const { file, size, ranges, cache } = open({ blocks: 60 });
		const pieces: Uint8Array[] = [];
		const under: number[] = [];
		for await (const piece of file.stream({ start: 7, once: true })) under.push(ranges.length - pieces.push(piece));
		expect(Buffer.concat(pieces).equals(bytesOf(7, size - 7))).toBe(true);
		expect([ranges.length < 10, Math.max(...under) > 0, cache.bytes]).toEqual([true, true, 0]);
	});

	it("returns any range, across block boundaries, and fewer bytes at its end", async () => {
		const { file, size } = open({ blocks: 20 });
		for (const [offset, length] of [
			[0, 10],
			[BLOCK - 3, 6],
			[BLOCK, BLOCK],
			[5, 18 * BLOCK],
			[size - 4, 100],
		] as const)
			expect(Buffer.compare(await file.read(offset, length), bytesOf(offset, Math.min(length, size - offset)))).toBe(0);
		expect(await file.read(size, 10)).toHaveLength(0);
		expect(await file.read(size + 10, 10)).toHaveLength(0);
		await expect(file.read(-1, 10)).rejects.toMatchObject({ code: "SKEIN_FILES_INVALID" });
	});

	it("fetches a block once for concurrent readers", async () => {
		const { file, asked } = open({ blocks: 20 });
		await Promise.all(Array.from({ length: 100 }, (_, i) => file.read(7 * BLOCK + i, 10)));
		expect(asked.filter((block) => block === 7)).toEqual([7]);
	});

	it("reads ahead for a sequential reader, and fetches awaited blocks first", async () => {
		const { file, asked } = open({ blocks: 20 });
		for (let offset = 0; offset < 3 * BLOCK; offset += BLOCK) await file.read(offset, BLOCK);
		await turn();
		expect(asked.slice(0, 2)).toEqual([0, 1]);
		expect(asked.length).toBeGreaterThan(4);
		expect(asked).toEqual(asked.map((_, i) => i));
	});

	it("that is read in order comes in ranges that grow, and keeps no more of them than the limit", async () => {
		const { file, size, asked, ranges, cache } = open({ blocks: 120, limit: 64 * BLOCK });
		const memory = new Set<ArrayBufferLike>();
		for (let offset = 0; offset < size; offset += BLOCK) {
			const bytes = await file.look(offset, BLOCK);
			expect(Buffer.compare(bytes, bytesOf(offset, Math.min(BLOCK, size - offset)))).toBe(0);
			memory.add(bytes.buffer);
		}
		expect(asked).toEqual(Array.from({ length: 120 }, (_, i) => i));
		expect([ranges[0], Math.max(...ranges), ranges.length < 25, memory.size]).toEqual([1, 8, true, ranges.length]);
		// One block of each range is used again. It must not keep its whole range in memory.
		const kept = () => asked.slice(0, 120).filter((block) => file.has(block * BLOCK, 1));
		const again = kept().filter((block) => block % 8 === 0);
		for (const block of [...again.reverse(), 40, 30, 20, 10, 0]) await file.read(block * BLOCK, 1);
		const held = new Set<ArrayBufferLike>();
		for (const block of kept().sort((a, b) => (a % 3) - (b % 3))) held.add((await file.look(block * BLOCK, 1)).buffer);
		expect([...held].reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThanOrEqual(cache.limit);
	});

	it("does not read ahead for random access", async () => {
		const { file, asked } = open({ blocks: 20 });
		for (const block of [3, 11, 5, 17, 0, 9]) await file.read(block * BLOCK, 100);
		await turn();
		expect(asked).toEqual([3, 11, 5, 17, 0, 9]);
	});

	it("fetches one block ahead on a slow connection, so that nobody waits behind many", async () => {
		const { file, asked, clock } = open({
			blocks: 20,
			answer: async ({ offset, length }) => {
				clock.advance(2_000);
				return bytesOf(offset, length);
			},
		});
		for (let offset = 0; offset < 5 * BLOCK; offset += BLOCK) await file.read(offset, BLOCK);
		await turn();
		expect(asked).toEqual([0, 1, 2, 3, 4, 5]);
	});

	it("caches the most recently used bytes, up to the limit", async () => {
		const { file, asked, cache } = open({ blocks: 20, limit: 3 * BLOCK });
		for (const block of [0, 4, 8, 0, 12, 0]) await file.read(block * BLOCK, 1);
		expect(cache.bytes).toBe(3 * BLOCK);
		expect(asked).toEqual([0, 4, 8, 12]);
		await file.read(4 * BLOCK, 1);
		expect(asked).toEqual([0, 4, 8, 12, 4]);
	});

	it("fetches no more bytes per second than its bandwidth, and waits for none that it has", async () => {
		const { file, asked, clock } = open({ blocks: 20, perSecond: BLOCK });
		await file.read(0, 1);
		const reading = Promise.all([5, 9, 0].map((block) => file.read(block * BLOCK, 1)));
		for (const seen of [[0], [0, 5], [0, 5, 9]]) {
			await turn();
			expect(asked).toEqual(seen);
			clock.advance(1_000);
		}
		expect(await reading).toHaveLength(3);
	});

	it.each([
		["one block", (file: OpenedFile) => file.read(5 * BLOCK, 1)],
		["two blocks", (file: OpenedFile) => file.read(5 * BLOCK, BLOCK + 1)],
		["a stream", (file: OpenedFile) => file.stream({ once: true }).getReader().read()],
	])("keeps the process alive while a read of %s waits for bandwidth, and not for the read-ahead", async (_, read) => {
		const { file, clock } = open({ blocks: 20, perSecond: BLOCK });
		await file.read(15 * BLOCK, 1);
		using hold = vi.spyOn(KeepAlive.prototype, "hold");
		using close = vi.spyOn(KeepAlive.prototype, "close");
		const holders = () => hold.mock.calls.length - close.mock.calls.length;
		const reading = read(file);
		await turn();
		expect(holders()).toBe(1);
		clock.advance(2_000);
		await reading;
		expect(holders()).toBe(0);
	});

	it.each([false, true])("cancels its read-ahead when it is closed, but not a read (once: %s)", async (once) => {
		const stalled: AbortSignal[] = [];
		const answer = vi.fn(async ({ offset, length }: ReadOrder, { signal }: IdleTimer) =>
			offset === 0 ? bytesOf(0, length) : new Promise<never>(() => stalled.push(signal)),
		);
		const { file } = open({ blocks: 20, answer });
		const reader = file.stream({ once }).getReader();
		await reader.read();
		const next = reader.read();
		await turn();
		answer.mockImplementation(async ({ offset, length }) => bytesOf(offset, length));
		await file.close();
		await turn();
		expect(new Set(stalled.map(({ aborted }) => aborted))).toEqual(new Set([true]));
		expect((await next).value?.subarray(0, 9)).toEqual(bytesOf(BLOCK, 9));
	});

	it("gives bytes that the caller may change", async () => {
		const { file } = open({ blocks: 2 });
		(await file.read(0, 100)).fill(0);
		for await (const piece of file.stream()) piece.fill(0);
		expect(await file.read(0, 100)).toEqual(bytesOf(0, 100));
	});

	it("fails with ETIMEDOUT when no data comes for as long as the limit, and tells the source to stop", async () => {
		let idleTimer: IdleTimer | undefined;
		const { file, clock } = open({
			blocks: 2,
			answer: (_, given) => {
				idleTimer = given;
				return new Promise(() => undefined);
			},
		});
		const reading = file.read(0, 10);
		reading.catch(() => undefined);
		await turn();
		clock.advance(29_000);
		idleTimer?.heard();
		clock.advance(29_000);
		expect(idleTimer?.signal.aborted).toBe(false);
		clock.advance(1_000);
		await expect(reading).rejects.toMatchObject({ code: "SKEIN_FILES_TIMEOUT", details: { errno: "ETIMEDOUT" } });
		expect(idleTimer?.signal.aborted).toBe(true);
		expect(clock.pending).toBe(0);
	});

	it("retries with backoff while the source is failing, and not when the file changed", async () => {
		const busy = (retryIn: number) => fileError("EIO", "503", undefined, { retryIn });
		const errors = [busy(0), busy(7_000), busy(0), fileError("ESTALE", "changed")];
		const { file, asked, clock } = open({
			blocks: 9,
			answer: async ({ offset, length }) => {
				const error = errors.shift();
				if (error !== undefined) throw error;
				return bytesOf(offset, length);
			},
		});
		const reading = file.read(0, 3);
		reading.catch(() => undefined);
		const counts: number[] = [];
		for (const pause of [0, 200, 6_000, 1_000, 800]) {
			clock.advance(pause);
			await turn();
			counts.push(asked.length);
		}
		expect(counts).toEqual([1, 2, 2, 3, 4]);
		await expect(reading).rejects.toMatchObject({ code: "SKEIN_FILES_CHANGED" });
		expect(await file.read(0, 3)).toEqual(bytesOf(0, 3));
	});

	it("fails with the error of its source when the outage lasts longer than the limit", async () => {
		const { file, asked, clock } = open({
			blocks: 2,
			answer: async () => {
				throw fileError("EIO", "the store answers 503", undefined, { retryIn: 0 });
			},
		});
		let error: unknown;
		const reading = file.read(0, 10).catch((reason: unknown) => {
			error = reason;
		});
		for (let seconds = 0; error === undefined && seconds < 40; seconds += 1) {
			await turn();
			clock.advance(1_000);
		}
		await reading;
		expect(error).toMatchObject({ code: "SKEIN_FILES_SOURCE", message: "EIO: the store answers 503" });
		expect(clock.now()).toBeGreaterThan(24_000);
		expect(asked.length).toBeGreaterThan(8);
		expect(clock.pending).toBe(0);
	});

	it("is streamed from any offset", async () => {
		const { file, size } = open({ blocks: 5 });
		const pieces: Uint8Array[] = [];
		for await (const piece of file.stream({ start: BLOCK + 7 })) pieces.push(piece);
		expect(Buffer.compare(Buffer.concat(pieces), bytesOf(BLOCK + 7, size - BLOCK - 7))).toBe(0);
	});
});

it("`look` does not copy across blocks that arrived in one range", async () => {
	const { file } = open({ blocks: 30 });
	let views = 0;
	for (let offset = 7; offset < 28 * BLOCK; offset += BLOCK) {
		const bytes = await file.look(offset, BLOCK);
		expect(Buffer.compare(bytes, bytesOf(offset, BLOCK))).toBe(0);
		if (bytes.buffer.byteLength > BLOCK) views += 1;
	}
	expect(views).toBeGreaterThan(10);
});

it("the lines of a range fetch only the head of the file and the blocks around the range", async () => {
	const answer = async ({ length }: ReadOrder) => new Uint8Array(Buffer.alloc(length, `${"a".repeat(1_023)}\n`));
	const { file, asked } = open({ blocks: 60, answer });
	let count = 0;
	for await (const _ of file.lines({ start: 20 * BLOCK + 5, end: 22 * BLOCK + 5 })) count += 1;
	expect([count, asked]).toEqual([128, [0, 20, 21, 22, 23]]);
});
