import { FrameKind } from "@skein/kernel";
import { describe, expect, it, vi } from "vitest";
import { startPool } from "./fixtures/start-pool.js";

describe("an error that nobody awaits or catches", () => {
	it.each([
		["a promise", "promise"],
		["a timer", "timer"],
	])("of %s fails its task, and no other of the thread", async (_what, name) => {
		await using pool = startPool(1);
		const neighbour = pool.call("untilAborted");
		const { kind, value, answers } = await pool.call(name).reply;
		expect([kind, answers]).toEqual([FrameKind.threw, 1]);
		expect(value).toBeInstanceOf(RangeError);
		expect((value as Error).message).toBe("the mail server said no");
		expect((await pool.call("add", 1, 2).reply).value).toBe(3);
		pool.pool.abort(neighbour);
		expect((await neighbour.reply).kind).toBe(FrameKind.cancelled);
		expect(pool.pool.stats().threadsLost).toBe(0);
	});

	it("of a task that is over is a warning with the function's name", async () => {
		await using pool = startPool(1);
		const written: string[] = [];
		const write = vi.spyOn(process.stderr, "write").mockImplementation((chunk) => written.push(String(chunk)) > 0);
		const neighbour = pool.call("untilAborted");
		expect((await pool.call("afterwards").reply).value).toBe("answered");
		const warning = /SkeinWarning: .*test\/afterwards.*the mail server said no/;
		await vi.waitFor(() => expect(written.join("")).toMatch(warning), 60_000);
		write.mockRestore();
		expect(written.join("")).toMatch(/RangeError: the mail server said no\n +at .*forgetful\.mjs/);
		pool.pool.abort(neighbour);
		expect((await neighbour.reply).kind).toBe(FrameKind.cancelled);
	});

	it("of no task has another thread take over, when what runs is over", async () => {
		await using pool = startPool(1);
		const neighbour = pool.call("untilAborted");
		const before = (await pool.call("brokenIn", -1).reply).value;
		expect((await pool.call("connection").reply).value).toBe("answered");
		await vi.waitFor(async () => expect((await pool.call("brokenIn", -1).reply).value).not.toBe(before), 60_000);
		expect(neighbour.answers).toBe(0);
		pool.pool.abort(neighbour);
		expect((await neighbour.reply).kind).toBe(FrameKind.cancelled);
		expect(pool.pool.stats().threadsLost).toBe(0);
	});
});
