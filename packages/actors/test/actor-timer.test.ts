// Tests which timers a finished program can pause, and for how long.
import type { RunningTask } from "@skein/runtime/seam";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { ActorCell } from "../src/actor-cell.js";
import { ActorTimer } from "../src/actor-timer.js";
import { ThreadSession } from "../src/thread-session.js";

// These register functions whose ids the installed package has taken.
vi.mock("../src/identity/sent-tells.js", () => ({}));
vi.mock("../src/identity/move-out.js", () => ({}));
vi.mock("../src/pending-tells.js", () => ({}));
vi.mock("../src/describe-cells.js", () => ({ cellsOn: () => new Map() }));
vi.mock("../src/message-limits.js", () => ({ classLimits: () => ({ timeout: 0 }) }));

const [KEYED, SPAWNED] = ["Cart\nann", "a/1"];

/** Starts a timer of 20 ms in a session that is paused for 100 ms. */
function startPaused(id: string, repeats: boolean) {
	const clock = createVirtualClock();
	const start = clock.now();
	const ticks: number[] = [];
	const successor = () => ({ enter: () => void ticks.push(clock.now() - start) });
	const task = { clock, node: "a", successor } as unknown as RunningTask;
	const stay = new ThreadSession("a", 0, task);
	const cell = new ActorCell({ id, name: "Cart", node: "a", generation: 1, of: class {}, stay });
	const timer = new ActorTimer({ cell, task, delay: 20, repeats, run: () => undefined });
	stay.pauseTicks(100);
	return { clock, ticks, stay, timer };
}

it.each([
	["delays the periodic timer of a keyed actor until it expires", KEYED, true, 100],
	["does not delay a single timer of a keyed actor", KEYED, false, 20],
	["does not delay the periodic timer of a spawned actor", SPAWNED, true, 20],
])("a pause %s", async (_, id, repeats, first) => {
	const { clock, ticks } = startPaused(id, repeats);
	await clock.advance(110);
	expect(ticks[0]).toBe(first);
});

it("a tick that is due follows within 10 ms when the timers resume", async () => {
	const { clock, ticks, stay } = startPaused(KEYED, true);
	await clock.advance(45);
	stay.pauseTicks(0);
	await clock.advance(10);
	expect(ticks).toEqual([50]);
});

it("a timer that is cancelled during a pause never ticks", async () => {
	const { clock, ticks, timer } = startPaused(KEYED, true);
	await clock.advance(45);
	timer.cancel();
	await clock.advance(200);
	expect(ticks).toEqual([]);
});
