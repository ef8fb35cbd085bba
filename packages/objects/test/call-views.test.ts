// Tests which collections free the views of output arrays. It needs Linux and koffi.
import { expect, it, vi } from "vitest";
import { reserveCallView, viewBudget } from "../src/call-views.js";
import { collectAll } from "../src/collect-garbage.js";
import { lendOutputFile } from "../src/output-file.js";

vi.mock(import("../src/collect-garbage.js"), async (original) => ({
	...(await original()),
	collectAll: vi.fn(),
	collectEventually: vi.fn(),
}));
vi.mock(import("@skein/kernel"), async (original) => {
	const kernel = await original();
	return { ...kernel, findMachine: () => ({ ...kernel.findMachine(), memory: 2 ** 31, cores: 1 }) };
});

/** Returns whether the array had the contents of an earlier one. */
function useOutput(): boolean {
	const memory = lendOutputFile(1_100_000, "tenant")!;
	const array = new Uint8Array(memory.buffer, memory.byteOffset, 1);
	const isReused = array[0] === 7;
	array[0] = 7;
	memory.release();
	return isReused;
}

it("the memory of short-lived arrays is reused without a full collection", () => {
	const reused = Array.from({ length: 200 }, useOutput).filter(Boolean);
	expect(reused.length).toBeGreaterThan(100);
});

it("views that survive minor collections cause a full one when they reach the budget", () => {
	vi.mocked(collectAll).mockClear();
	const reserve = () => reserveCallView("read")(viewBudget() / 4);
	const held = [reserve(), reserve(), reserve()];
	expect(collectAll).not.toHaveBeenCalled();
	held.push(reserve());
	expect(collectAll).toHaveBeenCalledOnce();
	expect(held).not.toContain(undefined);
});
