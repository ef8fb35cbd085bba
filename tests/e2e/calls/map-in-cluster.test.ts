// What the options of a call mean for the items of a map, on a simulated cluster.
import { setTimeout as pause } from "node:timers/promises";
import { currentTask, distributed, place, spawnMap } from "skein";
import { durable, step } from "skein/durable";
import { createTestCluster, explore, type TestCluster } from "skein/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

/** The items that have started, and what else the tasks noted. They all run in this process. */
let started: number[] = [];
let log: string[] = [];
let onItem = (_n: number): void => undefined;

const range = (length: number): number[] => Array.from({ length }, (_, n) => n);
const sleep = (milliseconds: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, milliseconds));

function* endless(): Generator<number> {
	for (let n = 0; ; n += 1) yield n;
}

async function toArray<T>(values: AsyncIterable<T>): Promise<T[]> {
	const all: T[] = [];
	for await (const value of values) all.push(value);
	return all;
}

function note(n: number): number {
	started.push(n);
	onItem(n);
	return n;
}

export const once = distributed((n: number) => note(n));
export const repeatable = distributed({ idempotent: true }, (n: number) => note(n));
export const workFor = distributed(async (seconds: number) => {
	const { signal, attempt, node } = currentTask();
	log.push(`${seconds} attempt ${attempt} on ${node}`);
	signal.addEventListener("abort", () => log.push(`${seconds} aborted`));
	await sleep(seconds * 1_000);
	return seconds;
});
export const workAgainFor = distributed({ idempotent: true }, (seconds: number) => {
	const { signal, attempt, node } = currentTask();
	if (seconds > 0) log.push(`attempt ${attempt} on ${node}`);
	return pause(seconds * 1_000, seconds, { signal });
});
export const attemptOf = distributed({ idempotent: true, retries: 1 }, (n: number) =>
	note(n) === 40 ? currentTask().attempt : -1,
);
/** In their third attempt, its two items wait for each other. */
export const meet = distributed({ idempotent: true }, async (n: number) => {
	if (currentTask().attempt < 2) await new Promise(() => log.push("waits"));
	started.push(n);
	while (started.length < 2) await sleep(1_000);
	return n;
});
export const mapInTask = distributed({ tasks: 1 }, async (seconds: number[]) => await spawnMap(workFor, seconds));
export const endlessInTask = distributed(async () => {
	try {
		for await (const _ of spawnMap(() => sleep(1_000), endless(), { concurrency: 4 }).outcomes()) log.push("read");
	} finally {
		log.push("ended");
	}
});
export const mapInWorkflow = distributed({ idempotent: true }, async (count: number) => {
	const all = await step("map", async () => await spawnMap(repeatable, range(count)));
	return all.length;
});

beforeEach(() => {
	started = [];
	log = [];
	onItem = () => undefined;
});

describe("in a cluster", () => {
	let cluster: TestCluster;
	beforeEach(() => {
		cluster = createTestCluster({ nodes: 3, seed: 5 });
	});
	afterEach(() => cluster[Symbol.asyncDispose]());

	const inProgram = <T>(body: () => PromiseLike<T>): Promise<T> => cluster.program.run(async () => await body());
	const aborted = (): string[] => log.filter((line) => line.endsWith("aborted"));

	it.each([
		["timeout", () => place().withTimeout("5s")],
		["runTimeout", () => place().withRunTimeout("5s")],
	])("applies the %s to each item, however long the map takes", async (_, placer) => {
		const seconds = [4, 4, 60, 4, 4, 4];
		const outcomes = await inProgram(() => toArray(placer().spawnMap(workFor, seconds, { concurrency: 2 }).outcomes()));
		expect(outcomes.map(({ status }) => status)).toEqual(["ok", "ok", "cancelled", "ok", "ok", "ok"]);
		expect(outcomes[2]!.error).toMatchObject({ code: "SKEIN_TASK_DEADLINE" });
		expect(aborted()).toEqual(["60 aborted"]);
	});

	it("holds resources for each item, on the nodes that place() allows", async () => {
		await cluster.advance("1s");
		const { cpu } = cluster.program.nodes().find(({ name }) => name === "node-2")!.capacity;
		const map = cluster.program.place().onNode("node-2").withResources({ cpu: cpu! }).spawnMap(workFor, [10, 10, 10]);
		await cluster.advance("15s");
		expect(log).toEqual(["10 attempt 0 on node-2", "10 attempt 0 on node-2"]);
		expect(await map).toEqual([10, 10, 10]);
	});

	it("aborts the other items after an error, and does not wait for them", async () => {
		const map = inProgram(() =>
			spawnMap(
				async (n) => {
					if (n > 0) return workFor(n);
					await sleep(1_000);
					throw new Error("bad");
				},
				[600, 0, 700],
			),
		);
		await expect(map).rejects.toMatchObject({ itemIndex: 1 });
		await cluster.advance("1s");
		expect(aborted().toSorted()).toEqual(["600 aborted", "700 aborted"]);
	});

	it("gives each item of an aborted array an outcome", async () => {
		const map = cluster.program.spawnMap(workFor, [1, 60, 60, 60], { concurrency: 1 });
		const outcomes = toArray(map.outcomes());
		await cluster.advance("5s");
		map.abort();
		expect((await outcomes).map(({ status }) => status)).toEqual(["ok", "cancelled", "cancelled", "cancelled"]);
		await cluster.advance("1s");
		expect(aborted()).toEqual(["60 aborted"]);
	});

	it("is aborted by the signal of its placer, also before it starts", async () => {
		const map = cluster.program.place().withSignal(AbortSignal.abort()).spawnMap(once, endless());
		await expect(toArray(map.outcomes())).rejects.toMatchObject({ code: "SKEIN_TASK_CANCELLED" });
		await cluster.advance("1s");
		expect(started).toEqual([]);
	});

	it("ends a loop over endless outcomes when its runtime is shut down", async () => {
		const outcomes = toArray(cluster.program.spawnMap(() => sleep(1_000), endless(), { concurrency: 2 }).outcomes());
		const error = outcomes.catch((thrown: unknown) => thrown);
		await cluster.advance("3s");
		await Promise.all([cluster.program.shutdown(), cluster.advance("10s")]);
		expect(await error).toMatchObject({ code: "SKEIN_TASK_CANCELLED", cause: { code: "SKEIN_RUNTIME_CLOSED" } });
	});

	it("ends such a loop in a task when the task is aborted", async () => {
		const task = cluster.program.spawnFn(endlessInTask);
		await cluster.advance("3s");
		task.abort();
		await task.outcome();
		expect(log.at(-1)).toBe("ended");
		expect(log.length).toBeLessThan(30);
	});

	it("names no item after a shutdown, because a loop has not got all results before it", async () => {
		const results = cluster.program.spawnMap(workFor, [1, 1, 600], { concurrency: 3 })[Symbol.asyncIterator]();
		await results.next();
		await cluster.advance("3s");
		await Promise.all([cluster.program.shutdown(), cluster.advance("10s")]);
		const error = await results.next().catch((thrown: unknown) => thrown);
		expect(error).toMatchObject({ code: "SKEIN_TASK_CANCELLED", cause: { code: "SKEIN_RUNTIME_CLOSED" } });
		expect(error).not.toHaveProperty("itemIndex");
	});

	it("uses all nodes from inside a task", async () => {
		await cluster.program.spawnFn(mapInTask, new Array(30).fill(1));
		expect(new Set(log.map((line) => line.split(" on ")[1])).size).toBe(3);
	});

	it("runs in a step of a workflow", async () => {
		expect(await inProgram(async () => (await durable().spawnFn(mapInWorkflow, 500)).result())).toBe(500);
		expect(started).toHaveLength(500);
	});

	it("sends large captured variables to a thread that asks for them (W283)", async () => {
		const table = range(20_000);
		const { sent } = cluster.program.metrics().traffic;
		const all = await inProgram(() => spawnMap((n) => table[n], range(300), { chunk: 1 }));
		expect(all).toEqual(range(300));
		// A copy for each call would be 18 MB.
		expect(cluster.program.metrics().traffic.sent - sent).toBeLessThan(1_000_000);
	});

	it("runs items that were lost twice one at a time, until they turn out to wait for each other", async () => {
		await cluster.advance("1s");
		const map = cluster.program.place().onNode("node-2").waitForNodes().spawnMap(meet, [0, 1]);
		for (const waiting of [2, 4]) {
			await cluster.advance("6s");
			expect(log).toHaveLength(waiting);
			cluster.restart("node-2");
		}
		await cluster.advance("6s");
		expect(started).toHaveLength(1);
		expect(await map).toEqual([0, 1]);
	});

	it.each([1, 2])("uses up no retry when a node that stops hands back an item of a chunk of %i", async (chunk) => {
		await cluster.advance("1s");
		const map = cluster.program.place().withRetries(1).spawnMap(workAgainFor, [60, 0], { chunk });
		const node = (): string => log.at(-1)!.split(" on ")[1]!;
		await cluster.advance("1s");
		await Promise.all([cluster.runtimeOf(node())!.shutdown({ grace: "1s" }), cluster.advance("2s")]);
		cluster.kill(node());
		expect(await map).toEqual([60, 0]);
		expect(log.map((line) => line.split(" on ")[0])).toEqual(["attempt 0", "attempt 1", "attempt 2"]);
	});

	describe("when a node is lost in the middle of a chunk", () => {
		const killAt = (item: number, times = 1): void => {
			let left = times;
			onItem = (n) => {
				if (n === item && left-- > 0) cluster.kill(currentTask().node);
			};
		};

		it("reports its items as lost one by one, and runs none twice", async () => {
			killAt(40);
			const outcomes = await toArray(cluster.program.spawnMap(once, range(2_000), { chunk: 50 }).outcomes());
			const lost = outcomes.filter(({ status }) => status === "lost");
			expect(outcomes.map(({ index }) => index)).toEqual(range(2_000));
			expect(outcomes[40]).toMatchObject({ status: "lost", mayHaveRun: true, error: { code: "SKEIN_TASK_LOST" } });
			expect(outcomes.filter(({ value, item }) => value === item)).toHaveLength(2_000 - lost.length);
			expect(lost.length).toBeLessThan(1_000);
			expect(new Set(started).size).toBe(started.length);
		});

		it("runs the items of an idempotent function elsewhere", async () => {
			killAt(40, 2);
			expect(await cluster.program.spawnMap(repeatable, range(500), { chunk: 50 })).toEqual(range(500));
		});

		it("counts the attempts of an item (W284)", async () => {
			killAt(40);
			expect((await cluster.program.spawnMap(attemptOf, range(100), { chunk: 50 }))[40]).toBe(1);
		});

		it.each([0, 1])("retries an item only %i times if retries says so", async (retries) => {
			killAt(40, 3);
			const map = cluster.program.place().withRetries(retries).spawnMap(repeatable, range(50), { chunk: 50 });
			expect((await toArray(map.outcomes()))[40]!.status).toBe("lost");
			expect(started.filter((n) => n === 40)).toHaveLength(retries + 1);
		});
	});
});

describe("explore()", () => {
	it("finds nothing wrong with a map under faults, and repeats its order for a seed", async () => {
		const explored = async (): Promise<number[]> => {
			started = [];
			await explore(
				async () => {
					const table = range(2_000);
					const map = place()
						.waitForNodes()
						.spawnMap((n) => (n % 50 === 7 ? sleep(300).then(() => note(n)) : note(table[n]!)), range(200));
					const outcomes = await toArray(map.outcomes());
					expect(outcomes.map(({ index, status, value }) => (status === "ok" ? value : index))).toEqual(range(200));
				},
				{ runs: 12, nodes: 3, seed: 3 },
			);
			return started;
		};
		const first = await explored();
		expect(first.length).toBeGreaterThan(1_000);
		expect(await explored()).toEqual(first);
	});

	it("reports a failed map that nobody awaits", async () => {
		const explored = explore(
			async () => {
				spawnMap(() => Promise.reject(new Error("bad")), [1]);
				await sleep(5_000);
			},
			{ runs: 1, nodes: 1, seed: 1 },
		);
		await expect(explored).rejects.toThrow("does not await it");
	});
});
