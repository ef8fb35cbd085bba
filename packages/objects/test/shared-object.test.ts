// Tests when a thread that owns objects runs the garbage collector, which finds those that nobody refers to (U1).
import { setImmediate as nextTurn } from "node:timers/promises";
import { getHeapStatistics, type HeapInfo } from "node:v8";
import { realClock } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { collectGarbage, GC_TRIGGER_BYTES } from "../src/collect-garbage.js";
import type { HeldCall } from "../src/held-call.js";
import { SharedObject } from "../src/shared-object.js";

vi.mock(import("../src/collect-garbage.js"), async (original) => ({ ...(await original()), collectGarbage: vi.fn() }));
vi.mock(import("node:v8"), async (original) => ({ ...(await original()), getHeapStatistics: vi.fn() }));

const clock = createVirtualClock();
vi.spyOn(realClock, "schedule").mockImplementation(clock.schedule);

const setHeap = (bytes: number): void =>
	void vi.mocked(getHeapStatistics).mockReturnValue({ used_heap_size: bytes } as HeapInfo);
beforeEach(() => setHeap(10e6));

/** Creates an object, and returns a function that ends it. */
function own(): () => Promise<void> {
	const reports = new TransformStream();
	const held = { reports: reports.readable, drop: () => undefined } as unknown as HeldCall;
	new SharedObject({ id: "id", node: "a" }, 100, held);
	const end = async (): Promise<void> => {
		if (!reports.writable.locked) await reports.writable.getWriter().close();
		await nextTurn();
	};
	onTestFinished(async () => {
		await end();
		clock.advance(3_600_000);
	});
	return end;
}

function countCollections(milliseconds: number): number {
	vi.mocked(collectGarbage).mockClear();
	clock.advance(milliseconds);
	return vi.mocked(collectGarbage).mock.calls.length;
}

it("the collector runs every 5 s, however many objects there are", () => {
	own();
	own();
	expect([4_999, 1, 50_000].map(countCollections)).toEqual([0, 1, 10]);
	expect(collectGarbage).toHaveBeenLastCalledWith(GC_TRIGGER_BYTES);
});

it("the collector runs until the last object has ended, and again with the next one", async () => {
	const [endFirst, endLast] = [own(), own()];
	await endFirst();
	expect(countCollections(5_000)).toBe(1);
	await endLast();
	expect([countCollections(5_000), clock.pending]).toEqual([0, 0]);
	own();
	expect(countCollections(5_000)).toBe(1);
});

it("the collector runs less often in a large heap", () => {
	setHeap(1e9);
	own();
	expect([24_999, 2].map(countCollections)).toEqual([0, 1]);
});
