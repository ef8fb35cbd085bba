import { afterEach, beforeEach, expect, it, vi } from "vitest";

const DAY = 86_400_000;

// Like those of Node.js, fake timers fire at once if their delay needs more than 31 bits.
beforeEach(() => void vi.useFakeTimers().resetModules());
afterEach(() => void vi.useRealTimers());

it("a timer of 60 days fires on time, and can be cancelled at any point", async () => {
	const { realClock } = await import("../../src/real-world.js");
	const fired: string[] = [];
	const [, early, late] = ["kept", "early", "late"].map((name) => realClock.schedule(60 * DAY, () => fired.push(name)));
	early!.cancel();
	vi.advanceTimersByTime(60 * DAY - 1);
	late!.cancel();
	expect(fired).toEqual([]);
	vi.advanceTimersByTime(1);
	expect(fired).toEqual(["kept"]);
});

it("a deadline that has passed gives Node.js no negative delay to warn of", async () => {
	using set = vi.spyOn(globalThis, "setTimeout");
	const { realClock } = await import("../../src/real-world.js");
	realClock.schedule(-322, () => undefined).cancel();
	expect(set.mock.calls.map(([, delay]) => delay)).toEqual([0]);
});
