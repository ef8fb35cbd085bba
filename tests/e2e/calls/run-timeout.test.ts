// `runTimeout` counts from the start of a task. Most tests use a simulated cluster, where time passes at once.
import { actor, createRuntime, currentTask, distributed, place, spawnActor, spawnFn, spawnStream, tell } from "skein";
import { durable, sleep } from "skein/durable";
import { createTestCluster, type TestCluster } from "skein/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { spinPastLimit, whichThread } from "../fixtures/pool-tasks.js";

const DEADLINE = { code: "SKEIN_TASK_DEADLINE" };

/** What the tasks of a simulated cluster did. They are all in this process. */
let log: string[] = [];

async function workFor(seconds: number): Promise<string> {
	const { signal, node } = currentTask();
	log.push(`started on ${node}`);
	signal.addEventListener("abort", () => log.push("aborted"));
	await new Promise((resolve) => setTimeout(resolve, seconds * 1_000));
	return "done";
}

export const timedWork = distributed({ runTimeout: "5s", tasks: 1, idempotent: true, retries: 1 }, workFor);
export const untimedWork = distributed((seconds: number) => workFor(seconds));
export const callTimed = distributed((seconds: number) =>
	spawnFn(timedWork, seconds).catch((error: Error) => error.message),
);
export const limitedParent = distributed({ runTimeout: "5s" }, () => spawnFn(untimedWork, 60));
export const timedCount = distributed({ runTimeout: "5s" }, async function* (): AsyncGenerator<number> {
	for (let i = 1; ; i += 1) {
		await workFor(2);
		yield i;
	}
});
export const timedWorkflow = distributed({ runTimeout: "500ms", idempotent: true }, async (seconds: number) => {
	await sleep("700ms");
	return workFor(seconds);
});

@actor()
class UntimedWorker {
	work(seconds: number): Promise<string> {
		return workFor(seconds);
	}
}

@actor({ runTimeout: "40s" })
class TimedWorker extends UntimedWorker {}

describe("in a cluster", () => {
	let cluster: TestCluster;
	beforeEach(() => {
		log = [];
		cluster = createTestCluster({ nodes: 2 });
	});
	afterEach(() => cluster[Symbol.asyncDispose]());

	it("does not count the time in the queue", async () => {
		const all = cluster.program.run(() => Promise.all(Array.from({ length: 8 }, () => spawnFn(timedWork, 4))));
		expect(await all).toEqual(new Array(8).fill("done"));
	});

	it("fails the call on time although its task continues, aborts the task, and does not retry it", async () => {
		await cluster.program.run(async () => {
			const handle = spawnFn(timedWork, 60);
			await cluster.advance("4900ms");
			expect(handle.status).toBe("running");
			void handle.outcome();
			await cluster.advance("200ms");
			expect(handle.status).toBe("cancelled");
			await expect(handle).rejects.toMatchObject({
				...DEADLINE,
				message: expect.stringContaining("runTimeout of 5000 ms"),
			});
		});
		expect(log).toEqual([expect.stringContaining("started"), "aborted"]);
	});

	it("is replaced by withRunTimeout, where 0 means no limit", async () => {
		await cluster.program.run(async () => {
			await expect(place().withRunTimeout("1s").spawnFn(untimedWork, 2)).rejects.toMatchObject(DEADLINE);
			expect(await place().withRunTimeout(0).spawnFn(timedWork, 60)).toBe("done");
		});
	});

	it("gives a retry the whole time", async () => {
		await cluster.program.run(async () => {
			const handle = spawnFn(timedWork, 4);
			await cluster.advance("3s");
			cluster.kill(handle.node!);
			expect(await handle).toBe("done");
		});
		expect(log).toHaveLength(2);
	});

	it("applies to nested calls, and aborts those of a task that exceeds it", async () => {
		await cluster.program.run(async () => {
			expect(await spawnFn(callTimed, 60)).toContain("runTimeout of 5000 ms");
			await expect(spawnFn(limitedParent)).rejects.toMatchObject(DEADLINE);
			await cluster.advance("1s");
		});
		expect(log.filter((line) => line === "aborted")).toHaveLength(2);
	});

	it("ends a stream with the error, after the values that came in time", async () => {
		const values: number[] = [];
		const read = cluster.program.run(async () => {
			for await (const value of spawnStream(timedCount)) values.push(value);
		});
		await expect(read).rejects.toMatchObject(DEADLINE);
		expect(values).toEqual([1, 2]);
	});

	it.each([
		["of its class", () => spawnActor(TimedWorker)],
		["of place()", () => place().withRunTimeout("40s").spawnActor(UntimedWorker)],
	])("%s limits the method of an actor, without its time in the mailbox or the default timeout", async (_of, spawn) => {
		await cluster.program.run(async () => {
			const ref = spawn();
			expect(await Promise.all([ref.work(35), ref.work(35)])).toEqual(["done", "done"]);
			await expect(ref.work(41)).rejects.toMatchObject(DEADLINE);
		});
	});

	it("of its class fires the signal of a message that nobody waits for", async () => {
		await cluster.program.run(async () => {
			const ref = spawnActor(TimedWorker);
			tell(ref).work(41);
			await ref.work(0);
		});
		expect(log).toContain("aborted");
	});

	it("limits the work of a durable attempt, and not its waits", async () => {
		await cluster.program.run(async () => {
			expect(await (await durable().spawnFn(timedWorkflow, 0.3)).result()).toBe("done");
			expect(log).toHaveLength(1);
			const late = await durable({ retries: 0 }).spawnFn(timedWorkflow, 60);
			await expect(late.result()).rejects.toThrow(/runTimeout of 500 ms/);
		});
	});
});

it("ends a task that blocks its thread, and the calls queued after it run", async () => {
	await using runtime = await createRuntime({ pool: { threads: 1 } });
	const before = await runtime.spawnFn(whichThread);
	const [endless, queued] = [runtime.spawnFn(spinPastLimit), runtime.spawnFn(whichThread)];
	await expect(endless).rejects.toMatchObject(DEADLINE);
	expect(await queued).not.toBe(before);
});
