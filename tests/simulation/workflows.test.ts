// Tests what durable runs do over long times and with lost nodes, on a simulated cluster, whose runs are in memory.
import { setTimeout as pause } from "node:timers/promises";
import { currentTask, distributed } from "skein";
import { durable, sleep, step, waitFor } from "skein/durable";
import { explore, type World } from "skein/testing";
import { expect, it } from "vitest";

const once = (program: (world: World) => Promise<void>, nodes = 1): Promise<void> =>
	explore(program, { runs: 1, nodes });

const slowChild = distributed({ idempotent: true }, (): Promise<void> => pause(900));

/** It works for 400 ms, and waits for more than a minute in short parts. */
const patient = distributed({ idempotent: true, timeout: "500ms" }, async (): Promise<string> => {
	await step("begin", () => pause(200));
	await (await durable().spawnFn(slowChild)).result();
	await waitFor("approval", { timeout: "900ms" }).catch(() => undefined);
	for (let part = 0; part < 70; part += 1) await sleep("900ms");
	await step("end", () => pause(200));
	return "in time";
});

const hasty = distributed({ idempotent: true, timeout: "500ms" }, async (): Promise<void> => {
	await step("begin", () => pause(300));
	await sleep("900ms");
	await step("end", () => pause(300));
});

it("a timeout counts the work of an attempt, and not its sleeps, signals and calls", () =>
	once(async () => {
		expect(await (await durable().spawnFn(patient)).result()).toBe("in time");
		await expect((await durable().spawnFn(hasty)).result()).rejects.toMatchObject({ code: "SKEIN_TASK_DEADLINE" });
	}));

/** The loser of its race ends when it waits already. */
const afterRace = distributed({ idempotent: true }, async (): Promise<void> => {
	await Promise.race([step("slow", () => pause(500)), sleep("10ms")]);
	await (await durable().spawnFn(slowChild)).result();
});
/** One of its waits ends before the other one. */
const withTwoWaits = distributed({ idempotent: true }, async (): Promise<void> => {
	const child = await durable({ delay: "5s" }).spawnFn(slowChild);
	await Promise.all([sleep("100ms"), child.result()]);
});

it.each([
	["the loser of a race", afterRace],
	["the first of two waits", withTwoWaits],
])("runs that still wait after %s has ended leave their slots to their children", (_, parent) =>
	once(async () => {
		const runs = await durable.many(Array.from({ length: 40 }, () => [parent] as const));
		expect(await Promise.all(runs.map((run) => run.result()))).toHaveLength(40);
	}),
);

/** It works for 400 ms. Each of its waits is followed by an outcome, and not by a new wait. */
const waitsOn = distributed({ idempotent: true, timeout: "500ms" }, async (): Promise<unknown> => {
	await Promise.all([sleep("100ms"), sleep("800ms")]);
	await Promise.race([step("slow", () => pause(200)), sleep("10ms")]);
	const [, answer] = await Promise.all([sleep("1m"), waitFor("answer"), pause(200)]);
	return answer;
});
const worksOn = distributed({ idempotent: true, timeout: "5s" }, async (): Promise<void> => {
	await Promise.race([waitFor("answer"), sleep("10ms")]);
	await pause(10_000);
});

it("a timeout is paused while a run waits after an outcome, and counts while it works outside of steps", () =>
	once(async () => {
		const run = await durable().spawnFn(waitsOn);
		for (const time of [5_000, 60_000]) {
			await pause(time);
			expect(await run.status()).toBe("sleeping");
		}
		await run.signal("answer", 42);
		expect(await run.result()).toBe(42);
		await expect((await durable().spawnFn(worksOn)).result()).rejects.toMatchObject({ code: "SKEIN_TASK_DEADLINE" });
	}));

const inside: string[] = [];
/** Its step has a step, a sleep and a call of its own, which a later attempt does not ask for again. */
const nested = distributed({ idempotent: true }, async (): Promise<unknown> => {
	const first = await step("outer", async () => {
		await step("inner", () => inside.push("inner"));
		await sleep("10ms");
		return (await (await durable().spawnFn(echo, "in the step")).result())[0];
	});
	await sleep("5s");
	return [first, (await (await durable().spawnFn(echo, "behind it")).result())[0]];
});

it("runs whose steps have steps, waits and calls inside continue after them, and do not block these calls", () =>
	once(async () => {
		const runs = await durable.many(Array.from({ length: 20 }, () => [nested] as const));
		await pause(30_000);
		expect(await Promise.all(runs.map((run) => run.status()))).toEqual(runs.map(() => "completed"));
		for (const run of runs) expect(await run.result()).toEqual(["in the step", "behind it"]);
		expect(inside).toHaveLength(20);
	}));

const ids: string[] = [];
let nodeOfStep = "";
const cutOff = distributed(
	{ idempotent: true },
	(): Promise<unknown> =>
		step("outer", async () => {
			nodeOfStep = currentTask().node;
			ids.push((await durable().spawnFn(slowChild)).id);
			if (currentTask().attempt === 0) await new Promise(() => undefined);
		}),
);

it("a step whose node is lost repeats the same call", () =>
	once(async ({ cluster }) => {
		const run = await durable().spawnFn(cutOff);
		while (ids.length === 0) await pause(100);
		cluster.restart(nodeOfStep);
		await run.result();
		expect(ids).toEqual([ids[0], ids[0]]);
	}, 2));

const echo = distributed({ idempotent: true }, (text: string): [string, number] => [text, Date.now()]);

it("a run with a delay begins at its time, with the arguments of the first call with its key", () =>
	once(async () => {
		const start = Date.now();
		await durable({ key: "later", delay: "30s" }).spawnFn(echo, "first");
		const [text, begin] = await (await durable({ key: "later" }).spawnFn(echo, "second")).result();
		expect([text, Math.floor((begin - start) / 1_000)]).toEqual(["first", 30]);
	}));

/** The name of the step in the release that runs now. */
let stepName = "";
const charges: string[] = [];
const sell = distributed({ idempotent: true }, async (): Promise<unknown> => {
	await step(stepName, () => charges.push(stepName));
	return waitFor("approval");
});

it("runs with a renamed step stop at once, keep no others waiting, and continue with the earlier code", () =>
	once(async () => {
		stepName = "charge";
		const runs = await durable.many(Array.from({ length: 8 }, () => [sell] as const));
		const statuses = async () => new Set(await Promise.all(runs.map((run) => run.status())));
		await pause(5_000);
		stepName = "pay";
		for (const run of runs) await run.signal("approval", "yes");
		await pause(2_000);
		expect(await statuses()).toEqual(new Set(["sleeping"]));
		// The next attempt waits for a minute, because the reason may have been slow code.
		await pause(65_000);
		expect(await statuses()).toEqual(new Set(["running"]));
		const begin = Date.now();
		await (await durable().spawnFn(slowChild)).result();
		expect(Date.now() - begin).toBeLessThan(2_000);
		stepName = "charge";
		expect(await Promise.all(runs.map((run) => run.result()))).toEqual(runs.map(() => "yes"));
		expect(new Set(charges)).toEqual(new Set(["charge"]));
	}));

/** Its slow code stands between a wait that stays open and a step. */
const slowBetween = distributed({ idempotent: true }, async (): Promise<unknown> => {
	const approval = waitFor("approval");
	await step("first", () => 1);
	await pause(20_000);
	await step("second", () => 2);
	await sleep("5s");
	return approval;
});

let attempts = 0;
/** In its first attempt one branch is faster, and from then on the other one. */
const twoBranches = distributed({ idempotent: true }, async (): Promise<unknown> => {
	attempts += 1;
	const [one, other] = attempts === 1 ? [0, 5_000] : [5_000, 0];
	await Promise.all([pause(one).then(() => step("a", () => 1)), pause(other).then(() => step("b", () => 2))]);
	await sleep("5s");
	return "done";
});

it("slow code between steps is not a change", () =>
	once(async () => {
		const begin = Date.now();
		const run = await durable().spawnFn(slowBetween);
		await pause(22_000);
		await run.signal("approval", "yes");
		expect(await run.result()).toBe("yes");
		expect(Date.now() - begin).toBeLessThan(70_000);
		expect(await (await durable().spawnFn(twoBranches)).result()).toBe("done");
	}));

const begun: { readonly node: string; readonly attempt: number }[] = [];
const endless = distributed({ idempotent: true }, async (): Promise<void> => {
	const { node, attempt } = currentTask();
	begun.push({ node, attempt });
	await new Promise(() => undefined);
});

it("the count of attempts survives crashes, and nodes that stop and release the run", () =>
	once(async ({ cluster }) => {
		const run = await durable().spawnFn(endless);
		for (let attempt = 0; attempt < 4; attempt += 1) {
			while (begun.length <= attempt) await pause(100);
			const { node } = begun.at(-1)!;
			if (attempt % 2 === 1) await cluster.runtimeOf(node)!.shutdown();
			cluster.restart(node);
		}
		while (begun.length < 5) await pause(100);
		expect(begun.map(({ attempt }) => attempt)).toEqual([0, 1, 2, 3, 4]);
		await run.cancel();
	}, 2));

const cleaned: string[] = [];
const tidy = distributed({ idempotent: true }, async (): Promise<void> => {
	try {
		await sleep("10s");
	} finally {
		cleaned.push("cleaned");
	}
});

it("`finally` around a wait runs once, when the run continues after it", () =>
	once(async () => {
		const run = await durable().spawnFn(tidy);
		await pause(5_000);
		expect([await run.status(), cleaned]).toEqual(["sleeping", []]);
		await run.result();
		expect(cleaned).toEqual(["cleaned"]);
	}));

/** Takes two and a half minutes, and returns the minute of its start. */
const slowReport = distributed({ idempotent: true }, async (): Promise<number> => {
	const start = await step("start", () => Date.now());
	await sleep("150s");
	return start / 60_000;
});

it.each([
	[{}, 1],
	[{ overlap: "skip" }, 3],
	[{ overlap: "queue" }, 2.5],
] as const)("a schedule for each minute with %o starts a slow run every %d minutes", (options, minutes) =>
	once(async () => {
		const schedule = await durable({ cron: "* * * * *", ...options }).spawnFn(slowReport);
		await pause(10 * 60_000);
		await schedule.cancel();
		const starts: number[] = [];
		for await (const run of durable.list({ fn: slowReport, status: "completed" })) starts.push(await run.result());
		const [first = 0, second, third] = starts.sort((a, b) => a - b);
		expect([second, third]).toEqual([expect.closeTo(first + minutes, 1), expect.closeTo(first + 2 * minutes, 1)]);
	}),
);
