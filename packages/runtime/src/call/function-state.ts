/** The current and recent state of one function's calls, and their failures in groups. */
import type { Explanation, NodeView } from "@skein/kernel";
import type { HistoryView } from "./call-history.js";
import type { EndedCall } from "./ended-call.js";
import type { OutgoingCall } from "./outgoing-call.js";

export interface FunctionState {
	readonly function: string;
	/** The pending calls. */
	readonly open: number;
	/** Absent if no call waits for a node. */
	readonly waiting?: WaitingCalls;
	/** Calls that ended in the last five minutes, and those of them that failed. */
	readonly ended: number;
	readonly failed: number;
	/** The same for the last half minute. */
	readonly endedNow: number;
	readonly failedNow: number;
	/** For how many milliseconds nodes had the calls of the last five minutes, all together. */
	readonly ran: number;
	/** The last call that failed, if one did in the last five minutes. */
	readonly failure?: LastFailure;
}

/** Calls that no node has taken. */
export interface WaitingCalls {
	readonly count: number;
	/** The task that has waited longest, and for how many milliseconds it has. */
	readonly task: string;
	readonly longest: number;
	/** Why it waits, as `explain()` says. */
	readonly summary: string;
	readonly remedy?: string;
	/** Present if it waits only because other calls hold a resource. */
	readonly taken?: TakenResource;
}

export interface TakenResource {
	readonly resource: string;
	readonly need: number;
	/** How much of it there is on the nodes that could run the call. */
	readonly total: number;
	readonly nodes: readonly string[];
}

export interface LastFailure {
	readonly task: string;
	readonly error: string;
	/** The milliseconds since the function began to fail. It has failed in each minute since then. */
	readonly since: number;
}

/** Steps of the history: five minutes, half a minute, and the longest gap between failures that belong together. */
const [RECENT_STEPS, CURRENT_STEPS, MAX_GAP_STEPS] = [30, 3, 6];

export function countLately({ ended, failed, ran }: HistoryView): Omit<FunctionState, "function" | "open"> {
	const sum = (numbers: readonly number[], steps: number): number =>
		numbers.slice(-steps).reduce((all, one) => all + one, 0);
	return {
		ended: sum(ended, RECENT_STEPS),
		failed: sum(failed, RECENT_STEPS),
		endedNow: sum(ended, CURRENT_STEPS),
		failedNow: sum(failed, CURRENT_STEPS),
		ran: sum(ran, RECENT_STEPS),
	};
}

/** @param last the call that failed last */
export function describeFailure({ failed, step }: HistoryView, last: EndedCall | undefined): LastFailure | undefined {
	if (last === undefined) return undefined;
	let first = failed.findLastIndex((count) => count > 0);
	for (let at = first - 1; at >= 0 && at >= first - MAX_GAP_STEPS; at -= 1) if (failed[at]! > 0) first = at;
	return { task: last.id, error: last.error ?? last.status, since: (failed.length - first) * step };
}

/** Finds the resource without which the call would run, if other calls have all of it. */
export function findTaken(
	{ plan }: Pick<OutgoingCall, "plan">,
	{ rejections }: Explanation,
	nodes: readonly NodeView[],
): TakenResource | undefined {
	const able = nodes.filter(({ name }) =>
		rejections[name]?.every(({ rule, mayChange }) => rule === "resources" && mayChange),
	);
	if (able.length === 0) return undefined;
	const lacking = Object.entries(plan.amounts ?? {}).find(([name, need]) =>
		able.every(({ free }) => (free[name] ?? 0) < need),
	);
	if (lacking === undefined) return undefined;
	const [resource, need] = lacking;
	const total = able.reduce((sum, { capacity }) => sum + (capacity[resource] ?? 0), 0);
	return { resource, need, total, nodes: able.map(({ name }) => name) };
}

export interface FailureGroup {
	readonly function: string;
	/** The error of the last one, in one line. */
	readonly error: string;
	/** The location in the program where it was thrown. Absent if the runtime created the error. */
	readonly place?: string;
	readonly count: number;
	/** The milliseconds since the first and the last one. */
	readonly first: number;
	readonly last: number;
	/** The milliseconds since the last one on each node that had such a call. */
	readonly nodes: Readonly<Record<string, number>>;
	/** The last one. */
	readonly task: string;
}

/**
 * Groups failed calls by function, by what was thrown, and by where, so that each mistake is shown once.
 * @param calls those that are retained, the newest first
 */
export function groupFailures(calls: readonly EndedCall[], now: number): readonly FailureGroup[] {
	const failed = calls.filter(({ stack }) => stack !== undefined);
	const groups = Map.groupBy(failed, (call) => `${call.function} ${codeOf(call)} ${placeIn(call.stack!)}`);
	return [...groups.values()].map((group) => {
		const last = group[0]!;
		const place = placeIn(last.stack!);
		// The last call of each node comes first.
		const seen = group.toReversed().flatMap(({ node, ended }) => (node === undefined ? [] : [[node, now - ended]]));
		return {
			function: last.function,
			error: last.error ?? last.status,
			...(place !== undefined && { place }),
			count: group.length,
			first: now - group.at(-1)!.ended,
			last: now - last.ended,
			nodes: Object.fromEntries(seen),
			task: last.id,
		};
	});
}

/** The name of the error's class, or its code. */
const codeOf = ({ error = "" }: EndedCall): string => error.split(":", 1)[0]!;

/** The first line with a source location. What follows a line with dashes belongs to the caller. */
const placeIn = (stack: string): string | undefined => /^\s+at (.*)/m.exec(stack.split("\n    --- ", 1)[0]!)?.[1];
