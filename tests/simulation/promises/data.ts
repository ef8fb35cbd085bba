/** The promises of docs/SEMANTICS.md about values, streams, reports and placement. */
import { currentTask, distributed, place, spawnFn, spawnStream } from "skein";
import { expect } from "vitest";
import {
	begin,
	CALLS,
	endOf,
	expectAtMostOnce,
	expectEnd,
	expectOneAtATime,
	isCalm,
	numbers,
	type Proofs,
	pause,
	real,
	stays,
	staysOf,
	untilBegun,
	untilStopped,
	work,
	workAgain,
	workOnce,
} from "./notes.js";

const echoValue = distributed({ idempotent: true, retries: 20 }, (value: unknown): unknown => {
	begin(0);
	return value;
});

let yielded = 0;

/** Its `retries` must have no effect. */
const countUp = distributed({ idempotent: true, retries: 20 }, async function* (last: number, time: number) {
	const stay = begin(0);
	try {
		for (yielded = 1; yielded <= last; yielded += 1) {
			if (time > 0) await pause(time);
			yield yielded;
		}
	} finally {
		stay.ended = performance.now();
	}
});

const readAll = distributed(async (source: AsyncIterable<number>): Promise<readonly number[]> => {
	const read: number[] = [];
	for await (const value of source) read.push(value);
	return read;
});

const reportEach = distributed(async (): Promise<void> => {
	for (const call of CALLS) currentTask().report(await work(call, 3));
});

const spawnThree = distributed(async (): Promise<void> => {
	const three = place().withResources({ cpu: 3 });
	await Promise.all([11, 12, 13].map((call) => three.spawnFn(workOnce, call, 30).outcome()));
});

const waitBriefly = distributed({ cpu: 4, pendingTimeout: 100 }, (): Promise<number> => work(9, 0));
const makeRoom = distributed(
	{ cpu: 4, idempotent: true, retries: 20, preemptible: true },
	(call: number): Promise<number> => work(call, 5_000),
);

/** A simulated node has four processors. */
const wholeNode = () => place().withResources({ cpu: 4 });

/** Reads until the stream ends, in whichever way. */
async function drain<T>(stream: AsyncIterable<T>, read: T[]): Promise<void> {
	for await (const value of stream) read.push(value);
}

export const DATA_PROOFS: Proofs = {
	async Copies() {
		const make = () => ({ at: new Date(5), sizes: new Map([["a", 2n ** 70n]]), bytes: Uint8Array.of(1, 2), zero: -0 });
		const value = make();
		const handle = spawnFn(echoValue, value);
		value.bytes.fill(9);
		value.sizes.clear();
		expect(await handle).toEqual(make());
	},
	async "Unsendable values"() {
		expect(() => spawnFn(echoValue, { options: { onDone: () => undefined } })).toThrow(/\.options\.onDone/);
		await spawnFn(workAgain, 1, 10);
		expect(staysOf(0)).toEqual([]);
	},
	Types: real("a built program", "tests/compiler/streamed-functions.test.ts"),
	"Large data": real("threads", "tests/e2e/calls/large-data.test.ts"),

	async "Order, and one end"(world) {
		const read: number[] = [];
		const isWhole = expectEnd(world, await endOf(drain(spawnStream(countUp, 8, 5), read)), undefined);
		expect(read).toEqual(numbers(isWhole ? 8 : read.length));
	},
	async "No retries"(world) {
		await endOf(drain(spawnStream(countUp, 8, 5), []));
		await untilStopped(world);
		expectAtMostOnce();
	},
	async Backpressure(world) {
		yielded = 0;
		const stream = spawnStream(countUp, 5_000, 0);
		const isRead = expectEnd(world, await endOf(stream.next()), { done: false, value: 1 });
		await pause(1_000);
		expect(yielded).toBeLessThanOrEqual(1 + 1_024 + 1);
		if (isRead && isCalm(world)) expect(yielded).toBeGreaterThan(500);
		await endOf(stream.return(undefined));
	},
	async "Leaving early"(world) {
		const leave = async (): Promise<void> => {
			for await (const value of spawnStream(countUp, 5_000, 5)) if (value === 3) break;
		};
		expectEnd(world, await endOf(leave()), undefined);
		if (isCalm(world)) expect(stays[0]!.ended).toBeDefined();
		await untilStopped(world);
	},
	async "Streams as arguments"(world) {
		async function* source(): AsyncGenerator<number> {
			for (const call of CALLS) yield await pause(5, call);
		}
		expectEnd(world, await endOf(spawnFn(readAll, source())), CALLS);
	},
	async Reports(world) {
		const handle = spawnFn(reportEach);
		const read: unknown[] = [];
		await drain(handle.progress, read);
		const isWhole = expectEnd(world, await endOf(handle), undefined);
		expect(read).toEqual(numbers(isWhole ? CALLS.length : read.length));
	},
	"Output of a task": real("threads", "tests/e2e/calls/logs.test.ts"),

	async Resources(world) {
		const own = numbers(4).map((call) => place().withResources({ cpu: 3 }).spawnFn(workAgain, call, 30));
		await spawnFn(spawnThree).outcome();
		expect(await Promise.all(own)).toEqual(numbers(4));
		await untilStopped(world);
		expectOneAtATime();
	},
	async "Pending calls"(world) {
		const there = wholeNode().onNode("node-1");
		const first = there.spawnFn(workOnce, 0, 500);
		await untilBegun(0, first);
		const impatient = endOf(place().onNode("node-1").spawnFn(waitBriefly));
		const ends = [2, 3, 1].map((call) => endOf(there.withPriority(call).spawnFn(workOnce, call, 10)));
		for (const [at, end] of (await Promise.all(ends)).entries()) expectEnd(world, end, [2, 3, 1][at]);
		const [end] = await Promise.all([impatient, first.outcome()]);
		expectAtMostOnce();
		if (isCalm(world)) expect([end, stays.map(({ call }) => call)]).toEqual(["SKEIN_PENDING_TIMEOUT", [0, 3, 2, 1]]);
	},
	async "Unschedulable calls"() {
		await spawnFn(workAgain, 1, 10);
		const end = await endOf(place().withResources({ cpu: 5 }).spawnFn(workOnce, 0, 0));
		expect([end, staysOf(0)]).toEqual(["SKEIN_UNSCHEDULABLE", []]);
	},
	async Gangs(world) {
		const first = wholeNode().spawnFn(workOnce, 0, 500);
		await untilBegun(0, first);
		const gang = wholeNode().spawnGroup([
			[workOnce, 1, 10],
			[workOnce, 2, 10],
			[workOnce, 3, 10],
		]);
		for (const [at, end] of (await Promise.all(gang.map(endOf))).entries()) expectEnd(world, end, at + 1);
		if ((await first.outcome()).status === "ok")
			expect(stays.filter(({ call, began }) => call > 0 && began < staysOf(0)[0]!.ended!)).toEqual([]);
	},
	async Eviction(world) {
		const low = numbers(3).map((call) => spawnFn(makeRoom, call));
		await pause(500);
		expect(await wholeNode().withPriority(1).spawnFn(workAgain, 0, 10)).toBe(0);
		if (isCalm(world)) expect(stays.flatMap(({ isAborted }) => isAborted ?? [])).toEqual([true, false]);
		expect(await Promise.all(low)).toEqual(numbers(3));
	},
	Overload: real("other limits", "tests/e2e/calls/overload.test.ts"),
	Starvation: real("the warnings of a process", "tests/e2e/cluster/starved-calls.test.ts"),
};
