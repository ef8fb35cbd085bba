// Tests when cron expressions are due.
import { expect, it } from "vitest";
import { findCronMistake, nextTick } from "../src/next-tick.js";

const after = (cron: string, from: string, zone = "UTC", count = 1): string[] => {
	const ticks: string[] = [];
	for (let at = Date.parse(from); ticks.length < count;) {
		at = nextTick(cron, zone, at);
		ticks.push(new Date(at).toISOString().slice(0, 16));
	}
	return ticks;
};

it.each([
	["0 9 * * 1", "2026-12-18T12:00Z", "2026-12-21T09:00"],
	["0 9 * * mon-fri", "2026-12-18T09:00Z", "2026-12-21T09:00"],
	["*/15 * * * *", "2026-12-18T09:14:59Z", "2026-12-18T09:15"],
	["5/20 * * * *", "2026-12-18T09:26Z", "2026-12-18T09:45"],
	["0 0 1,15 * *", "2026-12-18T09:00Z", "2027-01-01T00:00"],
	["0 0 13 * 5", "2026-12-18T09:00Z", "2026-12-25T00:00"],
	["0 0 29 2 *", "2026-12-18T09:00Z", "2028-02-29T00:00"],
	["0 9 * * sat-sun", "2026-12-19T09:00Z", "2026-12-20T09:00"],
	["30 8 * JAN 7", "2026-12-18T09:00Z", "2027-01-03T08:30"],
])("%s after %s is %s", (cron, from, due) => {
	expect(after(cron, from)).toEqual([due]);
});

it("follows the local time of the time zone", () => {
	expect(after("0 9 * * *", "2026-07-01T00:00Z", "Europe/Berlin")).toEqual(["2026-07-01T07:00"]);
	expect(after("0 9 * * *", "2026-12-01T00:00Z", "Europe/Berlin")).toEqual(["2026-12-01T08:00"]);
	expect(after("0 9 * * *", "2026-12-18T12:00Z", "Asia/Kolkata")).toEqual(["2026-12-19T03:30"]);
});

it("runs a time that daylight saving skips an hour later (Z1), and a repeated time once (Z2)", () => {
	expect(after("30 2 * * *", "2026-03-28T12:00Z", "Europe/Berlin", 2)).toEqual([
		"2026-03-29T01:30",
		"2026-03-30T00:30",
	]);
	expect(after("30 2 * * *", "2026-10-24T12:00Z", "Europe/Berlin", 2)).toEqual([
		"2026-10-25T00:30",
		"2026-10-26T01:30",
	]);
	const halves = ["2026-10-25T00:30", "2026-10-25T01:00", "2026-10-25T01:30", "2026-10-25T02:00"];
	expect(after("*/30 * * * *", "2026-10-25T00:00Z", "Europe/Berlin", 4)).toEqual(halves);
});

it.each([
	["0 9 * *", "4 fields"],
	["60 9 * * *", '"60" is not a valid minute'],
	["0 9 * * fry", '"fry" is not a valid day of the week'],
	["0 9-8 * * *", '"9-8" is not a valid hour'],
	["*/0 * * * *", '"*/0" is not a valid minute'],
	["0 0 30 2 *", "never fires"],
])("%s is refused: %s", (cron, why) => {
	expect(() => nextTick(cron, "UTC", 0)).toThrow(why);
	expect(() => nextTick("* * * * *", "Mars/Olympus", 0)).toThrow("unknown time zone");
});

it.each([
	["0 9 * * mon-wed-fri", '"mon-wed-fri" counts as "mon-wed"'],
	["*/90 * * * *", '"*/90" matches only one minute'],
	["*/60 */24 1-5,9 * mon-sun", undefined],
])("the likely mistake in %s is: %s", (cron, mistake) => {
	expect(findCronMistake(cron)).toEqual(mistake && expect.stringContaining(mistake));
});
