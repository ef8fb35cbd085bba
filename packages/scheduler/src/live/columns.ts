/** A column keeps one computed fact for each node, and computes it again only for the nodes that have changed. */

import type { NodeView } from "@skein/kernel";
import { offers } from "../filter/mandatory-filters.js";
import type { Plan } from "../placement/plan.js";
import { rateNode, rateRaw } from "../placement/rate-node.js";
import type { ChangeReader } from "./change-log.js";
import type { LiveState } from "./live-state.js";
import { ChangeFollower } from "./live-state.js";

/**
 * What plans that select nodes in the same way know about each node's description, whatever runs on it. It follows the
 * nodes' changes and serves all such plans, so that none of them has to inspect the nodes themselves.
 */
export class SelectionColumn implements ChangeReader {
	/** For each node, 1 if it passes every filter that depends only on its description, except for the function. */
	readonly suits: Uint8Array;
	/**
	 * For each node, 1 if its labels and threads are as required. Calls are spread over these nodes, whatever their
	 * taints.
	 */
	readonly selected: Uint8Array;
	/**
	 * For each steady rating of the plan's `scaled`, the ratings of the suitable nodes. The list is empty for the other
	 * ratings.
	 */
	readonly raws: readonly Float64Array[];
	/** The number of nodes that list the functions they offer. */
	limits = 0;
	/** For each node, 1 if it lists its functions. */
	readonly #limited: Uint8Array;
	readonly #plan: Plan;
	readonly #state: LiveState;
	readonly #follower: ChangeFollower;

	constructor(plan: Plan, state: LiveState, size: number) {
		this.#plan = plan;
		this.#state = state;
		this.#follower = new ChangeFollower(state, size, true);
		this.suits = new Uint8Array(size);
		this.selected = new Uint8Array(size);
		this.#limited = new Uint8Array(size);
		this.raws = plan.scaled.map(({ steady }) => new Float64Array(steady ? size : 0));
		for (let position = 0; position < state.nodes.length; position += 1) this.#evaluate(position);
	}

	/** Returns false if the column must be created again. */
	catchUp(): boolean {
		return this.#follower.catchUp(this);
	}

	read(position: number, _at: number, steady: boolean): void {
		if (!steady) this.#evaluate(position);
	}

	offers(position: number, id: string | undefined): boolean {
		return id === undefined || this.#limited[position] === 0 || offers(this.#state.nodes[position]!, id);
	}

	#evaluate(position: number): void {
		const node = this.#state.nodes[position];
		const suits = node !== undefined && this.#plan.suits(node);
		this.suits[position] = suits ? 1 : 0;
		this.selected[position] = node !== undefined && (suits || this.#plan.selects(node)) ? 1 : 0;
		const limited = node?.functions === undefined ? 0 : 1;
		this.limits += limited - this.#limited[position]!;
		this.#limited[position] = limited;
		if (!suits) return;
		const { scaled } = this.#plan;
		for (let index = 0; index < scaled.length; index += 1) {
			if (scaled[index]!.steady) this.raws[index]![position] = rateRaw(scaled[index]!, node);
		}
	}
}

/**
 * Whether each node has capacity for a call, and the score that the node gets by itself. It follows the nodes' changes and
 * serves all plans that need the same resources in the same way.
 */
export class ScoreColumn implements ChangeReader {
	/** For each node, but valid only if it has capacity. NaN if a score threw an error. */
	readonly scores: Float64Array;
	/** For each node, 1 if it has capacity. */
	readonly fits: Uint8Array;
	/** For each node, the version in which its score last rose, or in which it last gained or lost capacity. */
	readonly rose: Float64Array;
	readonly #plan: Plan;
	readonly #state: LiveState;
	readonly #follower: ChangeFollower;

	constructor(plan: Plan, state: LiveState, size: number) {
		this.#plan = plan;
		this.#state = state;
		this.#follower = new ChangeFollower(state, size);
		this.scores = new Float64Array(size);
		this.fits = new Uint8Array(size);
		this.rose = new Float64Array(size);
		for (let position = 0; position < state.nodes.length; position += 1) this.#evaluate(position);
	}

	/** Returns false if the column must be created again. */
	catchUp(): boolean {
		return this.#follower.catchUp(this);
	}

	read(position: number, _at: number, _steady: boolean, last: boolean): void {
		if (last) this.#evaluate(position);
	}

	#evaluate(position: number): void {
		const node = this.#state.nodes[position];
		const fits = node !== undefined && this.#plan.hasCapacity(node);
		const had = this.fits[position] === 1;
		const before = this.scores[position]!;
		this.fits[position] = fits ? 1 : 0;
		if (fits) this.scores[position] = this.#rate(node);
		if (fits !== had || !(this.scores[position]! <= before)) this.rose[position] = this.#follower.version;
	}

	/**
	 * An error is not reported here, because the node may not suit any of the plans that share this column. A plan that
	 * uses the score reports it.
	 */
	#rate(node: NodeView): number {
		try {
			return rateNode(this.#plan.ratings, node);
		} catch {
			return Number.NaN;
		}
	}
}
