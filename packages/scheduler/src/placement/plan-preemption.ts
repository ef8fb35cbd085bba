/**
 * Chooses the calls that must stop so that a call of higher priority has capacity, in the way Kubernetes does.
 *
 * On each node it first removes all calls of lower priority that may be stopped. If the call then fits, it puts back as
 * many of them as possible, the more important ones first. It prefers the node whose most important victim is the least
 * important, then the one with the lowest sum of priorities, then the one with the fewest victims, and then the first
 * one.
 */
import type { CallGroup, ClusterView, NodeView, PreemptionPlan } from "@skein/kernel";
import { deviceAt, deviceCount, freeShare } from "../gpus.js";
import { amountOf } from "../resources.js";
import { passesRules } from "../topology/judge-counts.js";
import type { Plan } from "./plan.js";
import { tallyFor } from "./rate-nodes.js";
import { withCalls } from "./reserve.js";

/**
 * This is added for each victim, so that even a victim of low priority increases the sum. Many unimportant victims are
 * therefore not better than one of some importance.
 */
const PRIORITY_OFFSET = 2 ** 31;

interface Offer {
	readonly plan: PreemptionPlan;
	readonly highest: number;
	readonly sum: number;
	readonly count: number;
}

export function planPreemption(plan: Plan, { nodes }: ClusterView): PreemptionPlan | undefined {
	const priority = plan.prepared.request.priority ?? 0;
	let best: Offer | undefined;
	for (let position = 0; position < nodes.length; position += 1) {
		const offer = offerOf(plan, priority, nodes, position);
		if (offer !== undefined && (best === undefined || isCheaper(offer, best))) best = offer;
	}
	return best?.plan;
}

function isCheaper(a: Offer, b: Offer): boolean {
	if (a.highest !== b.highest) return a.highest < b.highest;
	return a.sum === b.sum ? a.count < b.count : a.sum < b.sum;
}

function offerOf(plan: Plan, priority: number, nodes: readonly NodeView[], position: number): Offer | undefined {
	const node = nodes[position]!;
	if (!plan.suits(node)) return undefined;
	const mayGo = (node.calls ?? []).filter((group) => group.preemptible === true && (group.priority ?? 0) < priority);
	if (mayGo.length === 0) return undefined;
	const without = (counts: ReadonlyMap<CallGroup, number>): NodeView =>
		[...counts].reduce((left, [group, count]) => (count === 0 ? left : releaseCalls(left, group, count)), node);
	const victims = new Map(mayGo.map((group) => [group, group.count]));
	if (!fits(plan, nodes, position, without(victims))) return undefined;
	for (const group of [...mayGo].sort((a, b) => (b.priority ?? 0) - (a.priority ?? 0))) {
		victims.set(
			group,
			fewest(group.count, (count) => fits(plan, nodes, position, without(victims.set(group, count)))),
		);
	}
	const gone = [...victims].filter(([, count]) => count > 0).map(([group, count]) => ({ group, count }));
	return {
		plan: { node: node.name, victims: gone },
		highest: Math.max(...gone.map(({ group }) => group.priority ?? 0)),
		sum: gone.reduce((sum, { group, count }) => sum + count * ((group.priority ?? 0) + PRIORITY_OFFSET), 0),
		count: gone.reduce((sum, { count }) => sum + count, 0),
	};
}

/** Stopping more calls never frees less capacity, so the smallest sufficient number can be found by halving. */
function fewest(max: number, isEnough: (count: number) => boolean): number {
	let [low, high] = [0, max];
	while (low < high) {
		const middle = (low + high) >> 1;
		if (isEnough(middle)) high = middle;
		else low = middle + 1;
	}
	return high;
}

function fits(plan: Plan, nodes: readonly NodeView[], position: number, node: NodeView): boolean {
	if (!plan.accepts(node)) return false;
	// Rules about other calls need all nodes, so they are checked only after the node itself has capacity.
	const seen = nodes.map((one, index) => (index === position ? node : one));
	const tally = tallyFor(plan, seen);
	return tally === undefined || passesRules(tally.topology, tally.tallies, tally.read(node));
}

/**
 * Shows how a node would look without some of its calls.
 * Returns a new object.
 * @param count at most the size of the group
 */
function releaseCalls(node: NodeView, group: CallGroup, count: number): NodeView {
	const free: Record<string, number> = { ...node.free };
	for (const [name, amount] of Object.entries(group.amounts ?? {})) {
		free[name] = Math.min(amountOf(node.capacity, name), amountOf(node.free, name) + count * amount);
	}
	const calls = (node.calls ?? []).flatMap((one) => {
		if (one !== group) return [one];
		return one.count > count ? [{ ...one, count: one.count - count }] : [];
	});
	const gpuFree = group.gpus === undefined ? node.gpuFree : giveBack(node, group, count);
	return withCalls(node, { free, running: Math.max(0, node.running - count), calls, gpuFree });
}

function giveBack(node: NodeView, { gpus = [], amounts = {} }: CallGroup, count: number): number[] {
	const share = (count * (amounts.gpu ?? 0)) / Math.max(1, gpus.length);
	return Array.from({ length: deviceCount(node) }, (_, position) => {
		const free = freeShare(node, position);
		return gpus.includes(deviceAt(node, position).index) ? Math.min(1, free + share) : free;
	});
}
