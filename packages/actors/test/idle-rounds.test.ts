import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { type IdleMark, UNSETTLED } from "../src/actor-call.js";
import { IdleRounds } from "../src/idle-rounds.js";

const NO_TICKS = { pauseTicks: async () => undefined, resumeTicks: async () => undefined };

/** Each round takes 100 ms. Returns their results, and when the second of two threads was told to pause or resume its ticks. */
async function askAll(marks: readonly IdleMark[]): Promise<string> {
	const clock = createVirtualClock();
	const rounds = new IdleRounds(clock);
	const events: string[] = [];
	const left = [...marks];
	const sessions = [
		{ findIdleMark: async () => 3, ...NO_TICKS },
		{
			findIdleMark: async () => left.shift()!,
			pauseTicks: async () => void events.push("pause"),
			resumeTicks: async () => void events.push("resume"),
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
])("whether a program is idle if one of its threads %s", async (_, marks, expected) => {
	expect(await askAll(marks)).toBe(expected);
});

it("the ticks run ten times as long as they were paused before they pause again", async () => {
	const sending = Array.from({ length: 10 }, (_, at) => 9 + at);
	const running = "unconfirmed busy ".repeat(4);
	expect(await askAll([7, 8, false, ...sending])).toBe(`${PAUSE} resume busy ${running}${PAUSE}`);
});

/** The marks of a thread that sends only while the ticks run, for this many pauses. */
const relayed = (pauses: number): IdleMark[] => Array.from({ length: pauses }, () => [7, 8, 9, 9]).flat();

it("a program ends during the fourth pause in a row that finds no work", async () => {
	expect(await askAll(relayed(4))).toBe(`${`${PAUSE} ${CATCH_UP} `.repeat(3)}${PAUSE} unconfirmed idle`);
});

it("a pause that finds work starts that count again", async () => {
	const work = [7, 8, false, ...Array.from({ length: 10 }, () => false)];
	expect(await askAll([...relayed(3), ...work, ...relayed(3)])).not.toContain("idle");
	expect(await askAll([...relayed(3), ...work, ...relayed(4)])).toMatch(/idle$/);
});

it("ticks are owed from the start of a pause until they have caught up", async () => {
	const clock = createVirtualClock();
	const rounds = new IdleRounds(clock);
	const marks = relayed(1);
	const session = { findIdleMark: async () => marks.shift()!, ...NO_TICKS };
	const owed: boolean[] = [];
	while (owed.length < 6) {
		await clock.advance(100);
		if (marks.length > 0) await rounds.ask([session]);
		owed.push(rounds.owesTicks);
	}
	expect(owed).toEqual([false, true, true, true, true, false]);
});
