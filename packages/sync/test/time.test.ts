// These tests check facts about tokio's time. README.md explains their numbers. The clock is stopped, so that
// no test waits.
import { createVirtualClock } from "@skein/testkit";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { TimeSource } from "../src/time/time-source.js";
import { advance, type Interval, interval, now, pause, resume, sleep, sleepUntil, timeout, yieldNow } from "./words.js";

beforeEach(() => pause());
afterEach(() => resume());

describe("paused time", () => {
	it("jumps to the next timer as soon as nothing else is to do", async () => {
		const start = now();
		await Promise.all([sleep("1h"), sleep("100d")]);
		expect(now() - start).toBe(100 * 86_400_000); // More than 2^31 milliseconds
	});

	it("runs timers of one step in order, each at its own instant", async () => {
		const start = now();
		const seen: number[] = [];
		for (const wait of [30, 10, 20, 10]) void sleep(wait).then(() => seen.push(now() - start));
		void sleep(5).then(() => sleep(7).then(() => seen.push(now() - start)));
		await advance(25);
		expect([seen, now() - start]).toEqual([[10, 10, 12, 20], 25]);
	});

	it("can be stopped only once, and moved only then", async () => {
		expect(() => pause()).toThrow("already paused");
		resume();
		await expect(advance(1)).rejects.toThrow("only be advanced after pause()");
		expect(() => resume()).toThrow("only be resumed after pause()");
		pause();
	});
});

describe("sleep", () => {
	it("ends with its signal, and leaves no timer", async () => {
		const controller = new AbortController();
		const start = now();
		const slept = sleep("1d", { signal: controller.signal });
		controller.abort(new Error("enough"));
		await expect(slept).rejects.toThrow("enough");
		await sleep(1);
		expect(now() - start).toBe(1);
		await sleepUntil(start); // this time has passed already
	});

	it("is never early, with one timer of the process for all, also for far away instants", () => {
		const clock = createVirtualClock();
		const source = new TimeSource(clock);
		const seen: number[] = [];
		for (let i = 0; i < 10_000; i += 1) source.schedule(100 + (i % 7), () => seen.push(i % 7));
		source.schedule(2 ** 33, () => seen.push(-1));
		expect(clock.pending).toBe(1);
		clock.advance(99);
		expect(seen.length).toBe(0);
		clock.advance(10);
		expect([seen.length, seen.join("") === [...seen].sort().join("")]).toEqual([10_000, true]);
		clock.advance(2 ** 33 - 110);
		expect(seen.at(-1)).not.toBe(-1);
		clock.advance(1);
		expect(seen.at(-1)).toBe(-1);
	});
});

describe("timeout", () => {
	it("gives the value of work that is ready when its time ends", async () => {
		expect(await timeout(0, () => "ready")).toBe("ready");
		expect(await timeout(10, () => sleep(10).then(() => "just"))).toBe("just");
	});

	it("aborts work that is late, and says so", async () => {
		let signal: AbortSignal | undefined;
		const late = timeout("2s", (given) => {
			signal = given;
			return new Promise(() => undefined);
		});
		await expect(late).rejects.toMatchObject({
			code: "SKEIN_SYNC_TIMEOUT",
			message: "the work did not finish within 2000 ms and was aborted",
		});
		expect(signal?.aborted).toBe(true);
	});

	it("fires alongside a task that never rests", async () => {
		let isOver = false;
		const busy = async (): Promise<void> => {
			while (!isOver) await yieldNow();
		};
		await expect(timeout(50, busy)).rejects.toMatchObject({ code: "SKEIN_SYNC_TIMEOUT" });
		isOver = true;
	});
});

describe("interval", () => {
	const ticks = async (of: Interval, count: number, start: number): Promise<number[]> => {
		const seen: number[] = [];
		for (let i = 0; i < count; i += 1) seen.push((await of.tick()) - start);
		return seen;
	};
	/** The ticks before and after 650 ms in which nobody took one. */
	const stalled = async (missed: "burst" | "delay" | "skip"): Promise<number[]> => {
		const start = now();
		const every = interval(300, { missed });
		const before = await ticks(every, 2, start);
		await advance(650);
		return [...before, ...(await ticks(every, 4, start))];
	};

	it("ticks at once, then at its pace, and refuses a period of 0", async () => {
		expect(await ticks(interval(300), 3, now())).toEqual([0, 300, 600]);
		expect(() => interval(0)).toThrow("needs a period of more than 0");
	});

	it("brings missed ticks at once, moves, or leaves them out", async () => {
		expect(await stalled("burst")).toEqual([0, 300, 600, 900, 1_200, 1_500]);
		expect(await stalled("delay")).toEqual([0, 300, 600, 1_250, 1_550, 1_850]);
		expect(await stalled("skip")).toEqual([0, 300, 600, 1_200, 1_500, 1_800]);
	});

	it.each([
		["reset", (every: Interval) => every.reset(), [700, 1_000]],
		["resetImmediately", (every: Interval) => every.resetImmediately(), [400, 700]],
		["resetAfter", (every: Interval) => every.resetAfter(20), [420, 720]],
		["resetAt", (every: Interval) => every.resetAt(now() + 40), [440, 740]],
	])("%s restarts the schedule", async (_, change, expected) => {
		const start = now();
		const every = interval(300);
		await ticks(every, 2, start);
		await advance(100);
		change(every);
		expect(await ticks(every, 2, start)).toEqual(expected);
	});
});
