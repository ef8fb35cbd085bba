// Tests that a signal does not vanish without a warning in a race that Skein cannot see for certain. The time is simulated.
import { setTimeout as pause } from "node:timers/promises";
import { distributed } from "skein";
import { continueAsNew, durable, sleep, step, waitFor } from "skein/durable";
import { explore } from "skein/testing";
import { expect, it } from "vitest";

type Code = () => Promise<unknown>;

let body: (isContinued: boolean) => Promise<unknown>;
const call = async (isContinued: boolean): Promise<unknown> => body(isContinued);
let functions = 0;
/** A warning comes only once for each function. */
const createWorkflow = () =>
	distributed(
		{ id: `unread-signals/${++functions}`, module: import.meta.url, idempotent: true },
		(isContinued: boolean) => call(isContinued),
	);

/** Sends the signal 1 after 3 s, and 2 after 10 s. Returns the result of the run, and its warnings. */
async function play(code: typeof body, cache: "warm" | "cold" = "warm"): Promise<unknown[]> {
	const warnings: string[] = [];
	let result: unknown;
	body = code;
	const workflow = createWorkflow();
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

/** Hooks that start at its `waitFor` have seen neither its promise nor the race. */
async function lateHelper(): Promise<unknown> {
	await pause(10);
	return await waitFor("go");
}
const read = async (wait: Promise<unknown>): Promise<unknown> => await wait;

/** The promise loses a race in a step, which still works when the first signal comes. */
const loseInStep = (begin: Code): Promise<unknown> =>
	step("ask", async () => {
		await Promise.race([begin(), pause(100)]);
		await pause(5_000);
	}).then(() => waitFor("go"));

function withWait<T>(use: (wait: Promise<unknown>) => T): T {
	return use(waitFor("go"));
}

it.each<[string, Code]>([
	["a helper in a step that awaits something else first", () => loseInStep(lateHelper)],
	["such a helper that waits after the race is decided", () => loseInStep(() => pause(500).then(helper))],
	["such a helper that goes on working", () => loseInStep(() => lateHelper().then((value) => pause(10, value)))],
	["two such helpers in Promise.all", () => loseInStep(() => Promise.all([lateHelper(), pause(1)]))],
	["such a helper with new Promise", () => loseInStep(() => pause(10).then(() => limit(waitFor("go"), 500)))],
	["a step's helper with a wait of its function", () => withWait((wait) => loseInStep(() => read(wait)))],
	["a step's new Promise with a wait of its function", () => withWait((wait) => loseInStep(() => limit(wait, 50)))],
	["a race built with new Promise", () => limit(waitFor("go"), 100).then(workAndWait)],
	[
		"such a race inside a step",
		() =>
			step("ask", async () => {
				await new Promise((resolve) => [waitFor("go").then(resolve), pause(100).then(resolve)]);
				return workAndWait();
			}),
	],
	[
		"the race of a helper inside a step",
		() => step("ask", () => Promise.race([helper(), pause(100)]).then(() => pause(5_000))).then(() => waitFor("go")),
	],
	["the race of a finished step", () => raceInStep().then(workAndWait)],
	[
		"the race of a step in flight",
		() => {
			const wait = waitFor("go");
			return step("race", () => Promise.race([wait, pause(100)]).then(() => pause(5_000))).then(() => waitFor("go"));
		},
	],
])("U5 a signal that goes to the loser of %s causes a warning", async (_, code) => {
	expect(await play(code)).toEqual(LOST);
});

it("U5 that warning also comes if a replay has skipped the step", async () => {
	const code = () => raceInStep().then(() => sleep("6s").then(() => waitFor("go")));
	expect(await play(code, "cold")).toEqual(LOST);
});

it("U5 it also comes at continueAsNew", async () => {
	const start = () => limit(waitFor("go"), 100).then(() => work().then(() => continueAsNew(true)));
	expect(await play((isContinued) => (isContinued ? waitFor("go") : start()))).toEqual(LOST);
});

async function thenWork(result: Promise<unknown>): Promise<unknown> {
	const value = await result;
	await pause(2_000);
	return value;
}

async function raceAndAwait(delay: number): Promise<unknown> {
	const asked = lateHelper();
	await Promise.race([asked, pause(100)]);
	await pause(delay);
	return thenWork(asked);
}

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
	["is in a late helper that a step awaits", () => step("ask", () => thenWork(lateHelper()))],
	["wins the race of a late helper", () => step("ask", () => thenWork(Promise.race([lateHelper(), pause(60_000)])))],
	["wins in new Promise in a step that goes on", () => step("ask", () => thenWork(limit(waitFor("go"), 60_000)))],
	[
		"is in a late helper in Promise.all with slower work",
		() => step("ask", async () => (await Promise.all([lateHelper(), pause(5_000)]))[0]),
	],
	["is in a late helper that is awaited again before the signal", () => step("ask", () => raceAndAwait(1_000))],
	["is in a late helper that is awaited again after the signal", () => step("ask", () => raceAndAwait(5_000))],
	[
		"is inside a lock in a step, and is followed by work there",
		() =>
			step("ask", () => {
				const job = Promise.resolve().then(() => thenWork(waitFor("go")));
				// The next job would be chained to this.
				void job.catch(String);
				return thenWork(job);
			}),
	],
	["a step's helper awaits", () => withWait((wait) => step("ask", () => thenWork(read(wait))))],
	["a step awaits in new Promise", () => withWait((wait) => step("ask", () => thenWork(limit(wait, 60_000))))],
	[
		"a step awaits in Promise.all with slower work",
		() => withWait((wait) => step("ask", async () => (await Promise.all([wait, pause(5_000)]))[0])),
	],
	[
		"the function awaits while a step has lost it",
		() =>
			withWait(async (wait) => {
				const asking = step("ask", () => limit(wait, 100).then(() => pause(5_000)));
				return (await Promise.all([wait, asking]))[0];
			}),
	],
	[
		"is a listener of the function",
		async () => {
			let value: unknown;
			void waitFor("go").then((one) => (value = one));
			return work().then(() => value);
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
	expect(await play(async () => [await code(), await waitFor("go")])).toEqual([[1, 2]]);
});
