import { setImmediate as turn } from "node:timers/promises";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { findClaimer, RemoteSlot, type SlotOptions } from "../src/journal/remote-slot.js";

function restingSlot(respond: SlotOptions["send"]) {
	const task = { clock: createVirtualClock(), isOver: false, aborted: false };
	const [send, warn] = [vi.fn(respond), vi.fn()];
	const slot = new RemoteSlot(task, { send, warn });
	slot.countWaits(1);
	const pass = async (seconds: number): Promise<void> => {
		for (let second = 0; second < seconds; second += 1) await turn().then(() => task.clock.advance(1_000));
	};
	return { task, slot, send, warn, pass };
}

it("S1 a change waits for the request in flight, and the slot stays free while any wait is open", async () => {
	const { slot, send, pass } = restingSlot(async () => "here");
	slot.countWaits(-1);
	expect(send).toHaveBeenCalledOnce();
	await pass(1);
	for (const change of [1, 1, -1] as const) slot.countWaits(change);
	await pass(5);
	expect(send.mock.calls.map(([rests]) => rests)).toEqual([true, false, true]);
});

it("S2 a request that fails is retried until the attempt ends, with one warning", async () => {
	const { task, send, warn, pass } = restingSlot(() => Promise.reject("unreachable"));
	await pass(10);
	task.isOver = true;
	await pass(10);
	expect([send.mock.calls.length, warn.mock.calls, task.clock.pending]).toEqual([4, [["unreachable"]], 0]);
});

it("S3 the node that has claimed the run is searched for once", async () => {
	const { slot, send, pass } = restingSlot(async (_, forwards) => (forwards ? "other" : undefined));
	await pass(10);
	slot.countWaits(-1);
	expect(send.mock.calls.map(([, forwards]) => forwards)).toEqual([false, true, "other"]);
});

it("S3 a search stops at that node, and fails if it may have missed it", async () => {
	const nodes = Array.from({ length: 100 }, (_, index) => `${index}`);
	const ask = vi.fn(async (node: string) =>
		node === "0" ? Promise.reject("unreachable") : node === "9" ? node : undefined,
	);
	expect([await findClaimer(nodes, ask), ask.mock.calls.length]).toEqual(["9", 16]);
	await expect(findClaimer(["0", "1"], ask)).rejects.toBe("unreachable");
});
