import { expect, it } from "vitest";
import type { IdleMark } from "../src/actor-call.js";
import { IdleRounds } from "../src/idle-rounds.js";

/** Returns the result of each round, and when the second of two threads was told to pause or resume its ticks. */
async function askUntilEnd(marks: IdleMark[]): Promise<string> {
	const events: string[] = [];
	const sessions = [
		{ findIdleMark: async () => 3, pauseTicks: async () => undefined },
		{
			findIdleMark: async () => marks.shift()!,
			pauseTicks: async (duration: number) => void events.push(duration === 0 ? "resume" : "pause"),
		},
	];
	const rounds = new IdleRounds();
	while (marks.length > 0) events.push(await rounds.ask(sessions));
	return events.join(" ");
}

const PAUSED = "unconfirmed pause unconfirmed";

it.each<[string, IdleMark[], string]>([
	["has been idle between two requests", [0, 0], "unconfirmed idle"],
	["is of 0.3.0, and idle", [true, true], "unconfirmed idle"],
	["is busy", [false, false], "busy busy"],
	["has got work since it responded", [7, false], "unconfirmed busy"],
	["has sent a message since it responded", [7, 8], PAUSED],
	["has calls in flight", [Number.NaN, Number.NaN], PAUSED],
	["sends nothing during the pause", [7, 8, 9, 9], `${PAUSED} unconfirmed idle`],
	["still sends during the pause", [7, 8, 9, 10], `${PAUSED} unconfirmed resume busy`],
	["gets work during the pause", [7, 8, false, false], `${PAUSED} resume busy busy`],
	["falls silent in a later pause", [7, 8, false, 9, 10, 11, 11], `${PAUSED} resume busy ${PAUSED} unconfirmed idle`],
])("whether a program is idle if one of its threads %s", async (_, marks, expected) => {
	expect(await askUntilEnd(marks)).toBe(expected);
});
