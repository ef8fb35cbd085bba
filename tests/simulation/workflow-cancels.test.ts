// Tests where the error of a cancel goes while the function seems to work outside of steps. The time is simulated.
import { setTimeout as pause } from "node:timers/promises";
import { distributed } from "skein";
import { durable, sleep, step, waitFor } from "skein/durable";
import { explore } from "skein/testing";
import { expect, it } from "vitest";

type Waits = readonly [first: Promise<unknown>, second: Promise<unknown>];

let log: string[] = [];
let body: () => Promise<unknown>;

const order = distributed({ idempotent: true }, async () => {
	void new Promise(() => undefined);
	await step("reserve", () => 1);
	try {
		await body();
		await step("charge", () => log.push("charge"));
	} finally {
		await step("release", () => log.push("release"));
	}
});

/** @param logged the steps and warnings after the cancel, until the signal `approval` is sent */
const checkCancel = (code: typeof body, logged: readonly unknown[]): Promise<void> =>
	explore(
		async () => {
			[log, body] = [[], code];
			// The simulator has replaced it, and restores it.
			process.emitWarning = (message) => void log.push(String(message));
			const run = await durable({ onCancel: "throw" }).spawnFn(order);
			await pause(2_000).then(() => run.cancel());
			await pause(35_000);
			expect(log).toEqual(logged);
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

it("a cancel that reaches no wait, because the function has created too many promises, causes a warning", () =>
	checkCancel(async () => {
		for (let i = 0; i < 3_000; i += 1) await i;
		await awaitEach([sleep(100), waitFor("approval")]);
	}, [expect.stringMatching(/has not got the error.*approval.*--force/)]));
