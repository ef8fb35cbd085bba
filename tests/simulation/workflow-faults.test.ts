// Tests the option `workflows` of `explore`: each fault finds a mistake that needs it, and the rules W2 to W7 hold under all of them.
import { setTimeout as pause } from "node:timers/promises";
import { distributed, spawnFn } from "skein";
import { currentStep, durable, durableRun, patched, sleep, sleepUntil, step, waitFor } from "skein/durable";
import { type ExploreOptions, explore, type WorkflowExploreOptions, type World } from "skein/testing";
import { describe, expect, it, vi } from "vitest";
import { errorOf } from "./shop.js";

const RUNS = Number(process.env.SKEIN_RULE_RUNS ?? 4);
const DAY = 86_400_000;
const CANCELLED = "SKEIN_DURABLE_CANCELLED";

let log: string[] = [];
let tries: { readonly attempt: number; readonly key: string; readonly at: number }[] = [];
/** The release of the code that the nodes have. */
let release = 1;

type Program = (world: World) => Promise<void>;

function explored(program: Program, options: ExploreOptions): Promise<void> {
	return explore((world) => {
		[log, tries, release] = [[], [], 1];
		world.onDeploy(() => release++);
		return program(world);
	}, options);
}
const codeOf = (result: Promise<unknown>): Promise<unknown> => result.catch((error) => error.code ?? error.message);
const wasCancelled = (world: World): boolean => world.workflowFaults().some(({ kind }) => kind === "cancel");

/** It trusts that its code stays the same, that it wakes in time, and that nobody cancels it. */
const naive = distributed({ idempotent: true }, async (): Promise<string> => {
	log.push("top");
	const quote = await step("quote", () => ({ release, at: Date.now() }));
	await sleep("5s");
	return quote.release !== release ? "misread" : Date.now() > quote.at + 365 * DAY ? "expired" : "sold";
});
const sells: Program = async () => expect(await codeOf((await durable().spawnFn(naive)).result())).toBe("sold");

it.each([
	[{ deploy: true }, /'misread'.*all nodes are shut down for a deploy/s],
	[{ downtime: "1000d" }, /'expired'.*all nodes are killed, and are down for \d+ days/s],
	[{ cancel: true }, /'SKEIN_DURABLE_CANCELLED'.*a \w+ run of naive is cancelled/s],
] as const)("%j finds a mistake, and the seed repeats it", async (workflows, report) => {
	const search = (): Promise<Error> => errorOf(explored(sells, { nodes: 1, faults: false, workflows }));
	const { message } = await search();
	expect(message).toMatch(report);
	vi.stubEnv("SKEIN_TEST_SEED", /SKEIN_TEST_SEED=(\w+(?:\.\d+x)+) /.exec(message)![1]);
	const again = await search().finally(() => vi.unstubAllEnvs());
	expect(again.message.split("\n").slice(3)).toEqual(message.split("\n").slice(3));
});

it.each([
	["warm", ["top"]],
	["cold", ["top", "top"]],
] as const)("with a %s cache, each run calls the function as often, and gets no other fault", (cache, wanted) =>
	explored((world) => sells(world).then(() => expect([log, world.workflowFaults()]).toEqual([wanted, []])), {
		nodes: 1,
		runs: 5,
		workflows: { cache },
	}),
);

const restless = distributed({ idempotent: true }, async (): Promise<void> => {
	await step("quote", () => undefined);
	await step("charge", () => currentStep().attempt > 0 || Promise.reject(new Error("503")), { retries: 1 });
});

it("a report marks only the attempt of a step whose result was not stored", async () => {
	const program: Program = async () => (await durable().spawnFn(restless)).result().then(() => expect.fail("twice"));
	const { message } = await errorOf(explored(program, { nodes: 1, runs: 1, faults: false }));
	const steps = message.split("\n").filter((line) => line.includes('step "'));
	expect(steps.map((line) => line.endsWith("; its result is not stored"))).toEqual([false, true, false]);
});

it("an error in the callback of a deploy fails the run", async () => {
	const program: Program = (world) => {
		world.onDeploy(() => expect.fail("no such release"));
		return pause(5_000);
	};
	await expect(explored(program, { nodes: 1, workflows: { deploy: true } })).rejects.toThrow("no such release");
});

const monthly = distributed({ idempotent: true }, async (): Promise<void> => {
	for (let month = 0; month < 36; month += 1) await sleep("30d");
});

it("skips years, but only while the program awaits a run", () =>
	explored(
		async () => {
			const begin = Date.now();
			const run = await durable().spawnFn(monthly);
			await pause(10_000);
			expect(Date.now() - begin).toBeLessThan(11_000);
			await run.result();
			expect(Math.floor((Date.now() - begin - 36 * 30 * DAY) / 10_000)).toBe(0);
		},
		{ nodes: 1, runs: 1, workflows: { skipTime: true, cache: "warm" } },
	));

it.each([
	[true, "workflows must be an object"],
	[{ deploys: true }, 'workflows has no option "deploys"'],
	[{ deploy: () => undefined }, "workflows.deploy must be true or false"],
	[{ cache: "hot" }, 'workflows.cache must be "warm" or "cold"'],
	[{ downtime: true }, "workflows.downtime"],
])("refuses %j", (workflows, why) => expect(explored(sells, { workflows: workflows as never })).rejects.toThrow(why));

const bill = distributed({ idempotent: true }, async (customer: string) => `bill of ${customer}`);
/** Each release reverses the order of its calls, and the second one adds a step. */
const billAll = distributed({ idempotent: true }, async (customers: string[]): Promise<string[]> => {
	const billOne = async (name: string) => `${name}: ${await (await durable().spawnFn(bill, name)).result()}`;
	const bills = await Promise.all((release % 2 === 0 ? customers.toReversed() : customers).map(billOne));
	await sleep("365d");
	if (release > 1 && (await patched("audit"))) await step("audit", () => pause(500));
	await sleep("365d");
	return bills.sort();
});

const approve = distributed({ idempotent: true }, async (last: number): Promise<unknown> => {
	await step("ask", () => pause(1_000));
	return (await Promise.race([waitFor("approval"), sleepUntil(last)])) ?? "too late";
});

const account = distributed({ idempotent: true }, async (): Promise<number> => {
	let sum = 0;
	for (let next = await waitFor<number>("book"); next > 0; next = await waitFor<number>("book")) sum += next;
	return sum;
});
const payIn = distributed({ idempotent: true }, async (): Promise<number> => {
	const child = await durable().spawnFn(account);
	await child.signal("book", 100);
	await sleep("365d");
	await step("more", () =>
		durableRun(child.id)
			.signal("book", 10)
			.then(() => pause(500)),
	);
	void child.signal("book", 1);
	await sleep("365d");
	await child.signal("book", 0);
	return child.result();
});

const trip = distributed({ idempotent: true }, async (): Promise<string> => {
	const begun: string[] = [];
	try {
		for (const what of ["hotel", "flight"]) {
			begun.push(what);
			await step(what, () => pause(2_000, log.push(what), { signal: currentStep().signal }));
			await sleep("30d");
		}
		return "booked";
	} catch (error) {
		for (const what of begun) await step(`undo ${what}`, () => pause(500).then(() => log.push(`undo ${what}`)));
		throw error;
	}
});

const post = distributed({ idempotent: true }, () => {
	const fail = async (): Promise<never> => {
		const { attempt, key, signal } = currentStep();
		tries.push({ attempt, key, at: Date.now() });
		throw await pause(300, new Error("503"), { signal });
	};
	return step("post", fail, { retries: 3, backoff: { from: "2d", to: "2d" } });
});

const draw = distributed({ idempotent: true, retries: 9 }, () => pause(3_000, "offer.pdf"));
const offer = distributed({ idempotent: true }, async (): Promise<unknown> => {
	const mail = async (): Promise<unknown> => step(`mail ${await spawnFn(draw)}`, () => log.push("mail"));
	let hasFailed = false;
	const mailing = mail().catch((error: unknown) => {
		hasFailed = true;
		throw error;
	});
	try {
		return (await Promise.all([waitFor("approval"), mailing]))[0];
	} finally {
		// A fault may end the call of an attempt that is still running, and that error does reach its function.
		if (!hasFailed) log.push("finally");
	}
});

describe("under deploys, downtime, skipped time and faults of nodes", () => {
	let seed = 100 * Number(process.env.SKEIN_TEST_EXPLORE_SEED ?? 1);
	function rule(name: string, more: WorkflowExploreOptions, program: Program): void {
		const workflows = { deploy: true, downtime: "400d", skipTime: true, ...more } as const;
		const options = { runs: RUNS, seed: seed++, workflows };
		it(name, () => explored(program, options), RUNS * 30_000);
	}

	rule("W2 each call gets its own child, although the code changes", {}, async () => {
		const run = await durable().spawnFn(billAll, ["ann", "bob"]);
		expect(await run.result()).toEqual(["ann: bill of ann", "bob: bill of bob"]);
	});

	// The run may end before its signal, and must still be stored then.
	rule("W3 a signal wins if it was stored before the deadline", { downtime: "1h" }, async () => {
		const last = Date.now() + 6_000;
		const run = await durable().spawnFn(approve, last);
		await pause(Math.random() * 12_000);
		const before = Date.now();
		await run.signal("approval", "approved");
		const possible = [before <= last && "approved", Date.now() >= last && "too late"];
		expect(possible).toContain(await run.result());
	});

	rule("W4 each signal of a run arrives once", {}, async () => {
		expect(await (await durable().spawnFn(payIn)).result()).toBe(111);
	});

	rule("W5 only a cancel makes a saga undo its work, and then all of it", { cancel: true }, async (world) => {
		const end = await codeOf((await durable({ onCancel: "throw" }).spawnFn(trip)).result());
		// A cancel may come after the last wait.
		expect(wasCancelled(world) ? [CANCELLED, "booked"] : ["booked"]).toContain(end);
		for (const what of ["hotel", "flight"])
			if (log.includes(what)) expect(log.includes(`undo ${what}`)).toBe(end === CANCELLED);
	});

	rule("W6 retries keep their count, pauses and key, and a cancel ends them", { cancel: true }, async (world) => {
		const end = await codeOf((await durable().spawnFn(post)).result());
		expect(end).toBe(wasCancelled(world) ? CANCELLED : "503");
		const firsts = tries.filter(({ attempt }, index) => tries.findIndex((one) => one.attempt === attempt) === index);
		expect(firsts.map(({ attempt }) => attempt)).toEqual([0, 1, 2, 3].slice(0, end === "503" ? 4 : firsts.length));
		for (const [index, { at }] of firsts.slice(1).entries()) expect(at - firsts[index]!.at).toBeGreaterThanOrEqual(DAY);
		expect(new Set(tries.map(({ key }) => key)).size).toBeLessThan(2);
		await (await durable({ delay: "10d" }).spawnFn(bill, "later")).result().catch(() => undefined);
		// An attempt that the store has accepted just before the cancel may still begin.
		expect(tries.filter(({ attempt }) => attempt > firsts.length)).toEqual([]);
	});

	rule("W7 work beside a wait is finished, and a sleeping function that is lost runs no finally", {}, async () => {
		const run = await durable().spawnFn(offer);
		while ((await run.status()) !== "sleeping" || !log.includes("mail")) await pause(500);
		await pause(5_000);
		expect(log).not.toContain("finally");
		await run.signal("approval", "yes");
		expect([await run.result(), log.includes("finally")]).toEqual(["yes", true]);
	});
});
