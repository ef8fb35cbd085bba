import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { HostedSessions } from "../src/host-actor.js";
import { type EndingSession, endSessions } from "../src/program-end.js";

const never = () => new Promise<never>(() => undefined);
const session = (parts: Partial<EndingSession>): EndingSession => ({
	hasKeyedActors: true,
	leave: never,
	countUnsaved: never,
	...parts,
});
const dies = () => Promise.reject(new Error("the thread has exited"));

it.each<[string, EndingSession[], RegExp[]]>([
	["nothing if all is saved", [session({ leave: async () => undefined })], []],
	["an unknown number if a thread dies", [session({ leave: dies })], [/did not respond.* is unknown$/]],
	[
		"a lower bound if a thread is blocked",
		[session({}), session({ leave: async () => ({ states: 2 }) })],
		[/is unknown, and at least 2$/],
	],
	["nothing of states if that thread has only spawned actors", [session({ hasKeyedActors: false, leave: dies })], []],
	[
		"the states and tells of actors that are still busy after the grace period",
		[session({ countUnsaved: async () => ({ states: 1, tells: 3 }) })],
		[/unsaved changes of 1 actor are lost/, /3 tells/],
	],
])("the end of a program reports %s", async (_, sessions, expected) => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => warn.mockRestore());
	const clock = createVirtualClock();
	const ended = endSessions(sessions, { clock, countDeadLetter: () => undefined });
	for (let step = 0; step < 3; step += 1) {
		await new Promise(setImmediate);
		await clock.advance(10_000);
	}
	await ended;
	expect(warn.mock.calls.map(([message]) => message)).toEqual(expected.map((one) => expect.stringMatching(one)));
});

it("a node that stops does not count a thread that dies while it saves as having saved all", async () => {
	const hosted = new HostedSessions();
	hosted.set("home/1", { key: 0, ask: dies, endThread: () => undefined });
	await hosted.leave("moving", true);
	expect(await hosted.countUnsaved(createVirtualClock())).toMatchObject({ isPartial: true });
});

it("a request that is cancelled with the runtime does not make the last count unknown", async () => {
	const hosted = new HostedSessions();
	let cancel = (): void => undefined;
	const leaving = new Promise((_, reject) => (cancel = () => reject(new Error("the runtime was shut down"))));
	const ask = async ([kind]: readonly unknown[]) => (kind === "leave" ? leaving : { states: 1 });
	hosted.set("home/1", { key: 0, ask, endThread: () => undefined });
	const left = hosted.leave(undefined, true);
	await hosted.abandon(createVirtualClock());
	cancel();
	await left;
	expect(hosted.discarded).toEqual({ states: 1 });
});
