// Tests which timers a finished program can pause, and for how long.
import type { RunningTask } from "@skein/runtime/seam";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { ActorCell, ActorTurn } from "../src/actor-cell.js";
import { ActorTimer } from "../src/actor-timer.js";
import { awaitMessages } from "../src/last-messages.js";
import { ThreadSession } from "../src/thread-session.js";

// These register functions whose ids the installed package has taken.
vi.mock("../src/identity/sent-tells.js", () => ({}));
vi.mock("../src/identity/move-out.js", () => ({}));
vi.mock("../src/pending-tells.js", () => ({}));
vi.mock("../src/state/saved-fields.js", () => ({}));
vi.mock("../src/describe-cells.js", () => ({ cellsOn: () => new Map() }));
vi.mock("../src/message-limits.js", () => ({
	classLimits: () => ({ timeout: 0, mailbox: 10 }),
	toPromise: (value: unknown) => value,
}));
// No actor ends in these tests.
vi.mock("../src/dispose-actor.js", () => ({ dispose: () => new Promise(() => undefined) }));

const [KEYED, SPAWNED] = ["Cart\nann", "a/1"];

/** Starts a timer of 20 ms in a session that is paused for 100 ms. */
function startPaused(id: string, repeats = true, hasSent = true) {
	const clock = createVirtualClock();
	const start = clock.now();
	const ticks: number[] = [];
	const successor = () => ({ enter: (run: () => unknown) => run() });
	const task = { clock, node: "a", successor } as unknown as RunningTask;
	const stay = new ThreadSession("a", 0, task);
	const cell = new ActorCell({ id, name: "Cart", node: "a", generation: 1, of: class {}, stay });
	stay.add(cell);
	if (hasSent) new ActorTurn(cell, task).onCall();
	const timer = new ActorTimer({ cell, task, delay: 20, repeats, run: () => void ticks.push(clock.now() - start) });
	stay.tickPause.start(100);
	return { clock, ticks, stay, timer, cell, task };
}

it.each([
	["delays the periodic timer of a keyed actor until it expires", KEYED, true, true, 100],
	["does not delay an actor that has sent nothing", KEYED, true, false, 20],
	["delays a single timer of a keyed actor, too", KEYED, false, true, 100],
	["does not delay the periodic timer of a spawned actor", SPAWNED, true, true, 20],
])("a pause %s", async (_, id, repeats, hasSent, first) => {
	const { clock, ticks } = startPaused(id, repeats, hasSent);
	await clock.advance(110);
	expect(ticks[0]).toBe(first);
});

it("a held tick runs at once when the ticks resume", async () => {
	const { clock, ticks, stay } = startPaused(KEYED);
	await clock.advance(45);
	stay.tickPause.end();
	expect([ticks, stay.tickPause.isOn]).toEqual([[45], false]);
});

it("a held tick runs before its actor stops, and the others stay paused", async () => {
	const { clock, ticks, stay, cell, task } = startPaused(KEYED);
	await clock.advance(45);
	void cell.stop(false, task);
	expect([ticks, stay.tickPause.isOn]).toEqual([[45], true]);
});

it.each([
	["during the pause", false],
	["after the pause", true],
])("a stop %s rejects the queued calls, but not a tick that the pause has delayed", async (_, hasEnded) => {
	const { clock, ticks, stay, cell, task } = startPaused(KEYED);
	await clock.advance(45);
	const running = Promise.withResolvers<void>();
	cell.send(new ActorTurn(cell, task), () => running.promise, []);
	const queued = cell.send(new ActorTurn(cell, task), () => "ran", []);
	if (hasEnded) stay.tickPause.end();
	void cell.stop(false, task);
	void cell.stop(false, task);
	await expect(queued).rejects.toMatchObject({ code: "SKEIN_ACTOR_GONE" });
	running.resolve();
	await running.promise;
	expect(ticks).toEqual([45]);
});

it("a shutdown ends the pause while all actors still take messages", async () => {
	const { clock, ticks, stay, task } = startPaused(KEYED);
	await clock.advance(45);
	await awaitMessages(stay, task);
	expect([ticks, stay.tickPause.isOn]).toEqual([[45], false]);
});

it.each([undefined, "short"] as const)("a held tick runs when a shutdown stops its actor, in mode %s", async (mode) => {
	const { clock, ticks, stay, task } = startPaused(KEYED);
	await clock.advance(45);
	void stay.leave(task, mode);
	expect(ticks).toEqual([45]);
});

it("a timer that is cancelled during a pause never ticks", async () => {
	const { clock, ticks, timer } = startPaused(KEYED);
	await clock.advance(45);
	timer.cancel();
	await clock.advance(200);
	expect(ticks).toEqual([]);
});

it("a held tick does not run when the program ends, because its receivers stop", async () => {
	const { clock, ticks, stay, task } = startPaused(KEYED);
	await clock.advance(45);
	void stay.leave(task, "finished");
	await clock.advance(200);
	expect(ticks).toEqual([]);
});
