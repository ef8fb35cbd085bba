import type { Clock } from "@skein/kernel";
import { expect, it } from "vitest";
import { IDLE_RETENTION_MS, ThreadChoice } from "../src/thread-choice.js";

function setUp() {
	const time = { now: 0 };
	const choice = new ThreadChoice({ now: () => time.now } as Clock);
	const spawn = (from: number, idle: number[]): number[] => {
		const threads = [0, 1, 2].map((origin) => ({ origin, isIdle: idle.includes(origin) }));
		return Array.from({ length: 4 }, () => choice.next("a", 3, choice.near(from, threads))).sort();
	};
	return { time, spawn };
}

it("T1: a thread that was idle gets further actors for a while", () => {
	const { time, spawn } = setUp();
	expect(spawn(0, [2])).toEqual([0, 0, 2, 2]);
	expect(spawn(0, [])).toEqual([0, 0, 2, 2]);
	time.now += IDLE_RETENTION_MS + 1;
	expect(spawn(0, [])).toEqual([0, 0, 0, 0]);
});

it("T2: threads that both spawn actors keep their own", () => {
	const { spawn } = setUp();
	spawn(0, [1]);
	expect(spawn(1, [0])).toEqual([1, 1, 1, 1]);
	expect(spawn(0, [1])).toEqual([0, 0, 0, 0]);
});

it("the actors of a thread that was replaced go to all threads", () => {
	expect(setUp().spawn(9, [])).toEqual([0, 0, 1, 2]);
});
