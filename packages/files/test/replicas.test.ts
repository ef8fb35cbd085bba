// Tests which source is asked for a block. The test plays the sources and controls the clock.

import type { FileSource, IdleTimer, ReadOrder } from "@skein/kernel";
import { createVirtualClock, noTimeout } from "@skein/testkit";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { Replica, type ReplicaOrigin, ReplicatedSource } from "../src/copies/replicas.js";
import { fileError } from "../src/file-error.js";

let warned: string[];
beforeEach(() => {
	warned = [];
	vi.spyOn(process, "emitWarning").mockImplementation((warning) => void warned.push(String(warning)));
});
afterEach(() => void vi.restoreAllMocks());

type Answer = (idleTimer: IdleTimer) => Promise<Uint8Array>;

/**
 * Each source responds with its name.
 * @param origins what the copies of several files have in common, by the names of the sources
 */
function play(answers: Readonly<Record<string, Answer>>, origins: Record<string, ReplicaOrigin> = {}) {
	const clock = createVirtualClock();
	const asked: string[] = [];
	const copies = Object.entries(answers).map(([name, answer]) => {
		const source: FileSource = {
			isHere: false,
			nameOf: () => "x",
			stat: async () => ({ kind: "file", size: 10, modified: 0, version: name }),
			list: async () => [],
			read(_path: string, _order: ReadOrder, idleTimer: IdleTimer) {
				asked.push(name);
				return answer(idleTimer);
			},
			close: async () => undefined,
		};
		origins[name] ??= { cooldownUntil: 0, hasWarned: false };
		return new Replica({ source, address: name, origin: origins[name] }, clock);
	});
	const file = new ReplicatedSource(copies, clock);
	const read = async () =>
		Buffer.from(await file.read("", { version: "", offset: 0, length: 1 }, noTimeout)).toString();
	return { read, asked, clock, file };
}

const saying = (text: string) => async () => Buffer.from(text);
const failing = (errno: "EIO" | "ESTALE") => async () => {
	throw fileError(errno, "it failed");
};
const silent = () => new Promise<never>(() => undefined);
const turn = () => new Promise((next) => setImmediate(next));

it("blocks that are wanted at the same time come from all sources", async () => {
	const { read, asked } = play({ a: saying("a"), b: saying("b"), c: saying("c") });
	await Promise.all(Array.from({ length: 6 }, read));
	expect(asked.sort()).toEqual(["a", "a", "b", "b", "c", "c"]);
});

it("a source that fails is asked last for some time, and then again", async () => {
	let isBroken = true;
	const { read, asked, clock } = play({ a: () => (isBroken ? failing("EIO")() : saying("a")()), b: saying("b") });
	expect([await read(), await read(), asked]).toEqual(["b", "b", ["a", "b", "b"]]);
	expect(warned).toEqual(["a is skipped, and the other sources are used: EIO: it failed"]);
	isBroken = false;
	clock.advance(5_000);
	expect(await read()).toBe("a");
});

it("a source with other bytes is never asked again", async () => {
	const { read, asked, clock } = play({ a: failing("ESTALE"), b: saying("b") });
	await read();
	clock.advance(100_000);
	await Promise.all(Array.from({ length: 4 }, read));
	expect(asked).toEqual(["a", "b", "b", "b", "b", "b"]);
});

it("a silent source is not waited for, is told to stop, and is asked last from then on", async () => {
	let given: IdleTimer | undefined;
	const { read, asked, clock } = play({
		a: (idleTimer) => {
			given = idleTimer;
			return silent();
		},
		b: saying("b"),
	});
	const reading = read();
	clock.advance(999);
	await turn();
	expect(asked).toEqual(["a"]);
	clock.advance(1);
	expect([await reading, given?.signal.aborted]).toEqual(["b", true]);
	expect([await read(), asked, clock.pending]).toEqual(["b", ["a", "b", "b"], 0]);
});

it("a source that was silent for one file is not asked first for the next one", async () => {
	const origins = {};
	const answers = { a: silent, b: saying("b") };
	const first = play(answers, origins);
	const reading = first.read();
	first.clock.advance(1_000);
	await reading;
	const second = play(answers, origins);
	expect([await second.read(), second.asked]).toEqual(["b", ["b"]]);
});

it("most blocks come from the fastest source", async () => {
	const { read, asked, clock } = play({
		slow: async () => {
			clock.advance(100);
			return Buffer.from("slow");
		},
		fast: async () => {
			clock.advance(5);
			return Buffer.from("fast");
		},
	});
	for (let i = 0; i < 50; i += 1) await read();
	expect(asked.filter((name) => name === "slow")).toHaveLength(1);
});

it("when all fail, the error has the reason of each", async () => {
	const both = play({ a: failing("ESTALE"), b: failing("ESTALE") });
	const error = { details: { errno: "ESTALE" }, message: expect.stringMatching(/it failed.*it failed/) };
	await expect(both.read()).rejects.toMatchObject(error);
	await expect(both.read()).rejects.toMatchObject(error);
	expect(both.asked).toEqual(["a", "b"]);
	await expect(play({ a: failing("ESTALE"), b: failing("EIO") }).read()).rejects.toMatchObject({
		details: { errno: "EIO" },
	});
});
