/** The promises of docs/WORKFLOW-SEMANTICS.md. */
import { currentTask, distributed, spawnFn } from "skein";
import { durable, durableRun, sleep, step, waitFor } from "skein/durable";
import { expect } from "vitest";
import {
	ascending,
	begin,
	endOf,
	expectOneAtATime,
	FOR_EVER,
	isCalm,
	numbers,
	type Proofs,
	pause,
	real,
	stays,
	staysOf,
	until,
	untilStopped,
	work,
	workAgain,
} from "./notes.js";

/** What the functions below report to the program in addition to their results. */
let stored: string[] = [];
let tokens: { readonly attempt: number; readonly token: number }[] = [];

const storeAndStay = distributed(async (): Promise<void> => {
	stored.push((await durable().spawnFn(workAgain, 1, 100)).id);
});

/** Each step gives another number each time that it runs. */
const drawTwice = distributed({ idempotent: true }, async (): Promise<readonly number[]> => {
	const first = await step("first", () => stays.indexOf(begin(1)));
	await sleep("2s");
	const answer = await waitFor<number>("answer");
	return [first, answer, await step("second", () => stays.indexOf(begin(2)))];
});

const workLarge = distributed({ idempotent: true, cpu: 3 }, (call: number): Promise<number> => work(call, 50));

const failAlways = distributed({ idempotent: true }, async (): Promise<void> => {
	await step("before", () => work(1, 5));
	await work(2, 5);
	throw new RangeError("it is broken");
});

const workInTime = distributed({ idempotent: true, timeout: "1s" }, async (time: number): Promise<number> => {
	await sleep("3s");
	return work(1, time);
});

const noteToken = distributed({ idempotent: true }, async (): Promise<void> => {
	const { attempt, fencingToken } = currentTask();
	tokens.push({ attempt, token: fencingToken! });
	await work(1, 20);
	if (attempt === 0) throw new RangeError("not yet");
});

export const DURABLE_PROOFS: Proofs = {
	async Storing(world) {
		stored = [];
		const caller = spawnFn(storeAndStay);
		await until("the call is stored", () => stored.length > 0 || caller.isFinished());
		if (caller.node !== undefined) world.cluster.restart(caller.node);
		await caller.outcome();
		for (const id of stored) expect(await durableRun(id).result()).toBe(1);
	},
	async Runs() {
		const run = await durable().spawnFn(drawTwice);
		await pause(3_000 * Math.random());
		await run.signal("answer", 42);
		const result = await run.result();
		const [first = 0, answer, second = 0] = result;
		expect([stays[first]?.call, answer, stays[second]?.call]).toEqual([1, 42, 2]);
		expect(await durableRun(run.id).result()).toEqual(result);
	},
	async Keys(world) {
		const runs = await Promise.all(numbers(3).map((call) => durable({ key: "k" }).spawnFn(workAgain, call, 20)));
		const result = await runs[0]!.result();
		const later = await durable({ key: "k" }).spawnFn(workAgain, 4, 20);
		for (const run of [...runs, later]) expect([run.id, await run.result()]).toEqual([runs[0]!.id, result]);
		expect(ascending(stays.map(({ call }) => call))).toEqual([result]);
		if (isCalm(world)) expect(stays).toHaveLength(1);
	},
	async Cancelling(world) {
		const run = await durable({ key: "k" }).spawnFn(workAgain, 1, Math.random() < 0.5 ? FOR_EVER : 20);
		await pause(200 * Math.random() ** 2);
		const isCancelled = await run.cancel();
		const wanted = isCancelled ? ["SKEIN_DURABLE_CANCELLED", "cancelled"] : [1, "completed"];
		expect([await endOf(run.result()), await run.status()]).toEqual(wanted);
		await pause(1_000);
		await untilStopped(world);
		const again = await durable({ key: "k" }).spawnFn(workAgain, 2, 0);
		expect([await endOf(again.result()), await again.status()]).toEqual(wanted);
	},
	Types: real("two built programs", "tests/compiler/rolling-change.test.ts"),
	async "Runs: placed like any call"() {
		const runs = await Promise.all(numbers(5).map((call) => durable().spawnFn(workLarge, call)));
		expect(await Promise.all(runs.map((run) => run.result()))).toEqual(numbers(5));
		expectOneAtATime();
	},
	"Faults of a node": real("threads", "tests/e2e/workflows/durable-node-faults.test.ts"),
	"Store errors": real("a store that refuses requests", "packages/skein/test/workflow-store-faults.test.ts"),
	async Retries(world) {
		const run = await durable({ retries: 2 }).spawnFn(failAlways);
		expect(await endOf(run.result())).toMatchObject({ message: "it is broken" });
		expect(await run.status()).toBe("failed");
		if (isCalm(world)) expect(stays.map(({ call }) => call)).toEqual([1, 2, 2, 2]);
		else expect(staysOf(2).length).toBeGreaterThan(0);
	},
	async Timeouts(world) {
		const [quick, slow] = await Promise.all(
			[100, FOR_EVER].map(async (time) => endOf((await durable({ retries: 0 }).spawnFn(workInTime, time)).result())),
		);
		expect(slow).toBe("SKEIN_TASK_DEADLINE");
		// A node that is stalled uses up the time.
		if (isCalm(world) || quick !== "SKEIN_TASK_DEADLINE") expect(quick).toBe(1);
	},
	"Poison runs": real("threads", "tests/e2e/workflows/durable.test.ts"),
	async Fencing() {
		tokens = [];
		await (await durable({ retries: 1 }).spawnFn(noteToken)).result();
		const byAttempt = tokens.toSorted((one, other) => one.attempt - other.attempt).map(({ token }) => token);
		expect(byAttempt).toEqual(ascending(byAttempt));
		expect(byAttempt.length).toBeGreaterThan(0);
	},
	async Leases(world) {
		const run = await durable().spawnFn(workAgain, 1, 15_000);
		await until("the run begins", () => stays.length > 0);
		const isPaused = Math.random() < 0.5;
		if (isPaused) world.cluster.pause(stays[0]!.node);
		expect(await run.result()).toBe(1);
		if (isCalm(world)) expect(stays).toHaveLength(isPaused ? 2 : 1);
	},
	"Storing: the server is away": real("a NATS server", "tests/chaos/durable.test.ts"),
};
