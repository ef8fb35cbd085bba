import { expect, it } from "vitest";
import { type IdleMark, UNSETTLED } from "../src/actor-call.js";
import { type Activity, IdleRounds, type PolledSession } from "../src/idle-rounds.js";
import type { TimeSpan } from "../src/idle-spans.js";

/** The home's time is always 100, apart from what a test adds. */
const ALWAYS_IDLE: PolledSession = {
	isLocal: true,
	findIdleMark: async () => 3,
	recordIdleSpans: async () => 100,
	takeIdleSpans: async () => [[0, 1_000]],
};

interface Setup {
	readonly hasMessageInFlight?: boolean;
	readonly now?: () => number;
}

/** Asks about this thread and an idle one until that has a result. Returns it, with the number of `beforeExit`s. */
async function decide(thread: Partial<PolledSession>, setup: Setup = {}): Promise<[Activity, number]> {
	const rounds = new IdleRounds(() => setup.hasMessageInFlight !== true, setup.now ?? (() => 100));
	const sessions = [ALWAYS_IDLE, { ...ALWAYS_IDLE, ...thread }];
	for (let count = 1; ; count += 1) {
		const activity = await rounds.ask(sessions);
		if (activity !== "unconfirmed") return [activity, count];
	}
}

/** A thread that responds with these marks, and then with the spans of each recording. */
const responding = (marks: IdleMark[], ...recordings: TimeSpan[][]): Partial<PolledSession> => ({
	findIdleMark: async () => marks.shift()!,
	takeIdleSpans: async () => recordings.shift() ?? [],
});

const BEFORE: TimeSpan = [90, 99];
const AROUND: TimeSpan = [99.5, 100.5];
const AFTER: TimeSpan = [101, 110];

it.each<[string, Partial<PolledSession>, [Activity, number]]>([
	["has been idle between two requests", responding([0, 0]), ["idle", 2]],
	["is of 0.3.0, and idle", responding([true, true]), ["idle", 2]],
	["is busy", responding([false]), ["busy", 1]],
	["has got work since it responded", responding([7, false]), ["busy", 12]],
	["has calls in flight", responding([UNSETTLED, UNSETTLED]), ["busy", 12]],
	["keeps sending, but was idle at a beforeExit", responding([7, 8], [BEFORE, AROUND]), ["idle", 3]],
	["keeps sending, and was idle only before and after it", responding([7, 8], [BEFORE, AFTER]), ["busy", 12]],
	["was idle at a later beforeExit", responding([7, 8], [BEFORE], [], [AROUND]), ["idle", 5]],
	[
		"is of 0.3.0, and has got work",
		{ ...responding([true, false]), recordIdleSpans: async () => undefined },
		["busy", 3],
	],
])("whether a program is idle if one of its threads %s", async (_, thread, expected) => {
	expect(await decide(thread)).toEqual(expected);
});

it("a program is not idle while a message is in flight between idle threads", async () => {
	expect(await decide(responding([7, 8], [AROUND]), { hasMessageInFlight: true })).toEqual(["busy", 12]);
});

it.each<[TimeSpan, Activity]>([
	[[5_000, 5_010], "idle"],
	[[5_001, 5_020], "busy"],
	[[4_990, 5_009], "busy"],
])(
	"a thread of another machine must have been idle for as long as its clock is uncertain: %j is %s",
	async (span, expected) => {
		let time = 100;
		const recordIdleSpans = async (): Promise<number> => {
			time += 10;
			return 5_000;
		};
		const thread = { ...responding([7, 8], [span]), isLocal: false, recordIdleSpans };
		expect((await decide(thread, { now: () => time }))[0]).toBe(expected);
	},
);
