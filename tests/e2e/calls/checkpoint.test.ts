import { createRuntime, type JoinHandle, type Runtime } from "skein";
import { advance, checkpoint, pause, resume } from "skein/sync";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { loopAtOnce, loopLater, loopUnaware, stoppedHere } from "../fixtures/long-loops.js";

let runtime: Runtime;
beforeAll(async () => {
	runtime = await createRuntime({ pool: { threads: 1 } });
});
afterAll(() => runtime.shutdown());

describe("checkpoint in a loop that lets nothing else run", () => {
	it.each([
		["a plain function", loopAtOnce],
		["an asynchronous one", loopLater],
	])("ends %s that is aborted, and leaves its thread alive", async (_, fn) => {
		const before = await runtime.spawnFn(stoppedHere);
		const handle: JoinHandle<void> = runtime.spawnFn(fn);
		await handle.progress.next();
		handle.abort();
		await expect(handle).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
		expect(await runtime.spawnFn(stoppedHere)).toEqual({ ...before, stopped: before.stopped + 1 });
	});

	it.each(["while", "for", "inner"] as const)("ends a loop in which the macro has put them: %s", async (kind) => {
		const before = await runtime.spawnFn(stoppedHere);
		const handle = runtime.spawnFn(loopUnaware, kind);
		await handle.progress.next();
		handle.abort();
		await expect(handle).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
		expect(await runtime.spawnFn(stoppedHere)).toEqual({ ...before, stopped: before.stopped + 1 });
	});

	it("ends one that is out of time", async () => {
		const before = await runtime.spawnFn(stoppedHere);
		const handle = runtime.place().withTimeout("2s").spawnFn(loopAtOnce);
		await expect(handle).rejects.toMatchObject({ code: "SKEIN_TASK_DEADLINE" });
		expect(await runtime.spawnFn(stoppedHere)).toEqual({ ...before, stopped: before.stopped + 1 });
	});

	it("ends one whose hour a test skips", async () => {
		const handle = runtime.place().withTimeout("1h").spawnFn(loopUnaware, "for");
		await handle.progress.next();
		pause();
		await advance("59m");
		expect(handle.isFinished()).toBe(false);
		await advance("1m");
		resume();
		await expect(handle).rejects.toMatchObject({ code: "SKEIN_TASK_DEADLINE" });
	});

	it("leaves a task alone when another one is aborted", async () => {
		const handle = runtime.spawnFn(loopAtOnce);
		await handle.progress.next();
		const waiting = runtime.spawnFn(stoppedHere);
		waiting.abort();
		await expect(waiting).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
		expect(handle.isFinished()).toBe(false);
		handle.abort();
		await expect(handle).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
	});

	it("does nothing outside a task", () => {
		expect(checkpoint()).toBeUndefined();
	});
});
