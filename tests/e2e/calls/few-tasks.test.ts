// Tests how many tasks are in flight in one thread, and that none of them stalls.
import { createRuntime, type Runtime } from "skein";
import { afterEach, describe, expect, it } from "vitest";
import {
	addQuickly,
	awaitAll,
	awaitThenCompute,
	churn,
	countTicks,
	descend,
	descendWithMuch,
	fewAtOnce,
	holdMuch,
	idleTime,
	keepBusy,
	manyAtOnce,
	meet,
	pollForAll,
	stopChurning,
	useTable,
} from "../fixtures/few-tasks.js";

let runtime: Runtime;
afterEach(() => runtime.shutdown());

const many = async (call: () => PromiseLike<number>): Promise<number> =>
	Math.max(...(await Promise.all(Array.from({ length: 40 }, call))));

/** For how many milliseconds the only thread was idle meanwhile. A pause adds to that, and slow computing does not. */
async function idleDuring(work: () => Promise<void>): Promise<number> {
	const before = await runtime.spawnFn(idleTime);
	await work();
	return (await runtime.spawnFn(idleTime)) - before;
}

describe("the tasks of a function with `tasks: 2`", () => {
	it("are two in each thread, and let other functions pass", async () => {
		runtime = await createRuntime({ pool: { threads: 1 } });
		const ends: string[] = [];
		const all = many(() => runtime.spawnFn(fewAtOnce)).then((max) => ends.push(`${max} at a time`));
		await runtime.spawnFn(addQuickly, 1, 2).then(() => ends.push("add"));
		await all;
		expect(ends).toEqual(["add", "2 at a time"]);
	});
});

describe("the tasks of a pool with `tasks: 3`", () => {
	it("are three in each thread", async () => {
		runtime = await createRuntime({ pool: { threads: 2, tasks: 3 } });
		expect(await many(() => runtime.spawnFn(manyAtOnce))).toBe(3);
	});
});

describe("tasks without a configured limit", () => {
	const MIB = 1024 * 1024;

	it("are few in each thread if they hold much memory", async () => {
		runtime = await createRuntime({ pool: { threads: 2 } });
		// A function that has run before is known to begin quickly, so nothing else holds its calls back.
		await runtime.spawnFn(holdMuch, 0);
		const calls = Array.from({ length: 60 }, () => runtime.spawnFn(holdMuch, 300));
		// Four fit. While garbage hides them, a thread doubles its limit up to 16, and then takes half as many again to
		// measure them after a collection. Without a limit, each thread would have 30.
		expect(Math.max(...(await Promise.all(calls)))).toBeLessThanOrEqual(24);
	});

	it("let other functions pass meanwhile, and never stall", async () => {
		runtime = await createRuntime({ pool: { threads: 1 } });
		const calls = Array.from({ length: 10 }, () => runtime.spawnFn(awaitAll, 10, 16 * MIB));
		expect(await runtime.spawnFn(addQuickly, 1, 2)).toBe(3);
		expect(runtime.metrics().queued).toBeGreaterThan(0);
		expect(await Promise.all(calls)).toEqual(calls.map(() => 16 * MIB));
	});

	it("are thousands if they hold little", async () => {
		runtime = await createRuntime({ pool: { threads: 1 } });
		const calls = Array.from({ length: 4_000 }, () => runtime.place().withTimeout("30s").spawnFn(awaitAll, 4_000, 1));
		expect(await Promise.all(calls)).toHaveLength(4_000);
	});

	// If the thread held these calls back, 200 of them would need more than five pauses of five seconds.
	it("are not held back by the garbage of another function", async () => {
		runtime = await createRuntime({ pool: { threads: 1 } });
		const other = runtime.spawnFn(churn);
		await Promise.all(Array.from({ length: 200 }, () => runtime.place().withTimeout("25s").spawnFn(awaitAll, 200, 1)));
		await runtime.spawnFn(stopChurning);
		expect((await other.outcome()).status).toBe("ok");
	});

	it("are not held back by what their module keeps", async () => {
		runtime = await createRuntime({ pool: { threads: 1 } });
		await runtime.spawnFn(addQuickly, 1, 2);
		const idle = await idleDuring(async () => {
			const calls = Array.from({ length: 4 }, () => runtime.spawnFn(useTable, 4));
			expect(await Promise.all(calls)).toEqual(calls.map(() => 80 * MIB));
		});
		// A pause takes five seconds.
		expect(idle).toBeLessThan(4_500);
	});

	it("do not count while they wait for Skein, whatever they hold", async () => {
		runtime = await createRuntime({ pool: { threads: 1 } });
		// If they counted, only the pauses of five seconds would let further ones begin, and this needs four of them.
		const idle = await idleDuring(async () => expect(await runtime.spawnFn(descendWithMuch, 50)).toBe(50));
		expect(idle).toBeLessThan(15_000);
	});
});

describe("a thread starts only as many tasks as keep it busy", () => {
	it("so the calls after a task that blocks it go to another thread", async () => {
		runtime = await createRuntime({ pool: { threads: 2 } });
		const gate = new Int32Array(new SharedArrayBuffer(4));
		const quick = (): PromiseLike<void> => runtime.spawnFn(awaitThenCompute, undefined);
		await runtime.warmUp(awaitThenCompute);
		await Promise.all(Array.from({ length: 100 }, quick));
		const before = Array.from({ length: 150 }, quick);
		const blocker = runtime.spawnFn(awaitThenCompute, gate);
		const calls = [...before, ...Array.from({ length: 250 }, quick)];
		let done = 0;
		for (const call of calls) void call.then(() => (done += 1));
		try {
			// Without a limit, the blocked thread has started far more. On a loaded machine, the limit is above 4.
			await expect.poll(() => done, { timeout: 30_000 }).toBeGreaterThanOrEqual(380);
		} finally {
			Atomics.store(gate, 0, 1);
			Atomics.notify(gate, 0);
		}
		await Promise.all([blocker, ...calls]);
	});

	// The timer makes garbage. If that counted as memory of the tasks, they would need ten pauses of five seconds.
	it("but all that poll for each other, alongside a timer that keeps it busy", async () => {
		runtime = await createRuntime({ pool: { threads: 1 } });
		await runtime.spawnFn(keepBusy);
		const calls = Array.from({ length: 1_000 }, () => runtime.spawnFn(pollForAll, 1_000));
		expect(await Promise.all(calls)).toEqual(calls.map(() => 1_000));
		// A slow machine only makes fewer ticks.
		expect(await runtime.spawnFn(countTicks)).toBeLessThan(12_500);
	});
});

it("a configured limit takes precedence over the memory limit", async () => {
	runtime = await createRuntime({ pool: { threads: 1, tasks: 40 } });
	const idle = await idleDuring(async () => {
		const calls = Array.from({ length: 40 }, () => runtime.spawnFn(awaitAll, 40, 16 * 1024 * 1024));
		expect(await Promise.all(calls)).toHaveLength(40);
	});
	expect(idle).toBeLessThan(10_000);
});

describe("tasks that wait for Skein", () => {
	it.each([{}, { tasks: 1 }])(
		"do not count, so those that wait for each other continue, with pool %j",
		async (pool) => {
			runtime = await createRuntime({ pool: { threads: 1, ...pool } });
			expect(await runtime.spawnFn(descend, 20)).toBe(20);
			expect(await Promise.all([runtime.spawnFn(meet, true), runtime.spawnFn(meet, false)])).toEqual(["met", "met"]);
		},
	);
});
