/** The scheduler returns one of these: the node that a call gets, or the reasons why it gets none. */
import type { ClusterView, Explanation, NodeView, Placement } from "@skein/kernel";
import { pickDevices } from "../gpus.js";
import { lacksLabel } from "../topology/judge-counts.js";
import { explain } from "./explain.js";
import type { Plan } from "./plan.js";
import { tallyFor } from "./rate-nodes.js";
import { indexesOf } from "./reserve.js";

const NO_GPUS: readonly number[] = Object.freeze([]);

/** The result for a call that got a node. It is a class, so that the explanation is worked out only if somebody reads it. */
export class Placed {
	readonly ok = true;
	readonly node: string;
	readonly gpus: readonly number[];
	readonly #score: number | undefined;
	readonly #plan: Plan;
	readonly #view: ClusterView;

	constructor(plan: Plan, view: ClusterView, node: NodeView, score: number | undefined) {
		const { gpu } = plan.prepared;
		this.node = node.name;
		this.gpus = gpu === undefined ? NO_GPUS : Object.freeze(indexesOf(node, pickDevices(node, gpu)!));
		this.#score = score;
		this.#plan = plan;
		this.#view = view;
	}

	/** If only one node fits, its score is worked out when it is read, in the same way as for `explain`. */
	get score(): number {
		return this.#score ?? this.explain().scores[this.node] ?? 0;
	}

	/** Whether a new result for these would be the same. Which devices are free may have changed. */
	isFor(plan: Plan, view: ClusterView, { name }: NodeView): boolean {
		return plan === this.#plan && view === this.#view && name === this.node && this.gpus === NO_GPUS;
	}

	/** Reads the view that `place` got, so the view must not have been changed. */
	explain(): Explanation {
		return explain(this.#plan, this.#view.nodes, this.node);
	}
}

export type RefusalCode = Extract<Placement, { ok: false }>["code"];

/** @param nodes the nodes of the view */
export function refuse(plan: Plan, view: ClusterView, nodes: readonly NodeView[]): Placement {
	return new Refused(codeOf(plan, nodes), () => explain(plan, view.nodes));
}

/** The result for a call that no node takes, either permanently or for now. The reasons are worked out when they are read. */
export class Refused {
	readonly ok = false;
	readonly code: RefusalCode;
	/** This is an own, enumerable property, so that copies and comparisons include it. */
	declare readonly reasons: Explanation["rejections"];
	readonly #explainNow: () => Explanation;
	#explanation: Explanation | undefined;

	constructor(code: RefusalCode, explainNow: () => Explanation) {
		this.code = code;
		this.#explainNow = explainNow;
		Object.defineProperty(this, "reasons", { enumerable: true, get: () => this.explain().rejections });
	}

	explain(): Explanation {
		this.#explanation ??= this.#explainNow();
		return this.#explanation;
	}
}

/**
 * The refusal is final if there is no node, or if each node has a reason that cannot change. The search ends at the
 * first node that could still take the call later.
 */
function codeOf(plan: Plan, nodes: readonly NodeView[]): RefusalCode {
	const hope = nodes.some((node) => !isUnschedulable(plan, node));
	if (!hope) return "SKEIN_UNSCHEDULABLE";
	const tally = tallyFor(plan, nodes);
	if (tally === undefined) return "SKEIN_NODE_OVERLOADED";
	const may = (node: NodeView): boolean =>
		!isUnschedulable(plan, node) && !lacksLabel(tally.topology, tally.read(node));
	return nodes.some(may) ? "SKEIN_NODE_OVERLOADED" : "SKEIN_UNSCHEDULABLE";
}

function isUnschedulable({ rules }: Plan, node: NodeView): boolean {
	return rules.some(({ check }) => {
		if (check.accepts(node)) return false;
		return check.hopeless?.(node) ?? check.refuse(node).some(({ mayChange }) => !mayChange);
	});
}
