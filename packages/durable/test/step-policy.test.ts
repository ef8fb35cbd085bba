// Tests whether and when a step is retried.
import { setImmediate as turn } from "node:timers/promises";
import { realClock, wait } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import { step } from "../src/step.js";
import { retryDelayAfter } from "../src/step-policy.js";

it.each([
	[0, [500, 1_000, 2_000, 2_500]],
	[0.5, [750, 1_500, 3_000, 3_750]],
])("the delay doubles up to its limit, and jitter takes up to half off it (random number %d)", (random, delays) => {
	const policy = { retries: 4, from: 1_000, to: 5_000 };
	const delayAfter = (failures: number) => retryDelayAfter(new Error("503"), failures, policy, { next: () => random });
	expect([1, 2, 3, 4, 5].map(delayAfter)).toEqual([...delays, undefined]);
});

it("a backoff from 0 stays 0 after thousands of failures", () => {
	expect(retryDelayAfter(new Error("503"), 2_000, { retries: 5_000, from: 0, to: 0 })).toBe(0);
});

it.each([
	["a backoff", 0],
	["an attempt", 5_000],
])("outside a workflow, a step is not retried once the step around it has timed out in %s", async (_, time) => {
	const clock = createVirtualClock();
	using _timers = vi.spyOn(realClock, "schedule").mockImplementation(clock.schedule);
	using _date = vi.spyOn(Date, "now").mockImplementation(() => clock.now());
	const charge = vi.fn(() => wait(clock, time).then(() => Promise.reject(new Error("503"))));
	const pay = () => step("charge", charge, { retries: 3, backoff: { from: "8s", to: "8s" } });
	const failure = step("pay", pay, { timeout: "3s" }).catch((error) => error);
	for (let seconds = 0; seconds < 60; seconds += 1) await turn(clock.advance(1_000));
	expect(await failure).toMatchObject({ code: "SKEIN_TASK_DEADLINE" });
	expect(charge).toHaveBeenCalledOnce();
});
