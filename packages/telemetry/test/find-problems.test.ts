import type { FunctionState, KnownNode } from "@skein/runtime";
import { describe, expect, it } from "vitest";
import type { Report } from "../src/diagnostic-queries.js";
import { describeHealthy, findProblems, sumFunctions } from "../src/find-problems.js";

const idle = { open: 0, ended: 0, failed: 0, endedNow: 0, failedNow: 0, ran: 0 };
const quiet = { threads: 2, queued: [], running: [] };

function report(node: string, more: Partial<Report> & { readonly nodes?: readonly KnownNode[] } = {}) {
	const { nodes = [], ...rest } = more;
	const answer: Report = {
		functions: [],
		threads: quiet,
		failures: [],
		cluster: { nodes },
		program: { up: 0 },
		...rest,
	};
	return { node, answer };
}

const textsOf = (...reports: ReturnType<typeof report>[]): string[] => findProblems(reports).map(({ text }) => text);

describe("what is wrong", () => {
	it("is nothing while calls run, and few of them fail", () => {
		const busy: FunctionState = { ...idle, function: "my-app/add", open: 3, ended: 1_000, failed: 20, endedNow: 100 };
		const reports = [report("a", { functions: [busy] })];
		expect(findProblems(reports)).toEqual([]);
		expect(describeHealthy(reports)).toBe(
			"No problems. 1 node with threads responded, and 3 calls are in flight. Of 1,000 calls that finished, 20 failed in the last five minutes.",
		);
	});

	it("is a store that nodes cannot reach, once for all of them", () => {
		const outages = ["The node cannot reach its workflow store: refused"];
		expect(textsOf(report("a", { outages }), report("b", { outages }))).toEqual([`Not ready: a and b. ${outages[0]}`]);
	});

	it("names the resource for which calls of all programs wait", () => {
		const waiting = {
			task: "1-1",
			summary: "0/2 nodes fit",
			taken: { resource: "gpu", need: 1, total: 4, nodes: ["ml"] },
		};
		const states = [4_000, 40_000].map((longest, at): FunctionState => {
			return {
				...idle,
				function: "my-app/resize",
				open: 5,
				waiting: { ...waiting, task: `${at}-1`, count: 2, longest },
			};
		});
		const problems = findProblems(states.map((state, at) => report(`p-${at}`, { functions: [state] })));
		expect(problems).toEqual([
			{
				kind: "waiting",
				function: "my-app/resize",
				task: "1-1",
				text: "4 calls to my-app/resize are waiting for a node, the oldest for 40 s: all 4 GPUs on ml are in use.",
			},
		]);
	});

	it("names what keeps the threads busy for which calls wait", () => {
		const threads = {
			threads: 1,
			queued: [{ function: "my-app/add", count: 1, longest: 125_000 }],
			running: [{ function: "my-app/index", count: 1 }],
		};
		expect(textsOf(report("a", { threads }))).toEqual([
			"A call to my-app/add has waited 2 min for a thread on a. The thread of a is busy with my-app/index (1).",
		]);
	});

	it("is a function of which more than one call in twenty fails, even if it has just begun to", () => {
		const failure = { task: "1-9", error: "TypeError: x is undefined", since: 30_000 };
		const just: FunctionState = {
			...idle,
			function: "f",
			ended: 9_000,
			failed: 90,
			endedNow: 100,
			failedNow: 90,
			failure,
		};
		expect(textsOf(report("a", { functions: [just] }))).toEqual([
			"f is failing: 90 of 9,000 calls in the last five minutes, starting 30 s ago. TypeError: x is undefined",
		]);
		expect(sumFunctions([report("a", { functions: [just] })])[0]).toMatchObject({ function: "f", isFailing: true });
	});

	it("is a node that others have lost, unless it responds, and one that nobody lets in", () => {
		const lost = (name: string, ago: number): KnownNode => ({ name, address: "", state: "lost", ago });
		const refused: KnownNode = { name: "d", address: "", state: "refused", reason: "it has another secret" };
		expect(
			textsOf(
				report("a", { nodes: [lost("b", 5_000), lost("c", 5_000), refused] }),
				report("b", { nodes: [lost("c", 9_000)] }),
			),
		).toEqual([
			"Node c was lost 9 s ago: it crashed, or the network is partitioned.",
			"Node d and a have no link: it has another secret",
		]);
	});
});
