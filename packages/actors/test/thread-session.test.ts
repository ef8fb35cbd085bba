import { realClock } from "@skein/kernel";
import { findLoopActivity, type RunningTask } from "@skein/runtime/seam";
import { expect, it, onTestFinished, vi } from "vitest";
import { ActorCell, ActorTurn } from "../src/actor-cell.js";
import { ThreadSession } from "../src/thread-session.js";

// These register functions whose ids the installed package has taken.
vi.mock("../src/identity/sent-tells.js", () => ({ findTellsLeft: () => undefined }));
vi.mock("../src/identity/move-out.js", () => ({}));
vi.mock("../src/pending-tells.js", () => ({}));
vi.mock("../src/describe-cells.js", () => ({ cellsOn: () => new Map() }));
vi.mock("@skein/runtime/seam", async (original) => ({
	...(await original<object>()),
	findLoopActivity: vi.fn(async () => "idle"),
}));

it("an exit that is queued when the node's grace period nears its end still reaches the home", async () => {
	const stopping = new AbortController();
	const task = { ownSignal: stopping.signal, aborted: false } as RunningTask;
	const session = new ThreadSession("a", 0, task);
	const exits = session.exits(task);
	await exits.next();
	session.ended({ id: "1", node: "a" } as ActorCell, { reason: "stopped" });
	stopping.abort();
	expect([(await exits.next()).value, (await exits.next()).done]).toEqual([["1"], true]);
});

it("a thread is not idle if a method has left the start of a server to the next tick", async () => {
	onTestFinished(() => void vi.mocked(findLoopActivity).mockResolvedValue("idle"));
	const session = new ThreadSession("a", 0, { clock: realClock } as RunningTask);
	expect(await session.findIdleMark()).toBe(true);
	process.nextTick(() => vi.mocked(findLoopActivity).mockResolvedValue("busy"));
	expect(await session.findIdleMark()).toBe(false);
});

it("the mark of a thread changes with each message from a spawned actor, also one that has ended since", async () => {
	const task = { clock: realClock, node: "a" } as RunningTask;
	const stay = new ThreadSession("a", 0, task);
	const cell = new ActorCell({ id: "a/1", name: "Cart", node: "a", generation: 1, of: class {}, stay });
	stay.add(cell);
	const marks = [await stay.findIdleMark(true)];
	// It only receives this one, perhaps from the timer of a keyed actor.
	new ActorTurn(cell, task);
	marks.push(await stay.findIdleMark(true));
	new ActorTurn(cell, task).onCall();
	marks.push(await stay.findIdleMark(true));
	new ActorTurn(cell, task).onCall();
	stay.ended(cell, undefined);
	marks.push(await stay.findIdleMark(true));
	expect(marks.map((mark) => marks.indexOf(mark))).toEqual([0, 0, 2, 3]);
	// A program of 0.3.0 asks without the flag.
	expect(await stay.findIdleMark()).toBe(true);
});

it("the mark of a thread stays if an idle actor sends again without a new message, as an unreferenced timer does", async () => {
	const task = { clock: realClock, node: "a" } as RunningTask;
	const stay = new ThreadSession("a", 0, task);
	const cell = new ActorCell({ id: "a/1", name: "Cart", node: "a", generation: 1, of: class {}, stay });
	stay.add(cell);
	const start = new ActorTurn(cell, task);
	const send = () => {
		start.onCall();
		return stay.findIdleMark(true);
	};
	const marks = [await send(), await send()];
	// This message wakes a loop that the first one has left behind.
	new ActorTurn(cell, task);
	marks.push(await send());
	expect(marks.map((mark) => marks.indexOf(mark))).toEqual([0, 0, 2]);
});
