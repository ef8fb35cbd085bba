import { expect, it } from "vitest";
import { RestartBudget } from "../src/restart-budget.js";

it("gives exactly so many restarts within the window, which slides", () => {
	const budget = new RestartBudget({ limit: 2, within: "1s" }, "Room");
	expect([0, 400, 999].map((now) => budget.spend(now))).toEqual([true, true, false]);
	expect([1_000, 1_001, 1_400].map((now) => budget.spend(now))).toEqual([true, false, true]);
});

it("waits longer before each restart, never so long that the limit is out of reach, and resets the backoff after a quiet time", () => {
	const budget = new RestartBudget({ limit: 10, within: "10s" }, "Room");
	let now = 0;
	const pauses = Array.from({ length: 10 }, () => {
		const delay = budget.delay(now);
		now += delay;
		expect(budget.spend(now)).toBe(true);
		return delay;
	});
	expect(pauses).toEqual([0, 50, 100, 200, 400, 500, 500, 500, 500, 500]);
	expect(budget.spend(now)).toBe(false);
	expect(budget.delay(now + 10_000)).toBe(0);
});

it("refuses a rule that is none", () => {
	for (const rule of [
		{ limit: -1, within: "1s" },
		{ limit: 1.5, within: "1s" },
		{ limit: 1, within: 0 },
	] as const)
		expect(() => new RestartBudget(rule, "Room")).toThrow(/Room: restart\.limit must be a whole number/);
});
