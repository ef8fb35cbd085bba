// Tests that a step which awaits something of its failed function does not keep the run open in silence. The time is simulated.
import { setTimeout as pause } from "node:timers/promises";
import { currentTask, distributed } from "skein";
import { currentStep, durable, sleep, step, waitFor } from "skein/durable";
import { explore } from "skein/testing";
import { expect, it } from "vitest";

const MINUTE = 60_000;

let prepare: () => () => unknown;
const workflow = distributed({ idempotent: true }, async () =>
	Promise.all([step("ship", prepare()), step("mail", () => pause(100).then(() => Promise.reject(new Error("503"))))]),
);

/** @param code runs in the function, and returns the body of the step */
const check = (code: typeof prepare, after: number, status: string, warning?: RegExp): Promise<void> =>
	explore(
		async () => {
			const warnings: string[] = [];
			prepare = code;
			// The simulator has replaced it, and restores it.
			process.emitWarning = (message) => void warnings.push(String(message));
			const run = await durable({ retries: 0 }).spawnFn(workflow);
			await pause(after);
			expect([await run.status(), warnings.at(-1)]).toEqual([status, warning && expect.stringMatching(warning)]);
			await run.cancel();
		},
		{ faults: false, runs: 1, nodes: 1 },
	);

it("a step that returns a wait of its failed function is aborted at once", () =>
	check(
		() => {
			const approval = waitFor("approval");
			return () => approval;
		},
		5_000,
		"failed",
	));

it("a slow step of a failed function is not aborted, although a wait is open", async () => {
	let results: string[] = [];
	await check(
		() => {
			results = [];
			void waitFor("note").catch(String);
			return async () => results.push(await pause(31 * MINUTE, "shipped", { signal: currentStep().signal }));
		},
		32 * MINUTE,
		"failed",
		/30 minutes.*still waits for the step "ship".*open: signal "note 0".*timeout/,
	);
	expect(results).toEqual(["shipped"]);
});

it("without an open wait, a step that stays in flight is reported after 30 minutes, too", () =>
	check(
		() => () => new Promise(() => undefined),
		31 * MINUTE,
		"running",
		/30 minutes.*still waits for the step "ship".*timeout/,
	));

const child = distributed({ idempotent: true }, () => pause(5_000));
const WAITS: Record<string, () => Promise<{ readonly wait: Promise<unknown> }>> = {
	"a signal": async () => ({ wait: waitFor("approval") }),
	"the timeout of a signal": async () => ({ wait: waitFor("never", { timeout: "5s" }).catch(String) }),
	"a sleep": async () => ({ wait: sleep("5s") }),
	"a child": async () => ({ wait: (await durable().spawnFn(child)).result() }),
};
const USES: Record<string, (wait: Promise<unknown>) => Promise<unknown>> = {
	"in a race": (wait) => Promise.race([wait, new Promise(() => undefined)]),
	"through new Promise": (wait) => new Promise((resolve) => void wait.then(resolve)),
	"through then": (wait) => wait.then(String),
	"by returning it late": (wait) => pause(10).then(() => wait),
};
let shipped: number[] = [];
const order = distributed({ idempotent: true }, async (kind: string, use: string) => {
	const { wait } = await WAITS[kind]!();
	const { attempt } = currentTask();
	await Promise.all([
		step("ship", () => USES[use]!(wait).then(() => shipped.push(attempt))),
		step("mail", () => pause(100).then(() => attempt > 0 || Promise.reject(new Error("503")))),
	]);
	return attempt;
});

it.each(Object.keys(WAITS).flatMap((kind) => Object.keys(USES).map((use) => [kind, use])))(
	"J8 a step that awaits %s of its failed function %s ends with that wait, and is not repeated",
	(kind, use) =>
		explore(
			async () => {
				shipped = [];
				const run = await durable({ retries: 1 }).spawnFn(order, kind, use);
				await pause(5_000).then(() => run.signal("approval"));
				expect([await Promise.race([run.result(), pause(20_000, "hangs")]), shipped]).toEqual([1, [0]]);
			},
			{ faults: false, runs: 1, nodes: 1 },
		),
);

it("J8 while the waits of a failed function go on, no step begins and none is retried", async () => {
	let calls: string[] = [];
	await check(
		() => {
			calls = [];
			const charge = (): Promise<never> => Promise.reject(new Error(`attempt ${calls.push("charge")}`));
			void step("charge", charge, { retries: 3, backoff: { from: "2s" } }).catch(String);
			void sleep("1s").then(() => step("later", () => calls.push("later")));
			return () => pause(10_000);
		},
		15_000,
		"failed",
	);
	expect(calls).toEqual(["charge"]);
});
