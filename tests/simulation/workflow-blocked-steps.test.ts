// Tests that a step which awaits something of its failed function does not keep the run open in silence. The time is simulated.
import { setTimeout as pause } from "node:timers/promises";
import { distributed } from "skein";
import { currentStep, durable, step, waitFor } from "skein/durable";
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

it("a slow step of a failed function is not aborted, although a wait has stopped", async () => {
	let results: string[] = [];
	await check(
		() => {
			results = [];
			void waitFor("note").catch(String);
			return async () => results.push(await pause(31 * MINUTE, "shipped", { signal: currentStep().signal }));
		},
		32 * MINUTE,
		"failed",
		/30 minutes.*still waits for the step "ship".*stopped: signal "note 0".*timeout/,
	);
	expect(results).toEqual(["shipped"]);
});

it("without a stopped wait, a step that stays in flight is reported after 30 minutes, too", () =>
	check(
		() => () => new Promise(() => undefined),
		31 * MINUTE,
		"running",
		/30 minutes.*still waits for the step "ship".*timeout/,
	));
