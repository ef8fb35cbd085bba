/**
 * The scheduler gets a request and a view and returns a node, or the reasons why no node fits. It does nothing else: it
 * keeps no resource ledger, and the chosen node decides whether it admits the call.
 *
 * P1 The same request, view and seed give the same result. The order of the nodes decides at most between equal scores.
 * P2 It changes nothing that it is given.
 * P3 A call is refused only if no node passes every filter and rule.
 * P4 With `waitForPreferred: false`, no preference makes a call wait for a thread while it could run elsewhere. Among nodes without
 *    a free thread, preferences do not count.
 * P5 What a result does not need at once (reasons, explanations) is worked out when it is read.
 */
import type { ClusterView, NodeView, Placement, PlacementRequest, Scheduler } from "@skein/kernel";
import { LiveState } from "../live/live-state.js";
import { isAvoided } from "../score/node-score.js";
import { Chooser, stateOf } from "./choose.js";
import { Placed, refuse } from "./outcomes.js";
import { placeGroup } from "./place-group.js";
import type { Plan } from "./plan.js";
import { PlanCache } from "./plan-cache.js";
import { planPreemption } from "./plan-preemption.js";
import { reserve } from "./reserve.js";
import { readSettings, type SchedulerOptions } from "./scheduler-options.js";

export interface BatchOptions {
	/** If true, either every request gets a node or none does, on whatever nodes. Default false. */
	readonly gang?: boolean;
}

export interface BatchScheduler extends Scheduler {
	placeAll(requests: readonly PlacementRequest[], view: ClusterView, options?: BatchOptions): Placement[];
}

/**
 * Creates a standalone scheduler, which places requests on the nodes of a view and has no side effects. Runtimes have
 * their own.
 *
 * Freeze a request that is placed more than once. The scheduler then recognises the object and need not compare its
 * contents.
 *
 * @throws SKEIN_SCHEDULER_INVALID for invalid options; `place` throws it for invalid requests
 * @example
 * const scheduler = createScheduler({ seed: 7 });
 * const placement = scheduler.place({ resources: { gpu: 1 } }, { nodes });
 * if (!placement.ok) console.log(placement.explain().summary); // 0/3 nodes fit: 3 lack gpu (need 1, have 0)
 */
export function createScheduler(options: SchedulerOptions = {}): BatchScheduler {
	const plans = new PlanCache(readSettings(options));
	const chooser = new Chooser();
	const { waitForPreferred = true } = options;

	/** Most programs have one node, and get the same result for call after call. */
	let last: Placed | undefined;

	function place(request: PlacementRequest, view: ClusterView): Placement {
		let plan = plans.get(request);
		const state = stateOf(view);
		const nodes = state?.nodes ?? view.nodes;
		let choice = chooser.choose(plan, nodes, state);
		if (choice === undefined) return refuse(plan, view, nodes);
		if (!waitForPreferred && nodes.length > 1 && wouldWait(plan, nodes[choice.position]!, state ?? nodes)) {
			plan = plan.withoutPreferences();
			choice = chooser.choose(plan, nodes, state)!;
		}
		state?.chose(choice.position);
		if (nodes.length > 1 || choice.score !== undefined)
			return new Placed(plan, view, nodes[choice.position]!, choice.score);
		if (last?.isFor(plan, view, nodes[0]!) !== true) last = new Placed(plan, view, nodes[0]!, undefined);
		return last;
	}

	function placeAll(requests: readonly PlacementRequest[], view: ClusterView, batch: BatchOptions = {}): Placement[] {
		if (batch.gang === true) {
			return placeGroup(
				requests.map((one) => plans.get(one)),
				view,
				undefined,
			);
		}
		const state = new LiveState(view.nodes);
		const placements: Placement[] = [];
		for (const index of byPriority(requests)) {
			let plan = plans.get(requests[index]!);
			let choice = chooser.choose(plan, state.nodes, state);
			if (choice === undefined) {
				placements[index] = refuse(plan, state.view, state.nodes);
				continue;
			}
			if (!waitForPreferred && wouldWait(plan, state.nodes[choice.position]!, state)) {
				plan = plan.withoutPreferences();
				choice = chooser.choose(plan, state.nodes, state)!;
			}
			const node = state.nodes[choice.position]!;
			placements[index] = new Placed(plan, state.view, node, choice.score);
			state.put(choice.position, reserve(node, plan));
		}
		return placements;
	}

	return {
		place,
		placeAll,
		placeGroup: (requests, view, strategy = "PACK") =>
			placeGroup(
				requests.map((one) => plans.get(one)),
				view,
				strategy,
			),
		preempt: (request, view) => planPreemption(plans.get(request), view),
		mayFit: (request, node) => plans.get(request).accepts(node),
	};
}

/** Whether a preference may have brought the call to a node on which it must wait for a thread. */
function wouldWait(plan: Plan, { threads, running }: NodeView, nodes: LiveState | readonly NodeView[]): boolean {
	if (running < threads || threads === 0) return false;
	return plan.hasPreferences || (nodes instanceof LiveState ? nodes.areSomeAvoided : nodes.some(isAvoided));
}

/** Positions in the list. Requests of higher priority come first, and the others keep their order. */
function byPriority(requests: readonly PlacementRequest[]): number[] {
	const order = requests.map((_, index) => index);
	const priority = (index: number): number => requests[index]?.priority ?? 0;
	if (order.every((index) => priority(index) === 0)) return order;
	return order.sort((a, b) => priority(b) - priority(a) || a - b);
}
