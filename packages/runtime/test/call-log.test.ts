import { describe, expect, it } from "vitest";
import { RecentCalls } from "../src/call/call-log.js";
import { DurationTally } from "../src/call/call-statistics.js";

describe("the calls that are remembered", () => {
	it("are the last ones, and all of a burst that fits", () => {
		const recent = new RecentCalls<number>(4);
		for (let call = 1; call <= 3; call += 1) if (recent.accepts(0)) recent.add(call);
		expect(recent.all()).toEqual([1, 2, 3]);
		for (let call = 4; call <= 6; call += 1) if (recent.accepts(60_000)) recent.add(call);
		expect([...recent.all()].sort()).toEqual([3, 4, 5, 6]);
	});

	it("are sampled each second when there are very many, so that they cover a longer time", () => {
		const recent = new RecentCalls<number>(500);
		for (let now = 0; now < 60_000; now += 1)
			for (let call = 0; call < 10; call += 1) if (recent.accepts(now)) recent.add(now);
		expect(recent.all()).toHaveLength(500);
		expect(Math.min(...recent.all())).toBeLessThan(41_000);
		expect(Math.max(...recent.all())).toBeGreaterThan(59_900);
	});
});

describe("the tally of durations", () => {
	it("puts each into the smallest bucket that holds it", () => {
		const tally = new DurationTally();
		for (const milliseconds of [0, 0.25, 0.26, 1, 1.01, 1_048_576, 1_048_577]) tally.add(milliseconds);
		const { upTo, counts, count, sum } = tally.value;
		const filled = upTo.map((end, at) => [end * 1000, counts[at]]).filter(([, number]) => number !== 0);
		expect(filled).toEqual([
			[0.25, 2],
			[0.5, 1],
			[1, 1],
			[2, 1],
			[1_048_576, 1],
		]);
		expect(count).toBe(7);
		expect(sum).toBeCloseTo(2_097.1555, 3);
	});
});
