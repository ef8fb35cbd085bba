import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { type IdleMark, UNSETTLED } from "../src/actor-call.js";
import { IdleRounds } from "../src/idle-rounds.js";

/** Each round takes 100 ms. Returns their results, and when the second of two threads was told to pause or resume its ticks. */
async function askAll(marks: readonly IdleMark[]): Promise<string> {
	const clock = createVirtualClock();
	const rounds = new IdleRounds(clock);
	const events: string[] = [];
	const left = [...marks];
	const sessions = [
		{ findIdleMark: async () => 3, pauseTicks: async () => undefined },
		{
			findIdleMark: async () => left.shift()!,
			pauseTicks: async (duration: number) => void events.push(duration === 0 ? "resume" : "pause"),
		},
	];
	while (left.length > 0) {
		await clock.advance(100);
		events.push(await rounds.ask(sessions));
	}
	return events.join(" ");
}

const PAUSE = "unconfirmed pause unconfirmed";
/** Two rounds of a pause, after which the ticks run for as long. */
const CATCH_UP = "unconfirmed resume busy busy";

it.each<[string, IdleMark[], string]>([
	["has been idle between two requests", [0, 0], "unconfirmed idle"],
	["is of 0.3.0, and idle", [true, true], "unconfirmed idle"],
	["is busy", [false, false], "busy busy"],
	["has got work since it responded", [7, false], "unconfirmed busy"],
	["has sent a message since it responded", [7, 8], PAUSE],
	["has calls in flight", [UNSETTLED, UNSETTLED], PAUSE],
	["still sends during the pause", [7, 8, 9, 10], `${PAUSE} unconfirmed resume busy`],
	["gets work during the pause", [7, 8, false, false], `${PAUSE} resume busy busy`],
	["sends nothing during the pause, and after it", [7, 8, 9, 9, 9, 9], `${PAUSE} ${CATCH_UP} unconfirmed idle`],
	["sends only while the ticks run", [7, 8, 9, 9, 10, 11, 12, 12], `${PAUSE} ${CATCH_UP} ${PAUSE} unconfirmed idle`],
])("whether a program is idle if one of its threads %s", async (_, marks, expected) => {
	expect(await askAll(marks)).toBe(expected);
});

it("the ticks run ten times as long as they were paused before they pause again", async () => {
	const sending = Array.from({ length: 10 }, (_, at) => 9 + at);
	const running = "unconfirmed busy ".repeat(4);
	expect(await askAll([7, 8, false, ...sending])).toBe(`${PAUSE} resume busy ${running}${PAUSE}`);
});
