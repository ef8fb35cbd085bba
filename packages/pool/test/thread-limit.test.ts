// Tests a pool whose threads cannot start for a while, as under a container's limit of processes (H2, H4).
import { limitThreads } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { startPool, type TestPool } from "./fixtures/start-pool.js";

const add = async (pool: TestPool): Promise<unknown> => (await pool.call("add", 1, 2).reply).value;
const REFUSED = { code: "SKEIN_TASK_LOST", message: expect.stringMatching(/could not start.*no more threads/) };

it("calls fail while no thread can start, and succeed afterwards", async () => {
	using limit = limitThreads(0);
	await using pool = startPool(2);
	expect(await add(pool)).toMatchObject(REFUSED);
	limit.allowed = 2;
	expect(await add(pool)).toBe(3);
});

it("a thread that ends and cannot be replaced fails calls, and not the process", async () => {
	using limit = limitThreads(1);
	await using pool = startPool(1);
	expect(await add(pool)).toBe(3);
	expect((await pool.call("exit").reply).value).toMatchObject({ code: "SKEIN_TASK_LOST" });
	expect(await add(pool)).toMatchObject(REFUSED);
	limit.allowed = 1;
	expect(await add(pool)).toBe(3);
});

it("the pool works with the threads that it has, warns, and starts the missing one later", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	using limit = limitThreads(1);
	await using pool = startPool(2);
	expect(await add(pool)).toBe(3);
	await vi.waitFor(() => expect(warn).toHaveBeenCalled(), 30_000);
	expect(warn.mock.calls).toEqual([[expect.stringMatching(/fewer threads.*no more threads/), expect.anything()]]);
	limit.allowed = 1;
	await vi.waitFor(() => expect(pool.pool.stats().threads).toBe(2), 30_000);
});

it("a thread that is due for recycling continues while no other can start", async () => {
	using limit = limitThreads(1);
	await using pool = startPool(1, { recycle: { tasks: 1 } });
	for (let call = 0; call < 200; call += 1) expect(await add(pool)).toBe(3);
	expect(limit.refusals).toBeGreaterThan(0);
	expect(limit.refusals).toBeLessThan(50);
});
