import { bareFrame, FrameKind, HEADER_BYTES, isSkeinError } from "@skein/kernel";
import { afterEach, describe, expect, it } from "vitest";
import type { WorkerChannel } from "../dist/host/worker-channel.js";
import { createGate, startPool, type TestPool } from "./fixtures/start-pool.js";

let open: TestPool | undefined;
const start = (...args: Parameters<typeof startPool>): TestPool => {
	open = startPool(...args);
	return open;
};
afterEach(async () => {
	await open?.pool.close();
	open = undefined;
});

describe("calls", () => {
	it("run in a thread and return their value", async () => {
		const { call } = start(1);
		expect(await call("add", 1, 2).reply).toMatchObject({ kind: FrameKind.ok, value: 3 });
	});

	it("return the error of a task with its class", async () => {
		const { kind, value } = await start(1).call("fail", "too far").reply;
		expect(kind).toBe(FrameKind.threw);
		expect(value).toBeInstanceOf(RangeError);
		expect((value as Error).message).toBe("too far");
	});

	it("name the path of a result that cannot be sent", async () => {
		const { kind, value } = await start(1).call("unsendable").reply;
		expect(kind).toBe(FrameKind.threw);
		expect((value as Error).message).toMatch(/result, \.inner\.callback: a function cannot/);
	});

	it("are refused when the module does not have the function", async () => {
		const { kind, value } = await start(1).call("nowhere").reply;
		expect(kind).toBe(FrameKind.refused);
		expect(isSkeinError(value, "SKEIN_FUNCTION_UNKNOWN")).toBe(true);
	});

	it("of one turn travel in few messages and each get one reply", async () => {
		const { call, pool } = start(2);
		await call("add", 0, 0).reply;
		const before = pool.stats().messages;
		const sentCalls = Array.from({ length: 10_000 }, (_, i) => call("add", i, 1));
		const replies = await Promise.all(sentCalls.map((sent) => sent.reply));
		expect(replies.map(({ value }) => value)).toEqual(sentCalls.map((_, i) => i + 1));
		expect(sentCalls.every((sent) => sent.answers === 1)).toBe(true);
		expect(pool.stats().messages - before).toBeLessThan(1_000);
	});

	it("run concurrently in one thread when they are asynchronous", async () => {
		const { call } = start(1);
		const [closed, opened] = [createGate(), createGate()];
		opened.open();
		const slow = call("heldUntil", closed.id, "slow");
		expect(await call("heldUntil", opened.id, "quick").reply).toMatchObject({ value: "quick" });
		expect(slow.answers).toBe(0);
	});

	it("do not wait behind a long one while another thread is idle", async () => {
		const { call } = start(2);
		await Promise.all([call("busy", 1).reply, call("busy", 1).reply]);
		const long = call("busy", Number.POSITIVE_INFINITY);
		const short = await Promise.all([1, 2, 3, 4].map((n) => call("add", n, n).reply));
		expect([short.map(({ value }) => value), long.answers]).toEqual([[2, 4, 6, 8], 0]);
	});

	it("sent behind one that blocks move to another thread and run there before it ends", async () => {
		const { call } = start(2);
		// Both functions must count as short before the test, so that a thread is given many calls at once.
		for (let i = 0; i < 40; i += 1) await Promise.all([call("busy", 0), call("busy", 0)].map(({ reply }) => reply));
		// A busy machine makes some of them seem long.
		for (let isShort = false; !isShort;) {
			const probe = call("busy", 0);
			await probe.reply;
			isShort = probe.estimate < 100;
		}
		const blocking = call("busy", Number.POSITIVE_INFINITY);
		const behind = Array.from({ length: 40 }, () => call("busy", 0));
		const channels = behind.map((sent) => sent.channel);
		expect(channels).toContain(blocking.channel);
		for (const sent of behind) expect((await sent.reply).kind).toBe(FrameKind.ok);
		expect(blocking.answers).toBe(0);
	});

	it("that are finished are reported before a long one of the same thread ends", async () => {
		const { call } = start(1);
		const [opened, gate] = [createGate(), createGate()];
		opened.open();
		// A thread also sends its replies while it loads a function, so it must have both by then.
		await call("busyUntil", opened.id).reply;
		await Promise.all(Array.from({ length: 200 }, () => call("add", 1, 1).reply));
		const order: string[] = [];
		const short = call("add", 1, 1).reply.then(() => order.push("short"));
		const long = call("busyUntil", gate.id).reply.then(() => order.push("long"));
		await short;
		gate.open();
		await long;
		expect(order).toEqual(["short", "long"]);
	});

	it("that are finished are reported before a long one ends, also in a thread that was replaced", async () => {
		const { call, keyed } = start(1, { recycle: { tasks: 1 } });
		const stays = keyed("hang");
		await call("add", 0, 0).reply;
		// The thread learns that the function is short, so it does not wake the node before it.
		await Promise.all(Array.from({ length: 100 }, () => keyed("busy", 0).reply));
		// This call runs in the replacement.
		await call("add", 0, 0).reply;
		for (let round = 0; round < 20; round += 1) await keyed("busy", 0).reply;
		const [short, endless] = [keyed("busy", 0), keyed("busy", Number.POSITIVE_INFINITY)];
		expect((await short.reply).kind).toBe(FrameKind.ok);
		expect(endless.channel).toBe(stays.channel);
	});

	it("see their task: id, node, attempt", async () => {
		expect((await start(1).call("task").reply).value).toEqual({
			id: "7-z",
			node: "a",
			attempt: 0,
			deadline: undefined,
		});
	});
});

describe("abort", () => {
	it("keeps a queued call from ever running", async () => {
		const { call, pool } = start(1);
		const gate = createGate();
		const first = call("busyUntil", gate.id);
		const queued = Array.from({ length: 5 }, () => call("exit", 1));
		for (const sent of queued) pool.abort(sent);
		gate.open();
		for (const sent of queued) expect((await sent.reply).kind).toBe(FrameKind.cancelled);
		expect((await first.reply).kind).toBe(FrameKind.ok);
		expect(pool.stats().threadsLost).toBe(0);
	});

	it("fires the signal of a running task and responds when it has stopped", async () => {
		const { call, pool } = start(1);
		const sent = call("untilAborted");
		await call("add", 1, 1).reply;
		pool.abort(sent);
		pool.abort(sent);
		expect(await sent.reply).toMatchObject({ kind: FrameKind.cancelled, answers: 1 });
		expect(await call("add", 1, 1).reply).toMatchObject({ value: 2 });
	});

	it("ends the thread of a loop whose frame had to wait for capacity in the ring", async () => {
		const { pool, call } = start(1);
		const first = call("add", 1, 2);
		const channel = first.channel as WorkerChannel;
		pool.takeBack(first);
		// The thread is still starting. The next call fits into the ring, but not after the definition of its function.
		while (channel.ring.fits(3 * HEADER_BYTES)) channel.send(bareFrame(FrameKind.abort, first.id));
		const loop = call("busy", Number.POSITIVE_INFINITY);
		expect(loop).toMatchObject({ phase: "sent", position: -1 });
		await expect.poll(() => channel.hasStarted(loop)).toBe(true);
		pool.abort(loop, 0);
		expect((await loop.reply).kind).toBe(FrameKind.lost);
		expect(await call("add", 3, 4).reply).toMatchObject({ value: 7 });
	});

	it("is a no-op after the call has completed", async () => {
		const { call, pool } = start(1);
		const sent = call("add", 1, 1);
		await sent.reply;
		pool.abort(sent);
		expect(await call("add", 2, 2).reply).toMatchObject({ value: 4 });
		expect(sent.answers).toBe(1);
	});
});

describe("a thread that ends", () => {
	it("by process.exit loses its calls and is replaced", async () => {
		const { call, pool } = start(1);
		const { kind, value } = await call("exit", 3).reply;
		expect(kind).toBe(FrameKind.lost);
		// The thread may have ended before its host has looked at it.
		expect((value as Error).message).toMatch(/code 3|exited immediately after starting/);
		expect(await call("add", 1, 2).reply).toMatchObject({ value: 3 });
		expect(pool.stats().threadsLost).toBe(1);
	});

	it("by running out of memory loses its calls and is replaced", async () => {
		const { call } = start(1, { resourceLimits: { maxOldGenerationSizeMb: 32 } });
		const { kind, value } = await call("hog").reply;
		expect(kind).toBe(FrameKind.lost);
		expect((value as Error).message).toMatch(/memory/);
		expect(await call("add", 1, 2).reply).toMatchObject({ value: 3 });
	});

	it("by kill stops a loop that ignores its signal", async () => {
		const { call, pool } = start(1);
		const sent = call("spin");
		while (sent.phase !== "started") await new Promise((resolve) => setImmediate(resolve));
		const behind = [call("add", 1, 2), call("add", 3, 4)];
		const killed = call("add", 5, 6);
		pool.kill(killed);
		expect((await killed.reply).kind).toBe(FrameKind.cancelled);
		expect(pool.stats().threadsLost).toBe(0);
		pool.kill(sent);
		expect((await sent.reply).kind).toBe(FrameKind.lost);
		expect((await Promise.all(behind.map(({ reply }) => reply))).map(({ value }) => value)).toEqual([3, 7]);
		expect(pool.stats().threadsLost).toBe(1);
	});

	it("by what the import of a module does reports why, once, with the module's name", async () => {
		const { call, pool } = start(1);
		const { kind, value } = await call("fatal").reply;
		expect(kind).toBe(FrameKind.refused);
		expect(value).toMatchObject({ code: "SKEIN_FUNCTION_LOAD" });
		expect((value as Error).message).toMatch(/test\/fatal: .* exited while importing file:.*fatal\.mjs: .*code:? 9/);
		expect(pool.stats().threadsLost).toBe(1);
		expect(await call("add", 1, 2).reply).toMatchObject({ value: 3 });
	});

	it("with calls queued behind it leaves them to its replacement", async () => {
		const { call, pool } = start(1);
		await call("busy", 2).reply;
		const sentCalls = [call("exit", 1), ...Array.from({ length: 5 }, () => call("busy", 1))];
		expect(pool.stats().queued).toBeGreaterThan(0);
		const kinds = (await Promise.all(sentCalls.map((sent) => sent.reply))).map(({ kind }) => kind);
		expect(kinds[0]).toBe(FrameKind.lost);
		expect(kinds.slice(1)).toEqual(new Array(5).fill(FrameKind.ok));
	});

	it("again and again never loses a reply", async () => {
		const { call } = start(2);
		const sentCalls = Array.from({ length: 40 }, (_, i) => (i % 8 === 3 ? call("exit", 1) : call("add", i, 0)));
		const replies = await Promise.all(sentCalls.map((sent) => sent.reply));
		expect(replies.map(({ value }) => (typeof value === "number" ? value : -1))).toEqual(
			sentCalls.map((_, i) => (i % 8 === 3 ? -1 : i)),
		);
		expect(sentCalls.every((sent) => sent.answers === 1)).toBe(true);
	});
});

describe("close", () => {
	it("settles every call that was not finished, and refuses later ones", async () => {
		const { call, pool } = start(1);
		const sentCalls = [call("hang"), call("busyUntil", createGate().id), call("add", 1, 1)];
		await pool.close();
		for (const sent of sentCalls)
			expect([FrameKind.lost, FrameKind.refused, FrameKind.ok]).toContain((await sent.reply).kind);
		expect((await call("add", 1, 1).reply).kind).toBe(FrameKind.refused);
	});
});
