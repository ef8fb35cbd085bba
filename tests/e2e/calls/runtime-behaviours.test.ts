// Behaviours of tokio's runtime that a runtime of Skein has, too: its start and end, and work that blocks.
import { createRuntime, type JoinHandle, type Runtime } from "skein";
import { expect, it } from "vitest";
import { blockFor, blockInside, neverEnd, sleepFor } from "../fixtures/blocking-work.js";

const start = (threads: number): Promise<Runtime> => createRuntime({ pool: { threads } });

it("blocking work can start more of it, and can wait for timers", async () => {
	await using runtime = await start(2);
	expect(await runtime.spawnBlocking(blockInside)).toBe(6);
	expect(await runtime.spawnBlocking(sleepFor, 5)).toBe(5);
});

it("a shutdown waits neither for timers nor for a thread that is blocked, and every handle settles", async () => {
	const runtime = await start(2);
	const sleeps = runtime.spawnFn(sleepFor, 3_600_000);
	await sleeps.progress.next();
	const blocked = runtime.spawnFn(neverEnd);
	await blocked.progress.next();
	const during: JoinHandle<number>[] = [];
	const over = runtime.shutdown({ grace: "100ms" });
	let isOver = false;
	void over.then(() => {
		isOver = true;
	});
	while (!isOver) {
		during.push(runtime.spawnFn(blockFor, 0));
		await new Promise((resolve) => setTimeout(resolve, 5));
	}
	for (const handle of [sleeps, blocked]) expect(await handle.outcome()).toEqual({ status: "cancelled" });
	for (const handle of during) expect(["ok", "cancelled"]).toContain((await handle.outcome()).status);
	// A later spawn reports why, by a code of its own.
	await expect(runtime.spawnFn(blockFor, 0)).rejects.toMatchObject({
		code: "SKEIN_TASK_CANCELLED",
		cause: { code: "SKEIN_RUNTIME_CLOSED" },
	});
});
