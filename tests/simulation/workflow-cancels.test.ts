// Tests where the error of a cancel goes while the function seems to work outside of steps. The time is simulated.
import { setTimeout as pause } from "node:timers/promises";
import { distributed } from "skein";
import { durable, sleep, step, waitFor } from "skein/durable";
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
			// `explore` would excuse a failure of only its first run, in which the thread does not know the function yet.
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
