/**
 * Describes the current problems of a cluster, from what its nodes and programs report. The dashboard and `skein top`
 * show these sentences, and nothing else decides what counts as a problem.
 */
import type { FunctionState, KnownNode, ThreadsState } from "@skein/runtime";
import type { NodeResponse } from "./ask-each.js";
import type { Report } from "./diagnostic-queries.js";
import { describeDuration, listOf, plural } from "./format-amounts.js";

export interface Problem {
	readonly kind: "lost" | "silent" | "refused" | "apart" | "outage" | "waiting" | "failing";
	/** One sentence or two. */
	readonly text: string;
	/** What would help, if somebody knows it. */
	readonly remedy?: string;
	/** What to inspect next: a function, a node, or a call. */
	readonly function?: string;
	readonly node?: string;
	readonly task?: string;
}

/** The calls of one function, by all programs together. */
export interface FunctionSum extends Omit<FunctionState, "waiting" | "failure"> {
	/** How many of them wait: for a node, or for a thread. */
	readonly waiting: number;
	readonly isFailing: boolean;
}

/** A wait of up to this long is not a problem. */
const MAX_NORMAL_WAIT_MS = 3_000;
/** The error rate at which a function counts as failing. The rules in docs/ALERTS.md have the same. */
const FAILING_RATE = 0.05;

export function findProblems(reports: readonly NodeResponse<Report>[]): readonly Problem[] {
	return [
		...nodesGone(reports),
		...outages(reports),
		...waitingForNodes(reports),
		...waitingForThreads(reports),
		...failing(reports),
	];
}

/** @returns the functions that fail or wait first, then the busiest */
export function sumFunctions(reports: readonly NodeResponse<Report>[]): readonly FunctionSum[] {
	const sums = new Map<string, Omit<FunctionSum, "isFailing">>();
	const empty = { open: 0, waiting: 0, ended: 0, failed: 0, endedNow: 0, failedNow: 0, ran: 0 };
	const add = (name: string, more: Partial<typeof empty>): void => {
		const sum = { ...empty, ...sums.get(name), function: name };
		for (const key of Object.keys(empty) as (keyof typeof empty)[]) sum[key] += more[key] ?? 0;
		sums.set(name, sum);
	};
	for (const { functions, threads } of reports.map(({ answer }) => answer)) {
		for (const { function: name, waiting, failure: _, ...rest } of functions)
			add(name, { ...rest, waiting: waiting?.count ?? 0 });
		for (const { function: name, count } of threads.queued) add(name, { waiting: count });
	}
	return [...sums.values()]
		.map((sum) => ({ ...sum, isFailing: isFailing(sum) }))
		.sort(
			(one, other) =>
				Number(other.isFailing) - Number(one.isFailing) ||
				other.waiting - one.waiting ||
				other.ended - one.ended ||
				(one.function < other.function ? -1 : 1),
		);
}

/** The sentence that is shown if there are no problems. */
export function describeHealthy(reports: readonly NodeResponse<Report>[]): string {
	const functions = sumFunctions(reports);
	const total = (key: "open" | "ended" | "failed"): number => functions.reduce((sum, one) => sum + one[key], 0);
	const nodes = reports.filter(({ answer }) => answer.threads.threads > 0).length;
	const failed = total("failed") === 0 ? "none" : String(total("failed"));
	const lately =
		total("ended") === 0 ? "No calls finished" : `Of ${plural(total("ended"), "call")} that finished, ${failed} failed`;
	const open =
		total("open") === 0
			? "no calls are in flight"
			: `${plural(total("open"), "call")} ${total("open") === 1 ? "is in flight" : "are in flight"}`;
	return `No problems. ${plural(nodes, "node")} with threads responded, and ${open}. ${lately} in the last five minutes.`;
}

const isFailing = ({ ended, failed, endedNow, failedNow }: Omit<FunctionState, "waiting">): boolean =>
	failed > ended * FAILING_RATE || failedNow > endedNow * FAILING_RATE;

/** A node that responds is not lost, whatever others say. */
function nodesGone(reports: readonly NodeResponse<Report>[]): Problem[] {
	const present = new Set(reports.map(({ node }) => node));
	const seen = reports.flatMap(({ node: by, answer }) => answer.cluster.nodes.map((one) => ({ by, ...one })));
	const lost = new Map<string, KnownNode>();
	const unreached = new Map<string, { readonly one: KnownNode; readonly by: string[] }>();
	for (const { by, ...one } of seen) {
		const { name, state, ago = 0 } = one;
		if (state === "lost") {
			// The first one that noticed is right.
			if (!present.has(name) && ago >= (lost.get(name)?.ago ?? 0)) lost.set(name, one);
		} else {
			const key = `${name} ${state} ${one.reason}`;
			unreached.set(key, { one, by: [...(unreached.get(key)?.by ?? []), by] });
		}
	}
	return [
		...[...lost.values()].map(({ name, ago = 0 }): Problem => {
			const text = `Node ${name} was lost ${describeDuration(ago)} ago: it crashed, or the network is partitioned.`;
			return { kind: "lost", text, node: name };
		}),
		...[...unreached.values()].flatMap(({ one: { name, state, reason }, by }): Problem[] => {
			if (lost.has(name)) return [];
			const why = reason === undefined ? "" : `: ${reason}`;
			if (state === "refused")
				return [{ kind: state, text: `Node ${name} and ${listOf(by)} have no link${why}`, node: name }];
			return [{ kind: "silent", text: `Node ${name} is not responding to ${listOf(by)}${why}`, node: name }];
		}),
		...reports.flatMap(({ node, answer }): Problem[] => {
			const { apart } = answer.cluster;
			return apart === undefined ? [] : [{ kind: "apart", text: `Node ${node} is not in its cluster. ${apart}`, node }];
		}),
	];
}

function outages(reports: readonly NodeResponse<Report>[]): Problem[] {
	const all = reports.flatMap(({ node, answer }) => (answer.outages ?? []).map((why) => ({ node, why })));
	return [...Map.groupBy(all, ({ why }) => why)].map(([why, group]) => ({
		kind: "outage",
		text: `Not ready: ${listOf(group.map(({ node }) => node))}. ${why}`,
	}));
}

function waitingForNodes(reports: readonly NodeResponse<Report>[]): Problem[] {
	const groups = Map.groupBy(
		reports.flatMap(({ answer }) =>
			answer.functions.flatMap(({ function: name, waiting }) => (waiting ? [{ name, ...waiting }] : [])),
		),
		({ name }) => name,
	);
	return [...groups].flatMap(([name, waiting]): Problem[] => {
		const first = waiting.reduce((one, other) => (other.longest > one.longest ? other : one));
		if (first.longest < MAX_NORMAL_WAIT_MS) return [];
		const count = waiting.reduce((sum, one) => sum + one.count, 0);
		const { task, taken, summary, remedy } = first;
		const why =
			taken === undefined
				? summary
				: `all ${amountOf(taken.resource, taken.total)} on ${listOf(taken.nodes)} are in use`;
		const text = `${describeWaiting(name, count, first.longest, "a node")}: ${why}.`;
		// Resources that other calls hold are released eventually.
		const helps = taken === undefined && remedy !== undefined;
		return [{ kind: "waiting", text, function: name, task, ...(helps && { remedy }) }];
	});
}

function waitingForThreads(reports: readonly NodeResponse<Report>[]): Problem[] {
	const groups = Map.groupBy(
		reports.flatMap(({ node, answer }) =>
			answer.threads.queued.map((one) => ({ ...one, node, threads: answer.threads })),
		),
		(one) => one.function,
	);
	return [...groups].flatMap(([name, queued]): Problem[] => {
		const first = queued.reduce((one, other) => (other.longest > one.longest ? other : one));
		if (first.longest < MAX_NORMAL_WAIT_MS) return [];
		const count = queued.reduce((sum, one) => sum + one.count, 0);
		const where = `a thread on ${listOf(queued.map(({ node }) => node))}`;
		const text = `${describeWaiting(name, count, first.longest, where)}. ${describeThreads(first.node, first.threads)}`;
		return [{ kind: "waiting", text, function: name, node: first.node }];
	});
}

const describeWaiting = (name: string, count: number, longest: number, what: string): string =>
	count === 1
		? `A call to ${name} has waited ${describeDuration(longest)} for ${what}`
		: `${plural(count, "call")} to ${name} are waiting for ${what}, the oldest for ${describeDuration(longest)}`;

/** What keeps the threads of a node busy. */
export function describeThreads(node: string, { threads, running }: ThreadsState): string {
	const names = running.slice(0, 3).map(({ function: name, count }) => `${name} (${count})`);
	const whose = threads === 1 ? `The thread of ${node} is` : `The ${threads} threads of ${node} are`;
	return names.length === 0 ? `${whose} starting.` : `${whose} busy with ${listOf(names)}.`;
}

function failing(reports: readonly NodeResponse<Report>[]): Problem[] {
	const failures = Map.groupBy(
		reports.flatMap(({ answer }) =>
			answer.functions.flatMap(({ function: name, failure }) => (failure ? [{ name, ...failure }] : [])),
		),
		({ name }) => name,
	);
	return sumFunctions(reports).flatMap(({ function: name, isFailing, failed, ended }): Problem[] => {
		const first = failures.get(name)?.reduce((one, other) => (other.since > one.since ? other : one));
		if (!isFailing || first === undefined) return [];
		const share = failed === ended ? `all ${plural(ended, "call")}` : `${failed} of ${plural(ended, "call")}`;
		const counted = ended === 1 ? "the only call" : share;
		const text = `${name} is failing: ${counted} in the last five minutes, starting ${describeDuration(first.since)} ago. ${first.error}`;
		return [{ kind: "failing", text, function: name, task: first.task }];
	});
}

const amountOf = (resource: string, total: number): string =>
	resource === "gpu"
		? plural(total, "GPU")
		: resource === "cpu"
			? plural(total, "core")
			: resource === "memory"
				? "memory"
				: `${total} ${resource}`;
