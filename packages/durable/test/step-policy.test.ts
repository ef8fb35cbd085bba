// Tests the delay before a step is retried.
import { expect, it } from "vitest";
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
