/** Merges the reports of several programs about the calls of one function, of failed calls, and of maps. */

import type { EndedTask, FailureGroup, FunctionDetails, HistoryView, ListedMap, TaskView } from "@skein/runtime";
import type { NodeResponse } from "./ask-each.js";
import type { Report } from "./diagnostic-queries.js";

/** The maximum number of entries in each list. */
const MAX_ROWS = 100;

export function mergeFunctionDetails(responses: readonly NodeResponse<FunctionDetails | undefined>[]): FunctionDetails {
	const snapshots = responses.flatMap(({ answer }) => answer ?? []);
	const history = snapshots
		.flatMap((one) => one.history ?? [])
		.reduce(addHistory, undefined as HistoryView | undefined);
	const nodes: Record<string, number> = {};
	for (const [node, count] of snapshots.flatMap((one) => Object.entries(one.nodes)))
		nodes[node] = (nodes[node] ?? 0) + count;
	return {
		...(history && { history }),
		nodes,
		...mergeTasks(snapshots),
	};
}

/** The calls without an outcome that are oldest, and those that ended last. */
export function mergeTasks(
	lists: readonly { readonly tasks: readonly TaskView[]; readonly ended: readonly EndedTask[] }[],
): Pick<FunctionDetails, "tasks" | "ended"> {
	const endedAgo = ({ age, waited, ran }: EndedTask): number => age - waited - ran;
	return {
		tasks: lists
			.flatMap(({ tasks }) => tasks)
			.sort((one, other) => other.age - one.age)
			.slice(0, MAX_ROWS),
		ended: lists
			.flatMap(({ ended }) => ended)
			.sort((one, other) => endedAgo(one) - endedAgo(other))
			.slice(0, MAX_ROWS),
	};
}

/** All programs count in steps of the same length. Their last steps are those that are not over yet. */
function addHistory(one: HistoryView | undefined, other: HistoryView): HistoryView {
	if (one === undefined) return other;
	const sum = (key: Exclude<keyof HistoryView, "step">): number[] =>
		one[key].map((value, at) => value + other[key][at]!);
	const longest = one.longest.map((value, at) => Math.max(value, other.longest[at]!));
	return {
		step: one.step,
		ended: sum("ended"),
		failed: sum("failed"),
		waiting: sum("waiting"),
		running: sum("running"),
		ran: sum("ran"),
		longest,
	};
}

export interface ClusterMap extends ListedMap {
	/** The name of the node whose program or task started it. */
	readonly by: string;
}

const MAX_ENDED_MAPS = 10;

/** The running maps, oldest first, and then those that ended last. */
export function mergeMaps(reports: readonly NodeResponse<Report>[]): readonly ClusterMap[] {
	const maps = reports.flatMap(({ node, answer }) => (answer.maps ?? []).map((map) => ({ ...map, by: node })));
	const running = maps.filter(({ state }) => state === "running").sort((one, other) => other.elapsed - one.elapsed);
	const ended = maps.filter(({ state }) => state !== "running").sort((one, other) => one.endedAgo! - other.endedAgo!);
	return [...running.slice(0, MAX_ROWS), ...ended.slice(0, MAX_ENDED_MAPS)];
}

export interface Failure extends Omit<FailureGroup, "nodes"> {
	readonly nodes: readonly string[];
	/** The versions of the program on these nodes. Those of nodes that were started again since then are not known. */
	readonly versions: readonly string[];
}

/** The maximum number of entries in the list. */
const MAX_FAILURES = 100;

/**
 * Merges the programs' reports of failed calls, so that each distinct error is listed once, with the versions that have it.
 * @returns what has failed last comes first
 */
export function mergeFailures(reports: readonly NodeResponse<Report>[]): readonly Failure[] {
	const programs = new Map(reports.map(({ node, answer }) => [node, answer.program]));
	const groups = Map.groupBy(
		reports.flatMap(({ answer }) => answer.failures),
		({ function: name, error, place }) => `${name} ${error.split(":", 1)[0]} ${place}`,
	);
	return [...groups.values()]
		.map((alike): Failure => {
			const latest = alike.reduce((one, other) => (other.last < one.last ? other : one));
			const seen = alike.flatMap(({ nodes }) => Object.entries(nodes));
			const versions = seen.flatMap(([node, ago]) => {
				const { version, up = 0 } = programs.get(node) ?? {};
				return version === undefined || up < ago ? [] : [version];
			});
			return {
				...latest,
				count: alike.reduce((sum, { count }) => sum + count, 0),
				first: Math.max(...alike.map(({ first }) => first)),
				nodes: [...new Set(seen.map(([node]) => node))].sort(),
				versions: [...new Set(versions)].sort(),
			};
		})
		.sort((one, other) => one.last - other.last)
		.slice(0, MAX_FAILURES);
}
