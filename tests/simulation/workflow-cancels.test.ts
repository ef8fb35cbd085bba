// Tests where the error of a cancel goes while the function seems to work outside of steps. The time is simulated.
import { setTimeout as pause } from "node:timers/promises";
import { distributed } from "skein";
import { currentRun, durable, sleep, step, waitFor } from "skein/durable";
import { explore } from "skein/testing";
import { expect, it } from "vitest";

type Waits = readonly [first: Promise<unknown>, second: Promise<unknown>];

let log: string[] = [];
let body: () => Promise<unknown>;

async function reserveAndCharge(): Promise<void> {
	void new Promise(() => undefined);
	await step("reserve", () => 1);
	try {
		await body();
		await step("charge", () => log.push("charge"));
	} finally {
		await step("release", () => log.push("release"));
	}
}

const order = distributed({ idempotent: true }, () => reserveAndCharge());
/** Its thread takes each of these for a plain job, which never uses a journal. */
const slowOrder = distributed({ idempotent: true }, () => pause(1_500).then(reserveAndCharge));
const rareOrder = distributed({ idempotent: true }, async (isEmpty = false) =>
	isEmpty ? undefined : reserveAndCharge(),
);

/** @param logged the steps and warnings after the cancel, until the signal `approval` is sent */
const checkCancel = (code: typeof body, logged: readonly unknown[], fn = order): Promise<void> =>
	explore(
		async () => {
			[log, body] = [[], code];
			// The simulator has replaced it, and restores it.
			process.emitWarning = (message) => void log.push(String(message));
			const run = await durable({ onCancel: "throw" }).spawnFn(fn);
			await pause(3_000).then(() => run.cancel());
			await pause(35_000);
			// `explore` would only warn of a failure of only its first run, in which the thread does not know the function yet.
			expect.soft(log).toEqual(logged);
			if ((await run.status()) !== "cancelled") await run.signal("approval");
			await expect(run.result()).rejects.toMatchObject({ code: "SKEIN_DURABLE_CANCELLED" });
			expect(log).not.toContain("charge");
		},
		{ faults: false, runs: 1 },
	);

async function awaitEach(waits: Waits): Promise<void> {
	for (const wait of waits) await wait;
}

it.each<[string, (waits: Waits) => Promise<unknown>]>([
	["in an async helper", awaitEach],
	["in Promise.all", (waits) => Promise.all(waits)],
	["only after the cancel", (waits) => pause(6_000).then(() => awaitEach(waits))],
])("a cancel reaches a wait that the function awaits %s", (_, awaitBoth) =>
	checkCancel(() => awaitBoth([sleep(100), waitFor("approval")]), ["release"]),
);

it("the loser of a race does not use up the error of a cancel", () =>
	checkCancel(() => Promise.race([waitFor("note"), sleep(100)]).then(() => pause(6_000)), ["release"]));

it("a listener that is the first promise of a callback does not use up the error of a cancel", () =>
	checkCancel(
		() =>
			step("begin", () => 1).then(() => {
				void sleep("1h").catch(String);
				return step("pack", () => 1).then(() => pause(6_000));
			}),
		["release"],
	));

async function createPromises(): Promise<void> {
	for (let count = 0; count < 3_000; count += 1) await count;
}

it.each<[string, () => Promise<unknown>]>([
	["reaches the second of two waits", () => awaitEach([sleep(100), waitFor("approval")])],
	[
		"reaches a wait inside a promise of the function",
		async () => {
			const both = new Promise((resolve, reject) =>
				Promise.all([sleep(100), waitFor("approval")]).then(resolve, reject),
			);
			await createPromises().then(() => both);
		},
	],
])("after thousands of promises, a cancel %s", (_, code) =>
	checkCancel(() => createPromises().then(code), ["release"]),
);

it("a cancel reaches the wait of a function that has worked for a second before its first step", () =>
	checkCancel(() => awaitEach([sleep(100), waitFor("approval")]), ["release"], slowOrder));

it("a cancel reaches the wait of a function whose earlier run has used no step", async () => {
	await explore(async () => (await durable().spawnFn(rareOrder, true)).result(), { faults: false, runs: 1 });
	await checkCancel(() => awaitEach([sleep(100), waitFor("approval")]), ["release"], rareOrder);
});

it("a cancel that has reached no wait after 30 s causes a warning", () =>
	checkCancel(() => {
		void waitFor("note").catch(String);
		return sleep(100).then(() => pause(60_000));
	}, [expect.stringMatching(/has not got the error.*note.*--force/)]));

const note = (name: string): Promise<unknown> => step(name, () => log.push(name));

/** The listener is the latest wait, so the run is suspended during the work. */
function listenAndWork(onError: () => unknown = String): Promise<unknown> {
	void waitFor("note").catch(onError);
	return pause(6_000);
}

/** Nothing shows that the result follows from the wait. */
function defer(wait: () => Promise<unknown>, passOn = (settle: () => void): unknown => settle()): Promise<unknown> {
	let start = (): void => undefined;
	const deferred = new Promise((resolve, reject) => {
		start = () => void wait().then(resolve, (error) => passOn(() => reject(error)));
	});
	void pause(10).then(start);
	return deferred;
}

const approval = (): Promise<unknown> => waitFor("approval");

const UNCONFIRMED: [string, () => Promise<unknown>, string[]][] = [
	["a listener does not use it up", listenAndWork, ["release"]],
	["the next wait gets it after a listener", () => listenAndWork().then(approval), ["release"]],
	["a second listener does not use it up", () => listenAndWork().then(() => listenAndWork()), ["release"]],
	[
		"a listener undoes its work in steps",
		() => listenAndWork(() => note("undo").then(() => sleep(100).then(() => pause(100).then(() => note("more"))))),
		["undo", "more", "release"],
	],
	["a deferred promise passes it on", () => defer(approval), ["release"]],
	["a timer passes it on", () => defer(approval, (settle) => setTimeout(settle, 100)), ["release"]],
	[
		"a job that has handled it lets the function continue",
		() => defer(() => approval().catch(() => note("undo"))),
		["undo", "charge", "release"],
	],
	[
		"a concurrent branch continues once the function has got it",
		async () => {
			const branch = pause(6_000).then(() => note("branch").catch(String));
			await defer(approval).finally(() => branch);
		},
		["branch", "release"],
	],
];

/** Cancels after 3 s. With `replays`, the function is replayed soon afterwards. */
const checkSteps = (code: typeof body, logged: readonly string[], replays = false): Promise<void> =>
	explore(
		async ({ cluster }) => {
			[log, body] = [[], code];
			const run = await durable({ onCancel: "throw" }).spawnFn(order);
			await run.signal("paid", "paid");
			await pause(3_000).then(() => run.cancel());
			if (replays) await pause(1_500).then(() => cluster.deploy());
			await pause(40_000);
			const status = logged.includes("charge") ? "completed" : "cancelled";
			expect.soft([log, await run.status()]).toEqual([logged, status]);
		},
		{ faults: false, runs: 1, nodes: 1, workflows: { cache: replays ? "cold" : "warm" } },
	);

it.each(UNCONFIRMED)("T1 T2 the error of a cancel in a run that is suspended during its work: %s", (_, code, logged) =>
	checkSteps(code, logged),
);

it.each(UNCONFIRMED.filter(([name]) => /^a listener|concurrent/.test(name)))(
	"T3 also in a replay: %s",
	(_, code, logged) => checkSteps(code, logged, true),
);

it.each([false, true])(
	"a signal from before a cancel arrives although a listener has got the error (replay: %s)",
	(replays) =>
		checkSteps(() => listenAndWork().then(async () => log.push(await waitFor("paid"))), ["paid", "release"], replays),
);

/** Like p-queue, it calls a job from the code of the one before, and so in the async context of another run. */
function createQueue(): (job: () => Promise<unknown>) => Promise<unknown> {
	const jobs: (() => Promise<void>)[] = [];
	return (job) =>
		new Promise((resolve, reject) => {
			const run = async (): Promise<void> => {
				try {
					resolve(await job());
				} catch (error) {
					reject(error);
				}
				jobs.shift();
				void jobs[0]?.();
			};
			if (jobs.push(run) === 1) void run();
		});
}

let enqueue = createQueue();
const holder = distributed({ idempotent: true }, async () => enqueue(() => step("hold", () => pause(2_000))));

it("a cancel reaches a wait in a queue that another run has used before", () =>
	checkSteps(async () => {
		const run = currentRun();
		enqueue = createQueue();
		await durable().spawnFn(holder);
		await run.step("let it begin", () => pause(500));
		await enqueue(() => run.waitFor("approval"));
	}, ["release"]));

const replayedOrder = distributed({ idempotent: true }, async () => {
	await step("reserve", () => 1);
	await step("pack", () => 1);
	await sleep("2s");
	void new Promise(() => undefined);
	const waits = [sleep(100), approval()];
	for (const wait of waits) await wait;
});

it("O7 a cancel reaches the second of two waits after a replay of steps", () =>
	explore(
		async () => {
			const run = await durable({ onCancel: "throw" }).spawnFn(replayedOrder);
			await pause(5_000).then(() => run.cancel());
			await pause(5_000);
			expect(await run.status()).toBe("cancelled");
		},
		{ faults: false, runs: 1, workflows: { cache: "cold" } },
	));
