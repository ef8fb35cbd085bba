// Tests a pool whose threads cannot start for a while, as under a container's limit of processes (H2, H4).
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { limitThreads } from "@skein/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { createGate, startPool, type TestPool } from "./fixtures/start-pool.js";

const add = async (pool: TestPool): Promise<unknown> => (await pool.call("add", 1, 2).reply).value;
const REFUSED = { code: "SKEIN_TASK_LOST", message: expect.stringMatching(/could not start.*no more threads/) };
const PATIENT = { timeout: 30_000 };

async function countThreads(pool: TestPool): Promise<number> {
	const replies = await Promise.all([1, 2, 3, 4].map(() => pool.call("brokenIn", -1).reply));
	return new Set(replies.map(({ value }) => value)).size;
}

it("calls fail while no thread can start, without an attempt for each, and succeed afterwards", async () => {
	using limit = limitThreads(0);
	await using pool = startPool(2);
	for (let call = 0; call < 200; call += 1) expect(await add(pool)).toMatchObject(REFUSED);
	expect(limit.refusals).toBeLessThan(20);
	limit.allowed = 2;
	await expect.poll(() => add(pool), PATIENT).toBe(3);
});

it("a thread that ends and cannot be replaced fails calls, and not the process", async () => {
	using limit = limitThreads(1);
	await using pool = startPool(1);
	expect(await add(pool)).toBe(3);
	expect((await pool.call("exit").reply).value).toMatchObject({ code: "SKEIN_TASK_LOST" });
	expect(await add(pool)).toMatchObject(REFUSED);
	limit.allowed = 1;
	await expect.poll(() => add(pool), PATIENT).toBe(3);
});

it("the pool works with the threads that it has, warns, and starts the missing one later", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	using limit = limitThreads(1);
	await using pool = startPool(2);
	expect(await countThreads(pool)).toBe(1);
	const warning = [expect.stringMatching(/fewer threads.*no more threads/), expect.anything()];
	await expect.poll(() => warn.mock.calls, PATIENT).toEqual([warning]);
	limit.allowed = 1;
	await expect.poll(() => countThreads(pool), PATIENT).toBe(2);
});

it("a key stays in the thread that it shares when a late one joins, because that may hold its state", async () => {
	using _warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	using limit = limitThreads(1);
	await using pool = startPool(2);
	const threadOf = async (key: number) => (await pool.callWith(key, "brokenIn", -1).reply).value;
	const before = [await threadOf(0), await threadOf(1)];
	limit.allowed = 1;
	await expect.poll(() => countThreads(pool), PATIENT).toBe(2);
	expect([await threadOf(0), await threadOf(1)]).toEqual(before);
});

it.each([
	["has no calls", false],
	["has finished its last call", true],
])("a key that shares a thread is separated from it when it %s", async (_, isBusy) => {
	using _warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	using limit = limitThreads(1);
	await using pool = startPool(2);
	const threadOf = async (key: number) => (await pool.callWith(key, "brokenIn", -1).reply).value;
	const [stays, last] = [createGate(), createGate()];
	pool.keyed("heldUntil", stays.id);
	const shared = await threadOf(0);
	expect(await threadOf(1)).toBe(shared);
	const held = isBusy ? pool.callWith(1, "heldUntil", last.id) : undefined;
	limit.allowed = 1;
	await expect.poll(() => countThreads(pool), PATIENT).toBe(2);
	pool.pool.separateKeys();
	if (isBusy) expect(await threadOf(1)).toBe(shared);
	last.open();
	await held?.reply;
	pool.pool.separateKeys();
	expect(await threadOf(1)).not.toBe(shared);
	expect(await threadOf(0)).toBe(shared);
});

it("a thread that is due for recycling continues while no other can start", async () => {
	using limit = limitThreads(1);
	await using pool = startPool(1, { recycle: { tasks: 1 } });
	for (let call = 0; call < 200; call += 1) expect(await add(pool)).toBe(3);
	expect(limit.refusals).toBeGreaterThan(0);
	expect(limit.refusals).toBeLessThan(20);
});

it("a replaced thread finishes its task although its replacement has ended and no other can start", async () => {
	using _limit = limitThreads(2);
	await using pool = startPool(1, { recycle: { tasks: 1 } });
	const gate = createGate();
	const held = pool.call("heldUntil", gate.id, "finished");
	expect((await pool.call("exit").reply).value).toMatchObject({ code: "SKEIN_TASK_LOST" });
	expect(await add(pool)).toMatchObject(REFUSED);
	gate.open();
	expect((await held.reply).value).toBe("finished");
});

it("a killed thread gets its replacement as soon as it has exited", async () => {
	using limit = limitThreads(1);
	await using pool = startPool(1);
	const spinning = pool.call("spin");
	await expect.poll(() => spinning.phase, PATIENT).toBe("started");
	pool.pool.kill(spinning);
	expect(limit.refusals).toBe(1);
	limit.allowed = 1;
	expect(await add(pool)).toBe(3);
});

it("a killed thread that native code holds is replaced after a refusal, too", async () => {
	const directory = mkdtempSync(join(tmpdir(), "skein-thread-limit-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));
	const pipe = join(directory, "pipe");
	execFileSync("mkfifo", [pipe]);
	using limit = limitThreads(1);
	await using pool = startPool(1);
	const reading = pool.call("readPipe", pipe);
	await using _writer = await open(pipe, "w");
	pool.pool.kill(reading);
	expect(limit.refusals).toBe(1);
	limit.allowed = 1;
	expect(await add(pool)).toBe(3);
});
