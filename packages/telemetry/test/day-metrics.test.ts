import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FunctionState } from "@skein/runtime";
import { expect, it, onTestFinished } from "vitest";
import { DayMetrics, STEP_MS } from "../src/day-metrics.js";

function file(): string {
	const folder = mkdtempSync(join(tmpdir(), "skein-day-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	return join(folder, "deep/figures-7400.jsonl");
}

const node = [1, 0, 80] as const;
const state = (ended: number): FunctionState => {
	return { function: "my-app/add", ended, failed: 1, ran: 20.4, open: 2, endedNow: 0, failedNow: 0 };
};

it("the metrics of a day outlive a restart, and the file stays small", () => {
	const path = file();
	const before = new DayMetrics(path, 0);
	for (let step = 1; step <= 1_000; step += 1) before.add([state(step)], node, step * STEP_MS);
	expect(readFileSync(path, "utf8").split("\n").length).toBeLessThan(580);
	// Half of a line was written when the disk was full.
	writeFileSync(path, '{"at":', { flag: "a" });
	const after = new DayMetrics(path, 1_000 * STEP_MS);
	expect(after.of("my-app/add")).toHaveLength(288);
	expect(after.of("my-app/add").at(-1)).toEqual({ at: 1_000 * STEP_MS, counts: [1_000, 1, 20, 0, 2] });
	expect(after.of("my-app/other")).toEqual([]);
	after.add([state(7)], node, 1_001 * STEP_MS);
	expect(new DayMetrics(path, 1_001 * STEP_MS).of("my-app/add").at(-1)?.counts[0]).toBe(7);
});

it("the rows are written again after an append has failed", () => {
	const path = file();
	const metrics = new DayMetrics(path, 0);
	metrics.add([], node, 1);
	const cut = `${readFileSync(path, "utf8")}{"at":`;
	rmSync(path);
	mkdirSync(path);
	expect(() => metrics.add([], node, 2)).toThrow();
	rmSync(path, { recursive: true });
	writeFileSync(path, cut);
	metrics.add([], node, 3);
	expect(new DayMetrics(path, 3).ofNode().map(({ at }) => at)).toEqual([1, 2, 3]);
});

it("a file of version 1 is read, and one of a later version stays as it is", () => {
	const path = file();
	new DayMetrics(path, 0).add([], node, 0);
	writeFileSync(
		path,
		'{"format":"skein-figures","version":1}\n{"at":9,"node":[1,2,90],"functions":{"a/b":[5,0,100,3,4]}}\n',
	);
	const read = new DayMetrics(path, 10);
	expect(read.of("a/b")).toEqual([{ at: 9, counts: [5, 0, 100, 3, 4] }]);
	expect(read.ofNode()).toEqual([{ at: 9, node: [1, 2, 90] }]);
	const later = '{"format":"skein-figures","version":2}\nsomething\n';
	writeFileSync(path, later);
	const metrics = new DayMetrics(path, 10);
	metrics.add([state(3)], node, 10);
	expect(metrics.of("my-app/add")).toHaveLength(1);
	expect(readFileSync(path, "utf8")).toBe(later);
	expect(existsSync(`${path}.new`)).toBe(false);
});

it("an empty file is written again", () => {
	const path = file();
	new DayMetrics(path, 0).add([], node, 0);
	writeFileSync(path, "");
	new DayMetrics(path, 10).add([], node, 10);
	expect(new DayMetrics(path, 20).ofNode()).toEqual([{ at: 10, node }]);
});
