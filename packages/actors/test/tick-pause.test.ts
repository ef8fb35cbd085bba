// Tests which timers a finished program can pause, and for how long.
import type { RunningTask } from "@skein/runtime/seam";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { ActorCell, ActorTurn } from "../src/actor-cell.js";
import { ActorTimer } from "../src/actor-timer.js";
import { stoppedBy } from "../src/callbacks.js";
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

interface Setup {
	readonly id?: string;
	/** `loop`: each tick starts the next. `debounce`: a message starts each, and both send. */
	readonly kind?: "every" | "loop" | "debounce";
	/** How many of the ticks send something, from the first. */
	readonly sends?: number;
}

/** Starts a timer of 20 ms, and pauses its session for 100 ms after its second tick. `ticks` has the times of the later ones, from then on. */
async function startPaused({ id = KEYED, kind = "every", sends = Infinity }: Setup = {}) {
	const clock = createVirtualClock();
	const pausedAt = clock.now() + 40;
	const ticks: number[] = [];
	const successor = () =>
		({ clock, node: "a", successor, enter: (run: () => unknown) => run() }) as unknown as RunningTask;
	const task = successor();
	const stay = new ThreadSession("a", 0, task);
	const cell = new ActorCell({ id, name: "Cart", node: "a", generation: 1, of: class {}, stay });
	stay.add(cell);
	const start = () => new ActorTimer({ cell, task, delay: 20, repeats: kind === "every", run });
	// All sends have the context of one earlier message, like those of a loop that the ticks wake.
	const sender = new ActorTurn(cell, successor());
	const startByMessage = () =>
		new ActorTurn(cell, successor()).run(() => {
			sender.onCall();
			return start();
		}, []) as ActorTimer;
	let count = 0;
	function run(): void {
		if (clock.now() > pausedAt) ticks.push(clock.now() - pausedAt);
		if (kind === "loop") start();
		if (count++ < sends) sender.onCall();
		if (kind === "debounce") startByMessage();
	}
	const timer = startByMessage();
	await clock.advance(40);
	stay.tickPause.start(100);
	return { clock, ticks, stay, timer, cell, task };
}

it.each<[string, Setup, number]>([
	["delays the periodic timer of a keyed actor until it expires", {}, 100],
	["delays a timer whose ticks send only now and then", { sends: 1 }, 100],
	["delays a loop of single timers", { kind: "loop" }, 100],
	["does not delay a timer whose ticks have sent nothing, although its actor has", { sends: 0 }, 20],
	["does not delay a loop that has sent nothing", { kind: "loop", sends: 0 }, 20],
	["does not delay a single timer that a message has started", { kind: "debounce" }, 20],
	["does not delay the periodic timer of a spawned actor", { id: SPAWNED }, 20],
])("a pause %s", async (_, setup, first) => {
	const { clock, ticks } = await startPaused(setup);
	await clock.advance(110);
	expect(ticks[0]).toBe(first);
});

it("a held tick runs at once when the ticks resume", async () => {
	const { clock, ticks, stay } = await startPaused();
	await clock.advance(45);
	stay.tickPause.end();
	expect([ticks, stay.tickPause.isOn]).toEqual([[45], false]);
});

it("a held tick runs before its actor stops, and the others stay paused", async () => {
	const { clock, ticks, stay, cell, task } = await startPaused();
	await clock.advance(45);
	void cell.stop(false, task);
	expect([ticks, stay.tickPause.isOn]).toEqual([[45], true]);
});

it.each([
	["during the pause", false],
	["after the pause", true],
])("a stop %s rejects the queued calls, but not a tick that the pause has delayed", async (_, hasEnded) => {
	const { clock, ticks, stay, cell, task } = await startPaused();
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

it("an actor that stops itself runs no held tick afterwards, which could store the state that it has deleted", async () => {
	const { clock, ticks, cell, task } = await startPaused();
	await clock.advance(45);
	const running = Promise.withResolvers<void>();
	const closing = new ActorTurn(cell, task);
	cell.send(closing, () => running.promise, []);
	stoppedBy.set(cell, closing.number);
	void cell.stop(false, task);
	running.resolve();
	await clock.advance(200);
	expect(ticks).toEqual([]);
});

it("a shutdown ends the pause while all actors still take messages", async () => {
	const { clock, ticks, stay, task } = await startPaused();
	await clock.advance(45);
	await awaitMessages(stay, task);
	expect([ticks, stay.tickPause.isOn]).toEqual([[45], false]);
});

it.each([undefined, "short"] as const)("a held tick runs when a shutdown stops its actor, in mode %s", async (mode) => {
	const { clock, ticks, stay, task } = await startPaused();
	await clock.advance(45);
	void stay.leave(task, mode);
	expect(ticks).toEqual([45]);
});

it("a timer that is cancelled during a pause never ticks", async () => {
	const { clock, ticks, timer } = await startPaused();
	await clock.advance(45);
	timer.cancel();
	await clock.advance(200);
	expect(ticks).toEqual([]);
});

it("a held tick does not run when the program ends, because its receivers stop", async () => {
	const { clock, ticks, stay, task } = await startPaused();
	await clock.advance(45);
	void stay.leave(task, "finished");
	await clock.advance(200);
	expect(ticks).toEqual([]);
});
