/** Places a gang: either every member gets a node or none does. */
import type { ClusterView, GroupStrategy, NodeView, Placement } from "@skein/kernel";
import { LiveState } from "../live/live-state.js";
import { invalidInput } from "../problem.js";
import { explain } from "./explain.js";
import { Placed, type RefusalCode, Refused, refuse } from "./outcomes.js";
import type { Plan } from "./plan.js";
import { rateNodes, ScoreBoard } from "./rate-nodes.js";
import { reserve } from "./reserve.js";
import { tieRank } from "./tie-break.js";

const STRATEGIES: readonly unknown[] = ["PACK", "SPREAD", "STRICT_PACK", "STRICT_SPREAD"] satisfies GroupStrategy[];

/** @throws SKEIN_SCHEDULER_INVALID */
export function placeGroup(
	plans: readonly Plan[],
	view: ClusterView,
	strategy: GroupStrategy | undefined,
): Placement[] {
	if (strategy !== undefined && !STRATEGIES.includes(strategy)) {
		const why = "is not one of PACK, SPREAD, STRICT_PACK, STRICT_SPREAD";
		throw invalidInput({ field: "strategy", value: strategy, why });
	}
	const nodes = view.nodes;
	const order = orderMembers(plans, nodes);
	// Having all members on one node is the best packing, so that is tried first.
	const tries: readonly (GroupStrategy | undefined)[] = strategy === "PACK" ? ["STRICT_PACK", "PACK"] : [strategy];
	for (const [index, one] of tries.entries()) {
		const search = new GroupSearch(plans, order, { nodes }, one);
		const placements = search.run();
		if (placements !== undefined) return placements;
		if (index === tries.length - 1) return refuseAll(plans, order, search, { strategy, view: { nodes } });
	}
	return [];
}

function refuseAll(
	plans: readonly Plan[],
	order: readonly number[],
	{ furthest, stuckOn, gaveUp }: GroupSearch,
	{ strategy, view }: { readonly strategy: GroupStrategy | undefined; readonly view: ClusterView },
): Placement[] {
	const culprit = order[furthest]!;
	const refusal = refuse(plans[culprit]!, stuckOn, stuckOn.nodes);
	const code = mightFit(plans, order, view, strategy) ? "SKEIN_NODE_OVERLOADED" : "SKEIN_UNSCHEDULABLE";
	const rule = strategy === undefined ? "" : ` under ${strategy}`;
	const why = gaveUp ? ` (after ${MAX_TRIES} tries)` : "";
	const summary = (): string =>
		`member ${culprit + 1} of the gang cannot be placed${rule}${why}: ${refusal.explain().summary}`;
	// This member would fit on some node if it were alone, but not under the strategy or together with the others. So it waits
	// like them.
	const alone = Object.keys(refusal.explain().scores).length > 0;
	return plans.map((plan, index) => (index === culprit && !alone ? refusal : holdBack(plan, view, { code, summary })));
}

/** Whether the cluster could take the gang if nothing else ran. This cannot be known if there are rules about other calls. */
function mightFit(
	plans: readonly Plan[],
	order: readonly number[],
	{ nodes }: ClusterView,
	strategy: GroupStrategy | undefined,
): boolean {
	if (plans.some((plan) => plan.topology([]) !== undefined)) return true;
	const search = new GroupSearch(plans, order, { nodes: nodes.map(idle) }, strategy);
	return search.run() !== undefined || search.gaveUp;
}

function idle({ name, labels, taints, capacity, gpus, threads, functions, services }: NodeView): NodeView {
	const described = gpus === undefined ? {} : { gpus, gpuFree: gpus.map(() => 1) };
	const offered = functions === undefined ? {} : { functions };
	return {
		name,
		labels,
		taints,
		capacity,
		threads,
		free: capacity,
		running: 0,
		draining: false,
		...described,
		...offered,
		...(services === undefined ? {} : { services }),
	};
}

/**
 * The refusal for a gang member that fits somewhere but must wait for another member that does not.
 * Nodes that fit are refused with the rule `"gang"`.
 * @param summary why the gang could not be placed
 */
function holdBack(
	plan: Plan,
	view: ClusterView,
	{ code, summary }: { readonly code: RefusalCode; readonly summary: () => string },
): Placement {
	return new Refused(code, () => {
		const { scores, rejections } = explain(plan, view.nodes);
		const rejection = { rule: "gang", message: summary(), mayChange: code !== "SKEIN_UNSCHEDULABLE" };
		const held = Object.keys(scores).map((name) => [name, [rejection]] as const);
		return { summary: rejection.message, scores, rejections: { ...rejections, ...Object.fromEntries(held) } };
	});
}

/**
 * Decides the order in which the members of a gang are placed. A member that must be near another one comes after it.
 * Otherwise the member with the fewest suitable nodes comes first.
 * @throws SKEIN_SCHEDULER_INVALID if members wait for each other in a cycle
 */
function orderMembers(plans: readonly Plan[], nodes: readonly NodeView[]): number[] {
	const choices = new Map<Plan, number>();
	for (const plan of plans) if (!choices.has(plan)) choices.set(plan, nodes.filter(plan.accepts).length);
	const size = (index: number): number => plans[index]!.prepared.needs.reduce((sum, { amount }) => sum + amount, 0);
	const left = plans
		.map((_, index) => index)
		.sort((a, b) => choices.get(plans[a]!)! - choices.get(plans[b]!)! || size(b) - size(a) || a - b);
	const order: number[] = [];
	while (left.length > 0) {
		const at = left.findIndex((index) => canStart(plans, index, order, nodes));
		if (at === -1) throw circle(left);
		order.push(...left.splice(at, 1));
	}
	return order;
}

/**
 * Whether a member's required affinity can be met by calls that run already, by the member itself, or by members before
 * it.
 */
function canStart(
	plans: readonly Plan[],
	index: number,
	before: readonly number[],
	nodes: readonly NodeView[],
): boolean {
	const topology = plans[index]!.topology([]);
	const near = topology?.near;
	if (topology === undefined || near === undefined || near.self) return true;
	const { selects } = topology.terms[near.terms[0]!]!;
	if (before.some((other) => selects(plans[other]!.group))) return true;
	if (nodes.some(({ calls }) => calls?.some(selects))) return true;
	// If no member can ever meet it, the member is refused with that reason. That is not a cycle.
	return !plans.some(({ group }, other) => other !== index && selects(group));
}

function circle(members: readonly number[]): Error {
	const value = members.map((index) => index + 1);
	return invalidInput({
		field: "callAffinity",
		value,
		why: "are members that each wait for another to be placed first",
	});
}

/** How many placements are tried for one gang. After that it is refused, although a longer search might find nodes for it. */
const MAX_TRIES = 20_000;

interface Candidate {
	readonly position: number;
	readonly score: number;
	/** How many members the node has already. */
	readonly members: number;
}

/**
 * Finds nodes for all members of a gang. Each member sees what the members before it take.
 *
 * Each member first tries its best node, so a gang that fits easily is placed at once. If that fails, earlier members
 * are moved, at most MAX_TRIES times.
 */
class GroupSearch {
	readonly #plans: readonly Plan[];
	readonly #order: readonly number[];
	readonly #strategy: GroupStrategy | undefined;
	readonly #state: LiveState;
	/** The number of members on each node, by the node's position in the view. */
	readonly #members = new Map<number, number>();
	readonly #placements: Placement[];
	/** For each position in the order, the first member of its series of equal requests. */
	readonly #series: number[] = [];
	/** How many members of a series are on a node, by one number for both. */
	readonly #arrangement = new Map<number, number>();
	/** The arrangements that could not be completed, with the number of tries that it took to find that out. */
	readonly #failed = new Map<string, number>();
	#tries = 0;
	/** The member with the highest position in the order for which there was no capacity. */
	furthest = 0;
	/** The view in which that member found no capacity. */
	stuckOn: ClusterView;

	/** @param order positions in `plans` */
	constructor(
		plans: readonly Plan[],
		order: readonly number[],
		view: ClusterView,
		strategy: GroupStrategy | undefined,
	) {
		this.#plans = plans;
		this.#order = order;
		this.#strategy = strategy;
		this.#state = new LiveState(view.nodes);
		this.#placements = new Array(plans.length);
		this.stuckOn = this.#state.view;
		const texts = order.map((member) => JSON.stringify(plans[member]!.prepared.request));
		for (const [at, text] of texts.entries()) this.#series.push(text === texts[at - 1] ? this.#series[at - 1]! : at);
	}

	get gaveUp(): boolean {
		return this.#tries >= MAX_TRIES;
	}

	/** One placement for each member. The result is undefined if they do not all fit. */
	run(): Placement[] | undefined {
		return this.#place(0) ? this.#placements : undefined;
	}

	#place(at: number): boolean {
		if (at === this.#order.length) return true;
		const member = this.#order[at]!;
		const plan = this.#plans[member]!;
		const view = this.#state.view;
		const candidates = this.#candidates(plan);
		if (candidates.length === 0 && at >= this.furthest) {
			this.furthest = at;
			this.stuckOn = view;
		}
		for (const { position, score, members } of candidates) {
			if (this.gaveUp) return false;
			this.#tries += 1;
			const node = this.#state.nodes[position]!;
			this.#placements[member] = new Placed(plan, view, node, score);
			this.#members.set(position, members + 1);
			this.#state.put(position, reserve(node, plan));
			this.#arrange(at, position, 1);
			const before = this.#tries;
			// Equal members reach the same arrangement in many orders. It is searched once, but counts each time.
			const known = this.#failed.size === 0 ? undefined : this.#failed.get(this.#describeArrangement());
			if (known !== undefined) this.#tries += known;
			else if (this.#place(at + 1)) return true;
			else if (!this.gaveUp) this.#failed.set(this.#describeArrangement(), this.#tries - before);
			this.#arrange(at, position, -1);
			this.#state.put(position, node);
			this.#members.set(position, members);
		}
		return false;
	}

	#arrange(at: number, position: number, change: 1 | -1): void {
		const key = this.#series[at]! * this.#state.nodes.length + position;
		const count = (this.#arrangement.get(key) ?? 0) + change;
		if (count === 0) this.#arrangement.delete(key);
		else this.#arrangement.set(key, count);
	}

	#describeArrangement(): string {
		return [...this.#arrangement].sort(([a], [b]) => a - b).join();
	}

	/** The nodes that suit the plan, the best one first. */
	#candidates(plan: Plan): Candidate[] {
		const board = new ScoreBoard();
		rateNodes(plan, this.#state.nodes, board);
		const all = Array.from({ length: board.count }, (_, slot): Candidate => {
			const position = board.fitting[slot]!;
			return { position, score: board.totals[slot]!, members: this.#members.get(position) ?? 0 };
		});
		const started = [...this.#members.values()].some((members) => members > 0);
		const allowed = all.filter(({ members }) => {
			if (this.#strategy === "STRICT_SPREAD") return members === 0;
			return this.#strategy !== "STRICT_PACK" || members > 0 || !started;
		});
		return allowed.sort(
			(a, b) =>
				this.#prefer(a, b) || b.score - a.score || tieRank(plan.tie, b.position) - tieRank(plan.tie, a.position),
		);
	}

	#prefer(a: Candidate, b: Candidate): number {
		if (this.#strategy === "PACK") return b.members - a.members;
		return this.#strategy === "SPREAD" ? a.members - b.members : 0;
	}
}
