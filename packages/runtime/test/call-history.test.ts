import { expect, it } from "vitest";
import { CallHistory } from "../src/call/call-history.js";

const SECOND = 1_000;
const MINUTE = 60 * SECOND;

it("derives from starts and ends how many calls waited and ran at any time", () => {
	const history = new CallHistory();
	// Two calls waited for 20 s, ran for 10 s, and one of them failed.
	history.add({ made: 5 * SECOND, taken: 25 * SECOND }, 35 * SECOND, false, 1);
	history.add({ made: 5 * SECOND, taken: 25 * SECOND }, 35 * SECOND, true, 1);
	// One runs, and one waits.
	const open = [
		{ made: 15 * SECOND, taken: 36 * SECOND },
		{ made: 45 * SECOND, taken: undefined },
	];
	const seen = history.read(55 * SECOND, open);
	const last = (numbers: readonly number[]): readonly number[] => numbers.slice(-6);
	expect(seen.step).toBe(10 * SECOND);
	expect(last(seen.waiting)).toEqual([2, 3, 1, 0, 1, 1]);
	expect(last(seen.running)).toEqual([0, 0, 2, 1, 1, 1]);
	expect(last(seen.ended)).toEqual([0, 0, 0, 2, 0, 0]);
	expect(last(seen.failed)).toEqual([0, 0, 0, 1, 0, 0]);
	expect(last(seen.ran)).toEqual([0, 0, 0, 20 * SECOND, 0, 0]);
	expect(last(seen.longest)).toEqual([0, 0, 0, 10 * SECOND, 0, 0]);
});

it("forgets what is older than half an hour, also of calls that took longer", () => {
	const history = new CallHistory();
	history.add({ made: 0, taken: 0 }, SECOND, true, 1);
	history.add({ made: 0, taken: SECOND }, 59 * MINUTE, false, 1);
	const { ended, failed, running, waiting } = history.read(60 * MINUTE, [{ made: 0, taken: 0 }]);
	expect(ended.reduce((sum, one) => sum + one)).toBe(1);
	expect(failed.every((one) => one === 0)).toBe(true);
	expect(waiting.every((one) => one === 0)).toBe(true);
	expect([running[0], running.at(-1)]).toEqual([2, 1]);
});
