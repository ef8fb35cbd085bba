// Proves that work outside of steps is distinguished from waiting (O1 to O3, O6), for each way in which code can make a promise.
import { EventEmitter, once } from "node:events";
import { stat } from "node:fs/promises";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { OwnWork } from "../src/journal/own-work.js";
import { RunJournal } from "../src/journal/run-journal.js";
import { valueBytes } from "../src/stored-record.js";

const turn = (): Promise<void> => new Promise((over) => setImmediate(over));
const never = (): Promise<void> => new Promise(() => undefined);
/** A wait of the journal that stays open, and one that has its outcome. */
const open = (): Promise<unknown> => OwnWork.inJournal(never, true);
const over = (): Promise<unknown> => OwnWork.inJournal(async () => undefined, true);
const ofOthers = never();
const readyOfOthers = Promise.resolve();
/** The queries of many libraries look like this. */
const query = (then: () => unknown): unknown => ({ then });

async function isWorking(body: () => unknown): Promise<boolean> {
	const work = new OwnWork();
	work.enter(async () => body());
	await turn();
	const result = work.isWorking;
	work.close();
	return result;
}

async function twice(): Promise<unknown> {
	await over();
	return open();
}

/** Its first await ends after the promise of a `then` has adopted its result. */
async function thrice(): Promise<void> {
	await over();
	await over();
	await open();
}

async function* outcomes(): AsyncGenerator<unknown> {
	yield await over();
	yield await open();
}

it.each<[string, () => unknown]>([
	["one wait", async () => void (await open())],
	["the second of two", () => Promise.all([over(), open()])],
	["all settled", () => Promise.allSettled([over(), open(), 7])],
	["any", () => Promise.any([over().then(() => Promise.reject(new Error("no"))), open()])],
	["a wait after a race", () => Promise.race([over(), open()]).then(open)],
	["functions of its own", () => Promise.all([twice(), twice().catch(String).finally(String)])],
	["an async callback of `then` that is past its first await", () => over().then(thrice)],
	["a promise of others that was ready", () => readyOfOthers.then(open)],
	["work that has ended", () => Promise.all([new Promise((done) => process.nextTick(done)), open()])],
	[
		"a generator",
		async () => {
			for await (const _ of outcomes());
		},
	],
])("O1 a function only waits with %s", async (_, body) => {
	expect(await isWorking(body)).toBe(false);
});

it.each<[string, () => unknown]>([
	["a promise that a callback settles", never],
	["an event", () => once(new EventEmitter(), "end")],
	["a promise of others", () => ofOthers],
	["an await of a promise of others", async () => void (await ofOthers)],
	["an object with `then`", async () => void (await query(() => undefined))],
	["the same as a result", () => over().then(() => query(() => undefined))],
	["one whose `then` uses promises, too", async () => void (await query(() => readyOfOthers.then(String)))],
	[
		"a promise of V8",
		() => (Atomics as never as Waiting).waitAsync(new Int32Array(new SharedArrayBuffer(4)), 0, 0).value,
	],
])("O2 a function works with %s, before, during and after a wait", async (_, job) => {
	expect(await isWorking(() => Promise.all([job(), twice(), twice()]))).toBe(true);
	expect(await isWorking(() => Promise.race([open(), Promise.all([over(), job()])]))).toBe(true);
	expect(await isWorking(() => Promise.race([open(), over()]).then(job))).toBe(true);
});

interface Waiting {
	waitAsync(cells: Int32Array, index: number, value: number): { readonly value: unknown };
}

it("O2 a function works until Node has settled the promise that it has made for it", async () => {
	const work = new OwnWork();
	let read: Promise<unknown> | undefined;
	work.enter(async () => {
		read = stat(".");
		await Promise.all([read, open()]);
	});
	expect(work.isWorking).toBe(true);
	await read;
	await turn();
	expect(work.isWorking).toBe(false);
	work.close();
});

it("O3 code that makes very many promises is not followed, and counts as working", async () => {
	const busy = async (): Promise<void> => {
		for (let count = 0; count < 5_000; count += 1) await count;
		await open();
	};
	expect(await isWorking(busy)).toBe(true);
	expect(await isWorking(() => Promise.all(Array.from({ length: 1_000 }, twice)))).toBe(false);
});

/** Replays the steps 0 to 99. */
function replay(body: (step: (number: number) => Promise<unknown>) => Promise<unknown>): {
	readonly own: OwnWork;
	readonly journal: RunJournal;
} {
	const own = new OwnWork();
	const entries = Array.from({ length: 100 }, (_, number) => ({
		...({ group: "step", name: `${number}`, number, token: 1 } as const),
		bytes: valueBytes.ofResult(number),
	}));
	const ignore = (): void => undefined;
	const journal = new RunJournal({
		...{ own, clock: createVirtualClock(), open: async () => entries, add: async () => [] },
		...{ releaseSlot: () => ignore, park: ignore, lose: ignore, fail: (error) => expect.unreachable(String(error)) },
	});
	own.enter(() =>
		body((number) => OwnWork.inJournal(() => journal.request("step", `${number}`, ignore), false, `${number}`)),
	);
	onTestFinished(() => own.close());
	return { own, journal };
}

const replayed = async (journal: RunJournal): Promise<void> => {
	while (journal.isReplaying) await turn();
};

it("O6 a replay reads no stack for the steps that it delivers next, except for the first one that is not stored", async () => {
	const capture = vi.spyOn(Error, "captureStackTrace");
	onTestFinished(() => capture.mockRestore());
	const { own, journal } = replay(async (step) => {
		for (let number = 0; number <= 100; number += 1) await step(number);
	});
	await replayed(journal);
	// The function's promise, its await before the journal is read, and its last one.
	expect(capture).toHaveBeenCalledTimes(3);
	// So the run can be suspended between the retries of that step.
	expect(own.isWorking).toBe(false);
});

it("O6 work that follows a replayed step in its `then` is seen", async () => {
	const { own, journal } = replay(async (step) => {
		for (let number = 0; number < 99; number += 1) await step(number);
		await Promise.all([step(99).then(() => ofOthers), open()]);
	});
	await replayed(journal);
	expect(own.isWorking).toBe(true);
});

it("O6 a wait that follows replayed steps is known to be in a branch that has lost its race", async () => {
	const { own, journal } = replay(async (step) => {
		const branch = async (): Promise<void> => {
			for (let number = 0; number < 100; number += 1) await step(number);
			await open();
		};
		await Promise.race([branch(), over()]);
		await new Promise(() => undefined);
	});
	await replayed(journal);
	expect([...own.waits].map((wait) => wait.findLostBranch() !== undefined)).toEqual([true]);
});

it("O6 that is also known while an open wait for a signal makes it follow a function that it had given up", async () => {
	const { own, journal } = replay(async (step) => {
		await step(0);
		own.giveUp();
		await step(1);
		const stop = open();
		OwnWork.watch(stop);
		const branch = async (): Promise<void> => {
			for (let number = 2; number < 100; number += 1) await step(number);
			await open();
		};
		await Promise.race([branch(), over()]);
	});
	await replayed(journal);
	expect([...own.waits].map((wait) => wait.findLostBranch() !== undefined)).toEqual([false, true]);
});
