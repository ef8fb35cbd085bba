import { expect, it } from "vitest";
import { MapPacer } from "../src/map/map-pacer.js";
import type { MapOptions } from "../src/map/map-types.js";

const pacerOf = (options: MapOptions = {}): MapPacer => Object.assign(new MapPacer(options), { threads: 2 });

/** The sizes of this many chunks in a row. */
const sizesOf = (pacer: MapPacer, itemMs: number, chunks: number): number[] =>
	Array.from({ length: chunks }, () => {
		const size = pacer.chunkSize();
		pacer.ran(size, size * itemMs);
		return size;
	});

/** How many calls of one item it allows in flight. */
function windowOf(pacer: MapPacer, areWaiting = false): number {
	let calls = 0;
	while (pacer.freeCapacity({ calls, waiting: areWaiting ? calls : 0, items: calls }) > 0) calls += 1;
	return calls;
}

it("grows chunks fourfold up to a millisecond, and shrinks them at once when items get slow", () => {
	const pacer = pacerOf();
	expect(sizesOf(pacer, 1 / 128, 6)).toEqual([1, 4, 16, 64, 128, 128]);
	expect(sizesOf(pacer, 5, 2)).toEqual([128, 1]);
});

it("shrinks chunks near the end", () => {
	const pacer = pacerOf();
	sizesOf(pacer, 1 / 128, 6);
	expect([10_000, 400, 100, 10].map((left) => pacer.chunkSize(left))).toEqual([128, 100, 25, 16]);
});

it("starts the last items a few at a time if items wait, because they may compute afterwards", () => {
	const pacer = pacerOf();
	pacer.usedThread(0.01);
	const unstarted = (left: number): number => {
		let count = 0;
		while (pacer.freeCapacity({ calls: 500 + count, waiting: 500, items: 500 + count }, left) > 0) count += 1;
		return count;
	};
	expect([10_000, 320, 20].map(unstarted)).toEqual([128, 20, 4]);
});

it("does not try larger chunks for a while after items could not share one", () => {
	const pacer = pacerOf();
	pacer.cut(1);
	expect(sizesOf(pacer, 0.001, 40).indexOf(4)).toBe(33);
});

it("returns to the size that could share a call after one slow chunk", () => {
	const pacer = pacerOf();
	pacer.cut(700);
	pacer.ran(10, 1);
	expect(sizesOf(pacer, 0.001, 6)).toEqual([10, 40, 160, 640, 700, 700]);
});

it("sends few chunks of an array while they are much too small", () => {
	const pacer = pacerOf();
	const allowsFifth = (left?: number): boolean => pacer.freeCapacity({ calls: 4, waiting: 0, items: 4 }, left) > 0;
	sizesOf(pacer, 0.001, 2);
	expect([allowsFifth(50_000), allowsFifth()]).toEqual([false, true]);
	sizesOf(pacer, 0.001, 2);
	expect(allowsFifth(50_000)).toBe(true);
	sizesOf(pacer, 0.0001, 1);
	pacer.cut(1);
	expect(allowsFifth(50_000)).toBe(true);
});

it("keeps the size that the user chose", () => {
	expect(sizesOf(pacerOf({ chunk: 50 }), 1, 3)).toEqual([50, 50, 50]);
});

it("has two long calls in flight for each thread, and more short ones", () => {
	const pacer = pacerOf({ chunk: 1 });
	expect(windowOf(pacer)).toBe(4);
	sizesOf(pacer, 0.01, 1);
	expect(windowOf(pacer)).toBe(128);
});

it("queues no item behind one that may use up its timeout", () => {
	const pacer = Object.assign(pacerOf(), { timeout: 150, allowsChunks: false });
	sizesOf(pacer, 100, 1);
	expect(windowOf(pacer)).toBe(2);
	sizesOf(pacer, 10, 20);
	expect(windowOf(pacer)).toBe(4);
});

it("queues at most one item with a timeout for each thread, however short the earlier ones were", () => {
	const pacer = Object.assign(pacerOf(), { timeout: 150, allowsChunks: false });
	sizesOf(pacer, 0.01, 100);
	expect(windowOf(pacer)).toBe(4);
});

it("limits items that wait by the concurrency, and by default also by their size", () => {
	expect(windowOf(pacerOf({ concurrency: 5_000 }), true)).toBe(5_000);
	const pacer = pacerOf();
	expect(windowOf(pacer, true)).toBe(1_024);
	pacer.sentBytes(2 ** 20);
	expect(windowOf(pacer, true)).toBe(65);
});

it("runs less far ahead of its reader if the results are large", () => {
	const pacer = pacerOf();
	expect([0, 500, 10 ** 6].map((read) => pacer.ahead("ofBusyReader", read))).toEqual([64, 500, 32_768]);
	pacer.receivedBytes(2 ** 22);
	expect(pacer.ahead("ofWaitingReader", 10 ** 6)).toBe(16);
});

it("takes no more items for a chunk than a call can have, because the rest is copied for each further call", () => {
	expect(pacerOf({ chunk: 1_000_000 }).chunkSize()).toBe(12 * 1024 + 1);
});
