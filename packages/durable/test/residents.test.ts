import type { RunningTask } from "@skein/runtime/seam";
import { createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { keepResident, takeResident } from "../src/journal/residents.js";

it("a thread keeps 1,000 suspended functions, evicts the oldest for another, and the rest after their idle time", () => {
	const clock = createVirtualClock();
	const taskOf = (run: number) => ({ clock, node: "node", fence: { run: `${run}` } }) as unknown as RunningTask;
	const evicted: number[] = [];
	for (let run = 0; run <= 1_000; run += 1)
		keepResident(taskOf(run), { resume: () => undefined, evict: () => void evicted.push(run) }, 60_000);
	expect([evicted, takeResident(taskOf(0))]).toEqual([[0], undefined]);
	expect(takeResident(taskOf(1))).toBeDefined();
	clock.advance(60_000);
	expect([evicted.length, evicted.includes(1)]).toEqual([1_000, false]);
});
