import type { RunningTask } from "@skein/runtime/seam";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { IdleWatch } from "../src/identity/idle-watch.js";

const TIMEOUT = 800;

function createThread() {
	const clock = createVirtualClock();
	const schedule = vi.spyOn(clock, "schedule");
	const stay = {};
	const stops: unknown[] = [];
	const createTask = (context?: unknown) => ({ clock, context, successor: () => createTask(context) });
	const watch = (key: string, of: object = Object, timeout = TIMEOUT) => {
		const stop = async (_: boolean, { context }: RunningTask) => void stops.push([key, clock.now(), context]);
		const cell = { of, stay, isOpen: true, isIdle: true, hasHandledMessage: true, stop };
		return Object.assign(new IdleWatch(cell, timeout, createTask(`of ${key}`) as unknown as RunningTask), { cell });
	};
	return { clock, schedule, stops, watch };
}

it("each idle actor ends at its own time, in the context of its own activation", () => {
	const { clock, stops, watch } = createThread();
	const start = clock.now();
	const [called, busy] = [watch("called"), watch("busy")];
	busy.cell.isIdle = false;
	clock.advance(30);
	watch("later");
	watch("other class", Array, TIMEOUT / 2);
	clock.advance(320);
	called.called();
	clock.advance(10 * TIMEOUT);
	expect(stops).toEqual([
		["other class", start + 480, "of other class"],
		["later", start + 930, "of later"],
		["called", start + 1_200, "of called"],
	]);
});

it("actors share one timer, which stops when they have ended and starts with the next one", () => {
	const { clock, schedule, stops, watch } = createThread();
	for (const one of ["a", "b", "c"].map((key) => watch(key))) one.cancel();
	clock.advance(10 * TIMEOUT);
	expect([schedule.mock.calls.length, stops]).toEqual([1, []]);
	watch("d");
	clock.advance(10 * TIMEOUT);
	expect(stops).toHaveLength(1);
});

it("a short timeout does not end an actor while its first message may be in flight", () => {
	const { clock, stops, watch } = createThread();
	const start = clock.now();
	watch("new").cell.hasHandledMessage = false;
	clock.advance(10 * TIMEOUT);
	expect(stops).toEqual([["new", start + 5_000, "of new"]]);
});
