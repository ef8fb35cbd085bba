// Tests the counts of maps, their text, and how those of tasks reach their node. tests/e2e/operations/progress.test.ts has a terminal.
import { decodeJsonFrame } from "@skein/pool/thread";
import { createVirtualClock } from "@skein/testkit";
import { afterEach, describe, expect, it, vi } from "vitest";
import { printLines, trackMap } from "../src/map/map-progress.js";
import { MapList } from "../src/map/progress-list.js";
import { type MapProgress, ProgressRecord } from "../src/map/progress-record.js";
import { type MapReport, MapReports } from "../src/map/progress-reports.js";
import { formatBar, formatLine } from "../src/map/progress-text.js";

afterEach(() => vi.restoreAllMocks());

const QUIET = { function: "shop/resize", total: 1_000, progress: false };

function program() {
	const clock = createVirtualClock();
	return { clock, origin: 1, maps: new MapList(clock) };
}

describe("the rate of a map", () => {
	it("follows a change of speed, and is the average after the end", () => {
		const owner = program();
		const map = trackMap(owner, { ...QUIET, total: 10_000 });
		for (const perSecond of [100, 10]) {
			for (let second = 0; second < 20; second += 1) {
				owner.clock.advance(1_000);
				map.count(perSecond, 1);
			}
		}
		expect(owner.maps.list()).toMatchObject([{ done: 2_200, failed: 40, rate: 10, remaining: 780_000 }]);
		map.end("aborted");
		owner.clock.advance(1_000);
		map.count(5, 0);
		map.end("done");
		expect(owner.maps.list()).toMatchObject([{ state: "aborted", done: 2_200, rate: 55, elapsed: 40_000 }]);
	});

	it("soon leaves out the time before the first result", () => {
		const owner = program();
		const map = trackMap(owner, QUIET);
		owner.clock.advance(3_000);
		for (let chunk = 0; chunk < 6; chunk += 1) {
			owner.clock.advance(100);
			map.count(10, 0);
		}
		expect(owner.maps.list()).toMatchObject([{ rate: 100, remaining: 9_400 }]);
	});

	it("is steady if items take longer than its window", () => {
		const owner = program();
		const map = trackMap(owner, QUIET);
		for (let item = 0; item < 10; item += 1) {
			owner.clock.advance(60_000);
			map.count(1, 0);
		}
		owner.clock.advance(59_000);
		expect(owner.maps.list()[0]!.rate * 60).toBeGreaterThan(0.9);
	});
});

it("lists the last ten maps for five minutes after their end, and a map without `progress` has no timer and no output", () => {
	const printed = vi.spyOn(console, "error");
	const owner = program();
	trackMap(owner, { ...QUIET, total: undefined }).count(1, 0);
	for (let total = 0; total < 12; total += 1) trackMap(owner, { ...QUIET, total }).end("done");
	expect(owner.maps.list().map(({ total }) => total)).toEqual([undefined, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2]);
	expect(owner.clock.pending).toBe(0);
	owner.clock.advance(300_000);
	expect(owner.maps.list()).toHaveLength(1);
	expect(printed).not.toHaveBeenCalled();
});

it("a thread reports a map at its start and end, and at most ten times a second in between", () => {
	const { clock, maps: node } = program();
	const [thread, otherThread] = [{}, {}];
	let frames = 0;
	const maps = new MapReports(clock, (frame) => {
		frames += 1;
		node.onReport(thread, decodeJsonFrame(frame) as MapReport);
	});
	const map = trackMap({ clock, origin: 2, maps }, { ...QUIET, total: undefined });
	for (let chunk = 0; chunk < 1_000; chunk += 1) {
		map.count(3, 1);
		clock.advance(1);
	}
	expect(frames).toBe(11);
	expect(node.list()).toMatchObject([{ inTask: true, state: "running", done: 3_000, failed: 1_000, rate: 3_000 }]);
	map.setTotal(3_000);
	map.end("done");
	expect(clock.pending).toBe(0);
	trackMap({ clock, origin: 2, maps }, QUIET);
	node.onThreadEnd(otherThread);
	expect(node.list().map(({ state }) => state)).toEqual(["running", "done"]);
	node.onThreadEnd(thread);
	expect(node.list()).toMatchObject([{ state: "aborted" }, { state: "done", total: 3_000, inTask: true }]);
});

it("prints plain lines less and less often", () => {
	const printed = vi.spyOn(console, "error").mockImplementation(() => undefined);
	const clock = createVirtualClock();
	const stop = printLines(new ProgressRecord(clock, { id: "1", function: "resize", hasBar: false }), clock);
	clock.advance(60_000);
	expect(printed).toHaveBeenCalledTimes(4);
	clock.advance(3_540_000);
	expect(printed).toHaveBeenCalledTimes(18);
	stop();
	expect(clock.pending).toBe(0);
});

describe("the text", () => {
	const endless = { id: "1", function: "shop/resize", state: "running", done: 4_500, failed: 0 } as const;
	const counted: MapProgress = { ...endless, elapsed: 18_000, rate: 250 };
	const running: MapProgress = { ...counted, total: 10_000, failed: 3, remaining: 82_000 };

	it.each<[MapProgress, string]>([
		[running, "resize: 4,500 of 10,000 items (45%), 3 failed, 250/s, 1m22s left"],
		[{ ...counted, rate: 0.05 }, "resize: 4,500 items, 3.0/min"],
		[{ ...running, state: "done", done: 10_000 }, "resize: 10,000 items in 18s, 3 failed, 250/s"],
		[{ ...running, state: "failed", failed: 1 }, "resize: failed after 4,500 of 10,000 items in 18s, 1 failed, 250/s"],
		[{ ...counted, state: "aborted", elapsed: 7_260_000 }, "resize: aborted after 4,500 items in 2h01m, 250/s"],
		[{ ...endless, state: "done", total: 0, done: 0, elapsed: 0, rate: 0 }, "resize: 0 items in 0ms"],
		[{ ...counted, function: "shop/main~dd4cfa2f" }, "spawnMap in main: 4,500 items, 250/s"],
		[{ ...counted, function: "a\x1b[2J\nb" }, "a\\u001b[2J\\u000ab: 4,500 items, 250/s"],
	])("of a line: %#", (map, line) => expect(formatLine(map)).toBe(line));

	it("of a bar has less in it as the terminal gets narrower", () => {
		expect([79, 60, 45, 30, 10].map((width) => formatBar(running, width))).toEqual([
			"resize  █████████░░░░░░░░░░░  45%   4,500/10,000  3 failed  250/s  1m22s left",
			"resize   45%   4,500/10,000  3 failed  250/s  1m22s left",
			"resize   45%  3 failed  250/s  1m22s left",
			" 45%  3 failed  1m22s left",
			"45%",
		]);
		expect(formatBar(counted, 79)).toBe("resize  4,500 items  250/s  18s");
		for (const map of [running, counted, { ...running, function: "x".repeat(200) }])
			for (let width = 1; width < 130; width += 1) expect(formatBar(map, width).length).toBeLessThanOrEqual(width);
	});
});
