// Tests the warnings of a process that waits for runs which cannot continue.
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it, vi } from "vitest";
import { ResultWatch } from "../src/result-watch.js";
import type { RunStore } from "../src/run-store.js";

it("a drained queue is reported once, each check reads few runs, and checks end with the waits", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const find = vi.fn(async (id: string) => ({ function: "sell", status: Number(id) < 25 ? "running" : "waiting" }));
	const store = { find, isDrained: async () => true } as unknown as RunStore;
	const timers: (() => void)[] = [];
	const schedule = (_: number, callback: () => void) => {
		timers.push(callback);
		return { cancel: () => undefined };
	};
	const watch = new ResultWatch({ use: (ask) => ask(store) }, { now: () => 0, schedule });
	const ends: (() => void)[] = [];
	for (let id = 0; id < 30; id += 1) watch.add(`${id}`, new Promise<void>((resolve) => ends.push(resolve)));
	const reads = async (): Promise<number> => {
		find.mockClear();
		timers.shift()!();
		await nextTurn();
		return find.mock.calls.length;
	};
	expect([await reads(), await reads(), await reads()]).toEqual([1, 20, 10]);
	expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining("25 of sell: the queue is drained")]);
	for (const end of ends) end();
	expect([await reads(), timers]).toEqual([0, []]);
});
