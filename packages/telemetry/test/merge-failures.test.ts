import type { FailureGroup } from "@skein/runtime";
import { expect, it } from "vitest";
import type { Report } from "../src/diagnostic-queries.js";
import { mergeFailures } from "../src/merge-reports.js";

const at = { function: "my-app/charge", place: "charge (/srv/shop.ts:17:98)" };

function report(node: string, program: Report["program"], ...failures: FailureGroup[]) {
	const threads = { threads: 1, queued: [], running: [] };
	return { node, answer: { functions: [], threads, failures, cluster: { nodes: [] }, program } satisfies Report };
}

it("each distinct error is listed once, with the nodes and versions that have it", () => {
	const [early, late] = [
		{ ...at, error: "TypeError: x is undefined", count: 2, first: 90, last: 50, nodes: { a: 50 }, task: "1-1" },
		{ ...at, error: "TypeError: y is undefined", count: 3, first: 70, last: 10, nodes: { b: 10, a: 60 }, task: "2-1" },
	] as const;
	const other: FailureGroup = { ...early, error: "RangeError: no", last: 20, task: "1-2", nodes: { c: 20 } };
	const merged = mergeFailures([
		report("program", { up: 1_000 }, early, other),
		report("batch", { up: 1_000 }, late),
		report("a", { version: "1.2.0", up: 1_000 }),
		report("b", { version: "1.3.0", up: 1_000 }),
		// It was started again, perhaps with another version.
		report("c", { version: "1.3.0", up: 5 }),
	]);
	expect(merged).toEqual([
		{ ...late, count: 5, first: 90, nodes: ["a", "b"], versions: ["1.2.0", "1.3.0"] },
		{ ...other, nodes: ["c"], versions: [] },
	]);
});
