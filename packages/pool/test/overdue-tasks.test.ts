// Tests what becomes of tasks that do not stop, and of the others in their threads.
import { FrameKind, type PoolCall } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { afterEach, describe, expect, it, vi } from "vitest";
import { type AskThreads, askThreads } from "../dist/host/ask-threads.js";
import { type OverdueChannel, OverdueTasks } from "../src/host/overdue-tasks.js";
import type { BlockingTask } from "../src/thread/blocking-task.js";
import { createGate, startPool, type TestCall, type TestPool } from "./fixtures/start-pool.js";

let open: TestPool | undefined;
const start = (...args: Parameters<typeof startPool>): TestPool => {
	open = startPool(...args);
	return open;
};
afterEach(async () => {
	await open?.pool.close();
	open = undefined;
});

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
async function begun(...calls: TestCall[]): Promise<void> {
	while (calls.some(({ phase }) => phase !== "started")) await turn();
}

/** On a busy machine a thread may respond too late, and then counts as held by native code (O4). */
const askUntilResponse: AskThreads = async (threads) => {
	for (;;) {
		const responses = await askThreads(threads);
		if (responses.size > 0 || open === undefined) return responses;
	}
};

describe("a task that blocks its thread when its grace period is over", () => {
	it("is ended with the thread, and calls that had not begun run in another one", async () => {
		const { call, pool } = start(1, { askThreads: askUntilResponse });
		const neighbour = call("hang");
		const bad = call("endlessMatch");
		await begun(neighbour, bad);
		const behind = [call("add", 1, 2), call("add", 3, 4)];
		pool.abort(bad, 20);
		expect((await bad.reply).kind).toBe(FrameKind.lost);
		expect((await Promise.all(behind.map(({ reply }) => reply))).map(({ value }) => value)).toEqual([3, 7]);
		const { kind, value } = await neighbour.reply;
		expect(kind).toBe(FrameKind.lost);
		expect(value).toMatchObject({ code: "SKEIN_TASK_EVICTED" });
		expect((value as Error).message).toContain("because test/endlessMatch blocked it");
		expect(pool.stats().threadsLost).toBe(1);
	});

	it("is found although it waits for a program, which ends with it", async () => {
		const { call, pool } = start(1);
		const bad = call("waitForProgram", 700);
		await begun(bad);
		const behind = call("add", 1, 2);
		pool.abort(bad, 0);
		expect((await behind.reply).value).toBe(3);
		await bad.reply;
		expect(bad.answers).toBe(1);
	});
});

describe("a task that only waits for something", () => {
	it("frees its slot at the end of its grace period, and ends no thread", async () => {
		const { call, pool } = start(1);
		const gate = createGate();
		const hangs = call("hang");
		const [stays, later] = [call("heldUntil", createGate().id, 1), call("heldUntil", gate.id, "value")];
		await begun(hangs, stays);
		pool.abort(hangs, 50);
		pool.abort(hangs, 50);
		expect(await hangs.reply).toMatchObject({ kind: FrameKind.cancelled, answers: 1 });
		gate.open();
		expect((await later.reply).value).toBe("value");
		// A thread that got no processor time has yet to learn that the call was completed without it (O4).
		await expect.poll(() => pool.stats().running).toBe(1);
		expect([pool.stats().running, stays.answers]).toEqual([1, 0]);
		expect(pool.stats().threadsLost).toBe(0);
	});

	it("does not end the thread while a task that nobody stopped calculates there", async () => {
		const { call, pool } = start(1, { askThreads: askUntilResponse });
		const gate = createGate();
		const [hangs, calculates] = [call("hang"), call("busyLater", gate.id, 700)];
		await begun(hangs, calculates);
		pool.abort(hangs, 30);
		expect((await hangs.reply).kind).toBe(FrameKind.cancelled);
		gate.open();
		expect((await calculates.reply).value).toBe(700);
		expect(pool.stats().threadsLost).toBe(0);
	});
});

class WorkerChannel implements OverdueChannel {
	readonly worker = { threadId: 7 };
	closed = false;
	readonly ring = { heartbeat: 0, left: 0, watchAfter: 0 };
	isBlocked = false;
	nudges = 0;

	nudge(): void {
		this.nudges += 1;
		if (!this.isBlocked) this.ring.heartbeat += 1;
	}
	send(): void {}
	poll(): void {}
	hasStarted({ phase }: PoolCall): boolean {
		return phase === "started";
	}
}

/** Without a task, the thread responds to no query. */
function stage(task?: BlockingTask, replaceBlocked = false) {
	const [channel, clock, ended] = [new WorkerChannel(), createVirtualClock(), [] as WorkerChannel[]];
	const calls: PoolCall[] = [];
	const owner = {
		channels: () => [channel],
		calls: () => calls,
		end: (one: WorkerChannel) => ended.push(one),
		release: () => undefined,
		replaceBlocked,
	};
	const questions: number[] = [];
	const tasks = new OverdueTasks<WorkerChannel>(owner, clock, async (threads) => {
		questions.push(...threads);
		return new Map(task && [[7, task]]);
	});
	const pass = async (seconds: number): Promise<void> => {
		for (let i = 0; i < seconds * 10; i += 1) {
			clock.advance(100);
			await turn();
		}
	};
	return { channel, calls, clock, ended, questions, tasks, pass };
}

it("more tasks may be asked to stop than a function takes arguments", async () => {
	const { channel, clock, tasks, pass } = stage();
	tasks.watch();
	for (let id = 0; id < 150_000; id += 1) tasks.onAbortRequested({ id, channel } as unknown as PoolCall, 10_000);
	await pass(1);
	expect(clock.pending).toBe(1);
});

describe("a thread that native code holds for one of two tasks (O5)", () => {
	function abortOne(replaceBlocked = true) {
		const staged = stage(undefined, replaceBlocked);
		const { channel, calls, tasks } = staged;
		calls.push(...[1, 2].map((id) => ({ id, channel, phase: "started" }) as unknown as PoolCall));
		tasks.onAbortRequested(calls[0]!, 10_000);
		return staged;
	}

	it("is ended with the grace period", async () => {
		const { channel, ended, pass } = abortOne();
		channel.isBlocked = true;
		await pass(9);
		expect(ended).toEqual([]);
		await pass(2);
		expect(ended).toContain(channel);
	});

	it("is ended later if it was blocked only for a part of that time", async () => {
		const { channel, ended, pass } = abortOne();
		await pass(9);
		channel.nudge();
		channel.isBlocked = true;
		await pass(9);
		expect(ended).toEqual([]);
		await pass(5);
		expect(ended).toContain(channel);
	});

	it("is spared without replaceBlocked", async () => {
		const { channel, ended, pass } = abortOne(false);
		channel.isBlocked = true;
		await pass(30);
		expect(ended).toEqual([]);
	});
});

it.each([
	["warns once if native code holds it for 30 s", undefined, 1],
	["does not warn while it calculates", { thread: 7 }, 0],
] as const)("a thread with direct calls %s, and is not ended (O6)", async (_, task, count) => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const { channel, ended, tasks, pass } = stage(task);
	channel.ring.watchAfter = 1_000;
	channel.isBlocked = true;
	tasks.watch();
	await pass(29);
	expect(warn).not.toHaveBeenCalled();
	await pass(60);
	const warning = [expect.stringContaining("for 30 s"), { type: "SkeinWarning", code: "SKEIN_TASK_STARVED" }];
	expect([warn.mock.calls, ended]).toEqual([Array(count).fill(warning), []]);
});

describe("a function that continues although its call was settled", () => {
	it("costs a query now and then, and its thread if it blocks that for long", async () => {
		const { channel, ended, questions, tasks, pass } = stage({ thread: 7, call: 1, left: 11_000 });
		channel.ring.left = 1;
		tasks.watch();
		await pass(60);
		expect(questions).toEqual([]);
		expect(channel.nudges).toBeLessThan(60);
		channel.isBlocked = true;
		await pass(5);
		expect(ended).toContain(channel);
	});

	it("may block it for a while", async () => {
		const { channel, ended, questions, tasks, pass } = stage({ thread: 7, call: 1, left: 9_000 });
		channel.ring.left = 1;
		channel.isBlocked = true;
		tasks.watch();
		await pass(5);
		expect(questions.length).toBeGreaterThan(0);
		expect(ended).toEqual([]);
	});

	it.each([
		["loses its thread if a call waits there", ["sent"], true],
		["keeps its thread if no call waits", [], false],
		["keeps its thread if another task has begun", ["sent", "started"], false],
	])("and stays in native code %s", async (_, phases, isEnded) => {
		const { channel, calls, ended, tasks, pass } = stage();
		calls.push(...phases.map((phase, id) => ({ id, channel, phase }) as unknown as PoolCall));
		channel.ring.left = 1;
		channel.isBlocked = true;
		tasks.watch();
		await pass(9);
		expect(ended).toEqual([]);
		await pass(5);
		expect(ended.includes(channel)).toBe(isEnded);
	});

	it("is forgotten when it has ended", async () => {
		const { channel, clock, tasks, pass } = stage({ thread: 7 });
		channel.ring.left = 1;
		tasks.watch();
		await pass(1);
		channel.ring.left = 0;
		await pass(5);
		expect(clock.pending).toBe(0);
	});
});
