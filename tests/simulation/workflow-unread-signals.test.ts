// Tests that a signal does not vanish without a warning in a race that Skein cannot see for certain. The time is simulated.
import { setTimeout as pause } from "node:timers/promises";
import { distributed } from "skein";
import { continueAsNew, durable, sleep, step, waitFor } from "skein/durable";
import { explore } from "skein/testing";
import { expect, it } from "vitest";

type Code = () => Promise<unknown>;

let body: (isContinued: boolean) => Promise<unknown>;
const call = async (isContinued: boolean): Promise<unknown> => body(isContinued);
// A warning comes only once for each function.
const first = distributed({ idempotent: true }, (isContinued: boolean) => call(isContinued));
const second = distributed({ idempotent: true }, (isContinued: boolean) => call(isContinued));
const third = distributed({ idempotent: true }, (isContinued: boolean) => call(isContinued));
const fourth = distributed({ idempotent: true }, (isContinued: boolean) => call(isContinued));
const fifth = distributed({ idempotent: true }, (isContinued: boolean) => call(isContinued));
const sixth = distributed({ idempotent: true }, (isContinued: boolean) => call(isContinued));
const seventh = distributed({ idempotent: true }, (isContinued: boolean) => call(isContinued));
const healthy = distributed({ idempotent: true }, (isContinued: boolean) => call(isContinued));

/** Sends the signal 1 after 3 s, and 2 after 10 s. Returns the result of the run, and its warnings. */
async function play(workflow: typeof first, code: typeof body, cache: "warm" | "cold" = "warm"): Promise<unknown[]> {
	const warnings: string[] = [];
	let result: unknown;
	body = code;
	await explore(
		async () => {
			// The simulator has replaced it, and restores it.
			process.emitWarning = (message) => void (/signal/.test(`${message}`) && warnings.push(`${message}`));
			const run = await durable().spawnFn(workflow, false);
			await pause(3_000).then(() => run.signal("go", 1));
			await pause(7_000).then(() => run.signal("go", 2));
			result = await run.result();
		},
		{ faults: false, runs: 1, workflows: { cache } },
	);
	return [result, ...warnings];
}

const LOST = [2, expect.stringMatching(/may have lost a signal "go"/)];

const helper = async (): Promise<unknown> => await waitFor("go");
const limit = (wait: Promise<unknown>, milliseconds: number): Promise<unknown> =>
	new Promise((resolve) => {
		void wait.then(resolve);
		void pause(milliseconds).then(resolve);
	});
const work = (): Promise<void> => step("work", () => pause(5_000));
/** The first signal comes while the run works. */
const workAndWait = (): Promise<unknown> => work().then(() => waitFor("go"));

function raceInStep(): Promise<unknown> {
	const wait = waitFor("go");
	return step("race", () => Promise.race([wait, pause(100)]));
}

it.each<[string, typeof first, Code]>([
	["a race built with new Promise", first, () => limit(waitFor("go"), 100).then(workAndWait)],
	[
		"such a race inside a step",
		second,
		() =>
			step("ask", async () => {
				await new Promise((resolve) => [waitFor("go").then(resolve), pause(100).then(resolve)]);
				return workAndWait();
			}),
	],
	[
		"the race of a helper inside a step",
		third,
		() => step("ask", () => Promise.race([helper(), pause(100)]).then(() => pause(5_000))).then(() => waitFor("go")),
	],
	["the race of a finished step", fourth, () => raceInStep().then(workAndWait)],
	[
		"the race of a step in flight",
		fifth,
		() => {
			const wait = waitFor("go");
			return step("race", () => Promise.race([wait, pause(100)]).then(() => pause(5_000))).then(() => waitFor("go"));
		},
	],
])("U5 a signal that goes to the loser of %s causes a warning", async (_, workflow, code) => {
	expect(await play(workflow, code)).toEqual(LOST);
});

it("U5 that warning also comes if a replay has skipped the step", async () => {
	const code = () => raceInStep().then(() => sleep("6s").then(() => waitFor("go")));
	expect(await play(sixth, code, "cold")).toEqual(LOST);
});

it("U5 it also comes at continueAsNew", async () => {
	const start = () => limit(waitFor("go"), 100).then(() => work().then(() => continueAsNew(true)));
	expect(await play(seventh, (isContinued) => (isContinued ? waitFor("go") : start()))).toEqual(LOST);
});

it.each<[string, Code]>([
	[
		"is awaited again after its race",
		async () => {
			const wait = waitFor("go");
			await limit(wait, 100).then(work);
			return await wait;
		},
	],
	["wins a race built with new Promise", () => limit(waitFor("go"), 60_000)],
	["wins the race of a helper inside a step", () => step("ask", () => Promise.race([helper(), pause(60_000)]))],
	["is in a helper that a step awaits", () => step("ask", async () => (await Promise.all([helper(), sleep(1)]))[0])],
	[
		"wins the race of a step",
		() => {
			const wait = waitFor("go");
			return step("race", () => Promise.race([wait, pause(60_000)]));
		},
	],
	[
		"is kept for a later step",
		() => {
			const wait = waitFor("go");
			return work().then(() => step("read", () => wait));
		},
	],
])("U5 a wait that %s causes no warning", async (_, code) => {
	expect(await play(healthy, async () => [await code(), await waitFor("go")])).toEqual([[1, 2]]);
});
