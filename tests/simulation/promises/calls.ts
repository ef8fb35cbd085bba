/** The promises of docs/SEMANTICS.md about delivery, outcomes, aborts, deadlines and links. */
import { currentTask, distributed, place, spawnFn } from "skein";
import { expect } from "vitest";
import {
	ascending,
	begin,
	CALLS,
	endOf,
	expectAtMostOnce,
	expectEnd,
	expectOneAtATime,
	FOR_EVER,
	isCalm,
	type Proofs,
	pause,
	real,
	stays,
	staysOf,
	until,
	untilBegun,
	untilStopped,
	wasEnded,
	work,
	workAgain,
	workOnce,
} from "./notes.js";

class Declined extends Error {
	readonly amount = 7;
}

const decline = distributed({ idempotent: true, retries: 20 }, async (call: number): Promise<number> => {
	await work(call, 5);
	throw new Declined("no money", { cause: new RangeError("the limit") });
});

const workAlone = distributed({ tasks: 1 }, (call: number, time: number): Promise<number> => work(call, time));

/** Each task makes the next call, until the third one. */
const passOn = distributed(async (call: number): Promise<void> => {
	if (call < 3) void spawnFn(passOn, call + 1).outcome();
	await work(call, FOR_EVER);
});

/** Leaves call 1 running on `node-2`. @param time that of the call, and also that of this task */
const leaveBehind = distributed(async (isDetached: boolean, time: number): Promise<void> => {
	const handle = place().onNode("node-2").spawnFn(workOnce, 1, time);
	if (isDetached) handle.detach();
	await pause(FOR_EVER, undefined, { signal: currentTask().signal });
});

const spawnAndReturn = distributed(async (): Promise<void> => void spawnFn(workOnce, 1, FOR_EVER).outcome());
const noteNode = distributed((): string => begin(0).node);

export const CALL_PROOFS: Proofs = {
	async "One outcome"(world) {
		const handles = CALLS.map((call) =>
			call % 2 === 0
				? spawnFn(decline, call)
				: place()
						.withTimeout(200)
						.spawnFn(workAgain, call, 300 * Math.random()),
		);
		await pause(100 * Math.random());
		handles[0]!.abort();
		if (Math.random() < 0.3) await world.program.shutdown();
		const outcomes = await Promise.all(handles.map((handle) => handle.outcome()));
		await pause(1_000);
		expect(await Promise.all(handles.map((handle) => handle.outcome()))).toEqual(outcomes);
		expect(handles.map(({ status }) => status)).toEqual(outcomes.map(({ status }) => status));
		expect(world.program.metrics().pending).toBe(0);
	},
	async "At most once"(world) {
		const ends = await Promise.all(CALLS.map((call) => spawnFn(workOnce, call, 3 * call).outcome()));
		await untilStopped(world);
		expectAtMostOnce();
		for (const [at, end] of ends.entries()) {
			if (end.status === "ok") expect([end.value, staysOf(end.value).length]).toEqual([CALLS[at], 1]);
			else expect([end, isCalm(world)]).toEqual([{ status: "lost", mayHaveRun: true }, false]);
		}
	},
	"A stopped task cannot block its thread forever": real("threads", "tests/e2e/calls/runaway-tasks.test.ts"),

	async "At least once"(world) {
		expect(await Promise.all(CALLS.map((call) => spawnFn(workAgain, call, 3 * call)))).toEqual(CALLS);
		expect(ascending(stays.map(({ call }) => call))).toEqual(CALLS);
		if (isCalm(world)) expectAtMostOnce();
	},
	async "A task that throws"(world) {
		for (const end of await Promise.all(CALLS.map((call) => endOf(spawnFn(decline, call)))))
			expect(end).toBeInstanceOf(Declined);
		for (const call of CALLS) expect(staysOf(call).length).toBeLessThanOrEqual(1 + world.faults().length);
	},
	async "A network partition"(world) {
		world.cluster.partition(["node-1"]);
		const ends = Promise.all(CALLS.map((call) => endOf(spawnFn(workOnce, call, 10))));
		await pause(25_000 * Math.random());
		world.cluster.heal();
		for (const [at, end] of (await ends).entries()) expectEnd(world, end, CALLS[at]);
		expectAtMostOnce();
	},
	async "Graceful shutdown"(world) {
		const ends = Promise.all(CALLS.map((call) => endOf(spawnFn(workAlone, call, 200))));
		await pause(300 * Math.random());
		void world.cluster.runtimeOf("node-1")?.shutdown({ grace: "10s" });
		for (const [at, end] of (await ends).entries()) expectEnd(world, end, CALLS[at]);
		expectAtMostOnce();
	},
	async Order(world) {
		const ends: Promise<unknown>[] = [];
		for (const call of CALLS) {
			ends.push(endOf(place().onNode("node-1").spawnFn(workOnce, call, 5)));
			if (Math.random() < 0.5) await pause(5_000 * Math.random() ** 4);
		}
		for (const [at, end] of (await Promise.all(ends)).entries()) expectEnd(world, end, CALLS[at]);
		const order = stays.map(({ call }) => call);
		expect(order).toEqual(ascending(order));
	},
	"A NATS outage": real("a NATS server", "tests/e2e/cluster/nats-outage.test.ts"),

	async Errors() {
		const error = await endOf(spawnFn(decline, 1));
		expect(error).toBeInstanceOf(Declined);
		expect(error).toMatchObject({ message: "no money", amount: 7, cause: expect.any(RangeError) });
	},
	"An unawaited failure": real("the output of a process", "tests/e2e/programs/process-behaviour.test.ts"),
	"An uncaught error": real("threads", "packages/pool/test/outlive-errors.test.ts"),
	"A module that fails to load": real("threads", "packages/pool/test/failed-imports.test.ts"),

	async Abort(world) {
		const handles = CALLS.map((call) => spawnFn(workAgain, call, FOR_EVER));
		for (const handle of handles) {
			await pause(20 * Math.random() ** 2);
			handle.abort();
		}
		for (const handle of handles) expect(await endOf(handle)).toBe("SKEIN_TASK_CANCELLED");
		await untilStopped(world);
		const early = place().withSignal(AbortSignal.abort()).spawnFn(workOnce, 0, 0);
		expect([await endOf(early), staysOf(0)]).toEqual(["SKEIN_TASK_CANCELLED", []]);
	},
	"Native code": real("a thread in a system call", "tests/e2e/calls/native-calls.test.ts"),
	async "Nested calls"(world) {
		const first = spawnFn(passOn, 1);
		await pause(300 * Math.random() ** 2);
		first.abort();
		await first.outcome();
		await pause(1_000);
		await untilStopped(world);
	},
	async "A caller that ends"(world) {
		const caller = place().onNode("node-1").spawnFn(leaveBehind, false, FOR_EVER);
		await pause(300);
		world.cluster.kill("node-1");
		caller.abort();
		await caller.outcome();
		await pause(200);
		if (isCalm(world)) expect(stays).toMatchObject([{ isAborted: true }]);
		await untilStopped(world);
	},
	async "`detach()`"(world) {
		const caller = place().onNode("node-1").spawnFn(leaveBehind, true, 2_000);
		await pause(300);
		if (Math.random() < 0.5) world.cluster.kill("node-1");
		caller.abort();
		await caller.outcome();
		await untilStopped(world);
		if (isCalm(world)) expect(stays).toHaveLength(1);
		if (!wasEnded(world, "node-2")) expect(stays.filter(({ isAborted }) => isAborted)).toEqual([]);
	},
	"A thread that ends": real("threads", "packages/pool/test/overdue-tasks.test.ts"),
	"Child processes": real("processes", "tests/e2e/calls/started-programs.test.ts"),
	async "Concurrency in a thread"(world) {
		const ends = await Promise.all(CALLS.map((call) => endOf(spawnFn(workAlone, call, 20))));
		for (const [at, end] of ends.entries()) expectEnd(world, end, CALLS[at]);
		expectOneAtATime();
	},

	async Deadline(world) {
		world.cluster.skew("node-1", "5h");
		const spawned = performance.now();
		const waits = CALLS.map(async (call) => {
			const end = await endOf(
				place()
					.withTimeout(100 * call)
					.spawnFn(workAgain, call, FOR_EVER),
			);
			const late = performance.now() - spawned - 100 * call;
			expect([end, late >= 0, late <= 6]).toEqual(["SKEIN_TASK_DEADLINE", true, true]);
		});
		await Promise.all(waits);
		await untilStopped(world);
		if (isCalm(world)) expect(stays.filter(({ call, ended }) => ended! < spawned + 100 * call)).toEqual([]);
	},
	"Run timeout": real("exact times, and a blocked thread", "tests/e2e/calls/run-timeout.test.ts"),
	async "Inherited deadline"(world) {
		const spawned = performance.now();
		await place().withTimeout("1s").spawnFn(spawnAndReturn).outcome();
		await pause(2_000);
		if (isCalm(world)) expect(Math.floor((stays[0]!.ended! - spawned) / 1_000)).toBe(1);
		await untilStopped(world);
	},

	async Reconnection(world) {
		await spawnFn(workAgain, 1, 10);
		world.cluster.restart("node-2");
		for (const node of ["node-1", "node-2", "node-3"])
			await until(`${node} takes a call`, async () => (await endOf(place().onNode(node).spawnFn(noteNode))) === node);
	},
	async "A silent node"(world) {
		const held = place().onNode("node-1").spawnFn(workOnce, 0, FOR_EVER);
		await untilBegun(0, held);
		world.cluster.pause("node-1");
		await pause(3_500);
		const ends = await Promise.all(CALLS.map((call) => endOf(spawnFn(workOnce, call, 0))));
		for (const [at, end] of ends.entries()) expectEnd(world, end, CALLS[at]);
		await pause(7_000);
		if (isCalm(world)) expect(world.program.nodes().map(({ name }) => name)).not.toContain("node-1");
		world.cluster.resume("node-1");
		expectEnd(world, await endOf(Promise.race([held, pause(1_000, "SKEIN_TASK_LOST")])), "SKEIN_TASK_LOST");
		held.abort();
	},
	"A busy node": real("a main loop that is blocked", "tests/e2e/cluster/busy-node.test.ts"),
	Startup: real("a program that starts", "tests/e2e/cluster/start-with-frozen-node.test.ts"),
	"Duplicate names": real("nodes with other names", "tests/e2e/cluster/same-names.test.ts"),

	"The end of a program": real("a process", "tests/e2e/operations/command.test.ts"),
	"Top-level statements": real("threads", "tests/e2e/programs/which-code-runs.test.ts"),
	"No orphans": real("processes", "tests/e2e/install/started-by-npm.test.ts"),
	Printing: real("the output of a process", "tests/e2e/programs/lost-output.test.ts"),
};
