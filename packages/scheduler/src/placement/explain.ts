/** Explains why a call goes to its node, or to none. It is worked out only when it is read. */
import type { Explanation, NodeView, Rejection } from "@skein/kernel";
import type { Refusal, Shortage } from "../filter/node-filter.js";
import { formatAmount } from "../resources.js";
import { explainRules } from "../topology/judge-counts.js";
import type { TopologyTally } from "../topology/topology-tally.js";
import type { Plan } from "./plan.js";
import { rateNodes, ScoreBoard, tallyFor } from "./rate-nodes.js";

/** @param chosen the node that was chosen, if one fits */
export function explain(plan: Plan, nodes: readonly NodeView[], chosen?: string): Explanation {
	const board = new ScoreBoard();
	rateNodes(plan, nodes, board);
	const scores = Array.from({ length: board.count }, (_, slot) => {
		return [nodes[board.fitting[slot]!]!.name, board.totals[slot]!] as const;
	});
	const tally = tallyFor(plan, nodes);
	const refused = nodes
		.map((node) => ({ name: node.name, reasons: inspectNode(plan, node, tally) }))
		.filter(({ reasons }) => reasons.length > 0);
	const fit = `${scores.length}/${nodes.length} nodes fit`;
	const why = nodes.length === 0 ? "the cluster has no nodes" : summariseReasons(refused.map(({ reasons }) => reasons));
	const summary = why === "" ? fit : `${fit}: ${why}`;
	const remedy = scores.length > 0 ? undefined : findRemedy(refused.map(({ reasons }) => reasons));
	return {
		summary: chosen === undefined ? summary : `${chosen} has the best score; ${summary}`,
		...(remedy === undefined ? {} : { remedy }),
		scores: Object.fromEntries(scores),
		rejections: Object.fromEntries(refused.map(({ name, reasons }) => [name, toRejections(reasons)])),
	};
}

interface Change {
	readonly text: string;
	readonly steps: number;
	/** The sum of the reductions, each as a share of what the call asks for. */
	readonly less: number;
	nodes: number;
}

/**
 * Finds the smallest change that would let a node take the call, in words: `tolerate dedicated=ml:NoSchedule: 3 nodes
 * would fit`.
 * Prefers the change with the fewest steps, then the one that helps the most nodes, then the one that reduces the
 * request least. The result is undefined if no change would help.
 */
function findRemedy(nodes: readonly (readonly Reason[])[]): string | undefined {
	const changes = new Map<string, Change>();
	for (const reasons of nodes) {
		// Skein itself excludes nodes, as after a loss, so users cannot change that.
		if (reasons.length === 0 || reasons.some(({ rule }) => rule === "exclude")) continue;
		const text = [...new Set(reasons.map(stepFor))].join(" and ");
		const less = reasons.reduce((sum, { shortage }) => sum + (shortage ? 1 - shortage.have / shortage.need : 0), 0);
		const change = changes.get(text) ?? { text, steps: reasons.length, less, nodes: 0 };
		change.nodes += 1;
		changes.set(text, change);
	}
	const [best] = [...changes.values()].sort(
		(a, b) => a.steps - b.steps || b.nodes - a.nodes || a.less - b.less || (a.text < b.text ? -1 : 1),
	);
	if (best === undefined) return undefined;
	return `${best.text}: ${best.nodes} ${best.nodes === 1 ? "node" : "nodes"} would fit`;
}

function stepFor({ remedy, shortage, mayChange, rule, message }: Reason): string {
	if (remedy !== undefined) return remedy;
	if (shortage === undefined) return mayChange ? `wait until ${rule} allows it` : `change ${rule} (${message})`;
	const { resource, need, have } = shortage;
	if (mayChange) return `wait for ${resource}`;
	const amount = (value: number): string => formatAmount(resource, value);
	return have > 0 ? `ask for ${resource} ${amount(have)} instead of ${amount(need)}` : `ask for no ${resource}`;
}

/** More groups than this would not help a reader. The rest is only counted. */
const MAX_GROUPS = 6;

interface Group {
	readonly reason: Reason;
	count: number;
	min: number;
	max: number;
}

/**
 * Writes the reasons of many nodes in one line: `7 lack gpu (need 2, have 1), 3 have taint dedicated=ml:NoSchedule`.
 * Each node counts once: with its first reason that cannot change, or otherwise with its first reason.
 */
function summariseReasons(nodes: readonly (readonly Reason[])[]): string {
	const groups = new Map<string, Group>();
	for (const reasons of nodes) {
		const reason = reasons.find(({ mayChange }) => !mayChange) ?? reasons[0];
		if (reason !== undefined) count(groups, reason);
	}
	const ranked = [...groups.values()]
		.map((group) => ({ nodes: group.count, text: phraseOf(group) }))
		.sort((a, b) => b.nodes - a.nodes || (a.text < b.text ? -1 : 1));
	const parts = ranked.slice(0, MAX_GROUPS).map(({ nodes, text }) => `${nodes} ${text}`);
	const others = ranked.slice(MAX_GROUPS).reduce((sum, group) => sum + group.nodes, 0);
	if (others > 0) parts.push(`${others} for other reasons`);
	return parts.join(", ");
}

function count(groups: Map<string, Group>, reason: Reason): void {
	const { shortage } = reason;
	const key = shortage === undefined ? plainPhrase(reason) : `${shortage.resource} ${shortage.need}`;
	const have = shortage?.have ?? 0;
	const group = groups.get(key) ?? { reason, count: 0, min: have, max: have };
	group.count += 1;
	group.min = Math.min(group.min, have);
	group.max = Math.max(group.max, have);
	groups.set(key, group);
}

function phraseOf(group: Group): string {
	const { shortage } = group.reason;
	return shortage === undefined ? plainPhrase(group.reason) : shortagePhrase(shortage, group);
}

function plainPhrase({ phrase, rule, message }: Reason): string {
	return phrase ?? `are refused by ${rule} (${message})`;
}

function shortagePhrase({ resource, need }: Shortage, { min, max }: Group): string {
	const [from, to] = [formatAmount(resource, min), formatAmount(resource, max)];
	return `lack ${resource} (need ${formatAmount(resource, need)}, have ${from === to ? from : `${from} to ${to}`})`;
}

export interface Reason extends Refusal {
	readonly rule: string;
}

/**
 * Collects every reason against a node, from all filters and rules. This is slow and complete, while placing is fast
 * and stops at the first reason.
 * The result is empty if the node fits.
 * @param tally counts the calls of all nodes, if there are rules about other calls
 */
function inspectNode({ rules }: Plan, node: NodeView, tally: TopologyTally | undefined): Reason[] {
	const own = rules.flatMap(({ name, check }) =>
		check.accepts(node) ? [] : check.refuse(node).map((refusal) => ({ ...refusal, rule: name })),
	);
	return tally === undefined ? own : [...own, ...explainRules(tally.topology, tally.tallies, tally.read(node))];
}

/** Leaves out what only the summary needs. */
function toRejections(reasons: readonly Reason[]): Rejection[] {
	return reasons.map(({ rule, message, mayChange, taint }) => ({ rule, message, mayChange, ...(taint && { taint }) }));
}
