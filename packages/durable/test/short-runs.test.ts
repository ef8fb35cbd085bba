import { expect, it } from "vitest";
import { type RunTimes, ShortRuns } from "../src/short-runs.js";

function after(times: RunTimes): ShortRuns {
	const runs = new ShortRuns();
	for (let count = 0; count < 300; count += 1) runs.record("job", times);
	return runs;
}

it.each([1, 10, 100])(
	"runs that wait for commits as long as they work are short on a host %i times as slow",
	(factor) => {
		expect(after({ workMs: 3 * factor, writeMs: 3 * factor }).isShort("job")).toBe(true);
	},
);

it("runs whose commits take a small part of their time are long, even after an outage", () => {
	const runs = after({ workMs: 50, writeMs: 5 });
	runs.record("job", { workMs: 50, writeMs: 60_000 });
	expect([runs.isShort("job"), runs.prefetch(4, 0) > 0]).toEqual([false, false]);
});

it("lenders reduce the prefetch only at the limit for both", () => {
	const runs = after({ workMs: 8, writeMs: 8 });
	expect([0, 100, 250, 260].map((lenders) => runs.prefetch(4, lenders))).toEqual([125, 125, 6, -4]);
});
