import { FailingRunners } from "@skein/kernel";
import { createVirtualClock } from "@skein/testkit";
import { describe, expect, it } from "vitest";

const setUp = () => {
	const clock = createVirtualClock();
	const places = new FailingRunners<string>(clock);
	const fail = (place: string, times: number, target = 0): void => {
		for (let i = 0; i < times; i += 1) places.failed(place, target);
	};
	return { clock, places, fail };
};

it("a runner that was avoided is forgotten afterwards, even if no call goes there", () => {
	const { clock, places } = setUp();
	places.avoid("a");
	expect([...places.paused()]).toEqual(["a"]);
	clock.advance(1_000);
	expect([[...places.paused()], places.any]).toEqual([[], false]);
});

describe("a runner on which calls fail", () => {
	it("is avoided from the second failure on, with exponential backoff, until a call succeeds there", () => {
		const { clock, places, fail } = setUp();
		fail("a", 1);
		expect([...places.paused()]).toEqual([]);
		fail("a", 1);
		expect([...places.paused()]).toEqual(["a"]);
		clock.advance(5);
		expect([...places.paused()]).toEqual([]);
		places.tries("a");
		expect([...places.paused()]).toEqual(["a"]);
		fail("a", 1);
		clock.advance(5);
		expect([...places.paused()]).toEqual(["a"]);
		places.worked("a", 0);
		expect([...places.paused()]).toEqual([]);
	});

	it("is not avoided when the function fails everywhere", () => {
		const { places, fail } = setUp();
		places.worked("b", 0);
		for (let i = 0; i < 10; i += 1) {
			fail("b", 1);
			fail("a", 1);
		}
		expect([...places.paused()]).toEqual([]);
	});

	it("is skipped in favour of others where it fails, when it is known to work somewhere", () => {
		const { places, fail } = setUp();
		places.worked("c", 0);
		for (let i = 0; i < 2; i += 1) {
			fail("a", 1);
			fail("b", 1);
		}
		expect([...places.paused()]).toEqual(["a", "b"]);
	});
});
