// A node prefetches short runs, and they lend their slots while their steps are stored. No promise may suffer from that.
import { setTimeout as pause } from "node:timers/promises";
import { currentTask, distributed } from "skein";
import { type DurableRun, durable, step } from "skein/durable";
import { createTestCluster, type TestCluster } from "skein/testing";
import { expect, it } from "vitest";

/** Those of a simulated node. */
const SLOTS = 4;

let begun: string[] = [];
let [working, mostWorking] = [0, 0];

async function work(ms: number): Promise<void> {
	mostWorking = Math.max(mostWorking, ++working);
	if (ms > 0) await pause(ms);
	working -= 1;
}

const job = distributed({ idempotent: true }, async (name: string, ms: number) => {
	begun.push(name);
	await step("first", () => undefined);
	await step("second", () => work(ms));
	return currentTask().attempt;
});

const names = (count: number): string[] => Array.from({ length: count }, (_, index) => `job ${index}`);
const start = (count: number, ms: number): Promise<readonly DurableRun<number>[]> =>
	durable.many(names(count).map((name) => [job, name, ms] as const));
const results = <T>(runs: readonly DurableRun<T>[]): Promise<T[]> => Promise.all(runs.map((run) => run.result()));

async function running(runs: readonly DurableRun[]): Promise<number> {
	return (await Promise.all(runs.map((run) => run.status()))).filter((status) => status === "running").length;
}

/** Runs the test on a node that has seen many short runs. */
async function afterShortRuns(test: (cluster: TestCluster) => Promise<void>): Promise<void> {
	await using cluster = createTestCluster({ nodes: 1, seed: 1 });
	await cluster.program.run(async () => {
		await results(await start(80, 0));
		[begun, working, mostWorking] = [[], 0, 0];
		await test(cluster);
	});
}

const plain = distributed({ idempotent: true }, async (name: string, ms: number) => {
	begun.push(name);
	await work(ms);
	return currentTask().attempt;
});
const startPlain = (count: number, ms: number): Promise<readonly DurableRun<number>[]> =>
	durable.many(names(count).map((name) => [plain, name, ms] as const));

it("prefetched runs that cannot begin go back to their places in the queue, and use up no attempt", () =>
	afterShortRuns(async (cluster) => {
		const runs = await startPlain(20, 1_000);
		await cluster.advance("100ms");
		expect(await running(runs)).toBe(20);
		await cluster.advance("300ms");
		expect(await running(runs)).toBe(SLOTS);
		expect(new Set(await results(runs))).toEqual(new Set([0]));
		expect([begun, mostWorking]).toEqual([names(20), SLOTS]);
	}));

it("a prefetched run that is cancelled does not begin", () =>
	afterShortRuns(async (cluster) => {
		const runs = await startPlain(6, 150);
		await cluster.advance("50ms");
		expect([await runs[4]!.status(), await runs[4]!.cancel()]).toEqual(["running", true]);
		await runs[5]!.result();
		expect(begun).toEqual(names(6).toSpliced(4, 1));
	}));

it("a negative priority waits for prefetched runs", () =>
	afterShortRuns(async (cluster) => {
		await startPlain(8, 150);
		await cluster.advance("50ms");
		await (await durable({ priority: -1 }).spawnFn(plain, "last", 0)).result();
		expect(begun).toEqual([...names(8), "last"]);
	}));

it("runs that have lent their slots queue for them, so steps that turn slow stay within the limit", () =>
	afterShortRuns(async (cluster) => {
		const runs = await start(40, 1_000);
		await cluster.advance("80ms");
		expect(begun.length).toBeGreaterThan(SLOTS);
		await results(runs);
		expect(mostWorking).toBe(SLOTS);
	}));

it("prefetched runs stay as long as the slots turn over, for up to a second", () =>
	afterShortRuns(async (cluster) => {
		const runs = (await startPlain(40, 200)).slice(-4);
		await cluster.advance("700ms");
		expect(await running(runs)).toBe(4);
		await cluster.advance("500ms");
		expect(await running(runs)).toBe(0);
	}));

const twoAtOnce = distributed({ idempotent: true }, async (ms: number) => {
	const slow = step("slow", () => work(ms));
	await step("quick", () => undefined);
	await slow;
});

async function connect(): Promise<void> {
	mostWorking = Math.max(mostWorking, ++working);
}

const connected = distributed({ idempotent: true }, async (_ms: number) => {
	await connect();
	await step("write", () => undefined);
	working -= 1;
});

it.each([
	["another of its steps is running", twoAtOnce],
	["it has awaited something else, such as a connection", connected],
])("a run keeps its slot while its step is stored if %s", (_, fn) =>
	afterShortRuns(async () => {
		for (const ms of [0, 100]) await results(await durable.many(names(40).map(() => [fn, ms] as const)));
		expect(mostWorking).toBe(SLOTS);
	}),
);

it("the step of a run that keeps its slot is stored without waiting for the prefetched runs", () =>
	afterShortRuns(async (cluster) => {
		const runs = await durable.many(names(40).map(() => [connected, 0] as const));
		await cluster.advance("200ms");
		expect(await runs.at(-1)!.status()).toBe("completed");
	}));

let lock: Promise<unknown> = Promise.resolve();
let unlock = (): void => undefined;

function takeLock(): Promise<void> {
	const earlier = lock;
	return new Promise((taken) => {
		lock = earlier.then(
			() =>
				new Promise<void>((released) => {
					unlock = released;
					taken();
				}),
		);
	});
}

const locked = distributed({ idempotent: true }, async (takesLock: boolean) => {
	await step("first", () => undefined);
	await step("lock", () => (takesLock ? takeLock() : undefined));
	await step("unlock", () => unlock());
});

it("a run that has lent its slot continues although all slots wait for its lock", () =>
	afterShortRuns(async (cluster) => {
		await results(await durable.many(names(40).map(() => [locked, false] as const)));
		const runs = await durable.many(names(20).map(() => [locked, true] as const));
		await cluster.advance("1s");
		expect(await running(runs)).toBeGreaterThan(SLOTS);
		await cluster.advance("5s");
		expect(new Set(await Promise.all(runs.map((run) => run.status())))).toEqual(new Set(["completed"]));
	}));
