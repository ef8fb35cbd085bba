/**
 * Describes what is in progress in a cluster and is not a problem: which nodes drain, how far an update has come, and
 * what a call does inside its node.
 */
import type { NodeCallState, TaskView } from "@skein/runtime";
import type { NodeResponse } from "./ask-each.js";
import type { Report } from "./diagnostic-queries.js";
import { describeThreads } from "./find-problems.js";
import { describeDuration, listOf, plural } from "./format-amounts.js";

export interface Change {
	readonly kind: "draining" | "updating" | "left";
	readonly text: string;
	/** The node to inspect next. */
	readonly node?: string;
	/** The name of what is updated. */
	readonly program?: string;
}

type Reports = readonly NodeResponse<Report>[];

export function findChanges(reports: Reports): readonly Change[] {
	const nodes = reports.filter(({ answer }) => answer.self !== undefined);
	const programs = Map.groupBy(nodes, ({ answer }) => answer.program.name ?? "The program");
	return [
		...nodes.flatMap(draining),
		...[...programs].flatMap(([name, ones]) => updating(name, ones, ({ program }) => program.version)),
		...updating("Skein", nodes, ({ self }) => self?.skein),
		...left(reports),
	];
}

function draining({ node, answer: { self, threads } }: NodeResponse<Report>): Change[] {
	if (self?.leaving === undefined) return [];
	const what = self.leaving === "ends" ? "is shutting down" : "accepts no new calls";
	const names = threads.running.map(({ function: name }) => name);
	const which = names.length === 0 ? "" : ` (${listOf(names)})`;
	const rest =
		self.running === 0
			? "Nothing is running on it any more."
			: `${plural(self.running, "call")} ${self.running === 1 ? "is" : "are"} still running on it${which}.`;
	return [{ kind: "draining", text: `Node ${node} ${what}. ${rest}`, node }];
}

/** The version of the node that started last counts as the new one, also if it is an earlier version. */
function updating(name: string, nodes: Reports, versionOf: (report: Report) => string | undefined): Change[] {
	const known = nodes
		.filter(({ answer }) => versionOf(answer) !== undefined)
		.sort((one, other) => one.answer.program.up - other.answer.program.up);
	const [latest, ...earlier] = Map.groupBy(known, ({ answer }) => versionOf(answer)!);
	if (latest === undefined || earlier.length === 0) return [];
	const [version, updated] = latest;
	const { node, answer } = updated[0]!;
	const others = earlier.map(([old, ones]) => `${old} still runs on ${listOf(ones.map((one) => one.node))}`);
	const text = `${name} is at version ${version} on ${updated.length} of ${plural(known.length, "node")}; the latest, ${node}, started ${describeDuration(answer.program.up)} ago. ${others.join(", and ")}.`;
	return [{ kind: "updating", text, program: name }];
}

function left(reports: Reports): Change[] {
	const present = new Set(reports.map(({ node }) => node));
	const gone = reports
		.flatMap(({ answer }) => answer.cluster.left ?? [])
		.filter(({ name }) => !present.has(name))
		.sort((one, other) => (one.ago ?? 0) - (other.ago ?? 0));
	const names = [...new Set(gone.map(({ name }) => name))];
	if (names.length === 0) return [];
	const ago = `${describeDuration(gone[0]!.ago ?? 0)} ago`;
	const text =
		names.length === 1
			? `Node ${names[0]} shut down cleanly ${ago} and has not rejoined.`
			: `Nodes ${listOf(names)} shut down cleanly, the last one ${ago}, and have not rejoined.`;
	return [{ kind: "left", text }];
}

/** Says what a call does in the node that has it, for the dashboard and `skein explain`. */
export function describeInside(node: string, { queued, calls, threads }: NodeCallState): string {
	if (queued !== undefined)
		return `It has waited ${describeDuration(queued)} for a thread on ${node}. ${describeThreads(node, threads)}`;
	if (calls.length === 0) return `It is on a thread of ${node}, and is not waiting for any other call.`;
	return `It is on a thread of ${node}, and is waiting for ${listOf(calls.map(describeCallState))}.`;
}

const describeCallState = ({ function: name, id, node, age, waited }: TaskView): string =>
	node === undefined
		? `${name} (task ${id}), which has waited ${describeDuration(age)} for a node`
		: `${name} (task ${id}), which has been on ${node} for ${describeDuration(age - waited)}`;
