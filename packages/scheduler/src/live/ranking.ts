/**
 * The nodes that suit a kind of call and have capacity, in groups that have their best node first. It follows the nodes'
 * changes. All plans that judge nodes alike share one ranking, so a cluster with many functions does not sort its nodes
 * for each of them.
 *
 * I1  a node is in the group that its labels, taints and marks give it, exactly while it passes the filters of those
 *     plans.
 * I3  the score of a node in a heap may be too high but is never too low: a lower score is noticed when the node would
 *     be chosen.
 */
import type { Plan } from "../placement/plan.js";
import { rateNode, rateRaw } from "../placement/rate-node.js";
import { tieRank } from "../placement/tie-break.js";
import type { ChangeReader } from "./change-log.js";
import type { ScoreColumn, SelectionColumn } from "./columns.js";
import type { NodeGroup } from "./group-table.js";
import { GroupTable } from "./group-table.js";
import type { LiveState } from "./live-state.js";
import type { HeapOrder } from "./slot-heap.js";

/** The property of a node that separates groups for one rule about other calls. */
export interface Marks {
	mark(position: number): number;
}

/** What a ranking is built from. It must be up to date whenever the ranking reads it. */
export interface RankingSources {
	readonly score: ScoreColumn;
	readonly selection: SelectionColumn;
	readonly marks: readonly Marks[];
}

export class Ranking implements HeapOrder, ChangeReader {
	readonly table = new GroupTable();
	readonly ranks: Int32Array;
	readonly positions: Int32Array;
	readonly scores: Float64Array;
	/** One of the plans that share the ranking. */
	readonly #plan: Plan;
	readonly #state: LiveState;
	readonly #sources: RankingSources;
	/** If set, only nodes that offer this function are ranked. */
	readonly #function: string | undefined;
	/** It is false if a user's scaled rating may depend on what changes with each call. The built-in ratings do not. */
	readonly #steadyGroups: boolean;
	/** For each node, 1 if it suits the plans, whatever runs on it. */
	readonly #suits: Uint8Array;
	/** For each node, 1 if its marks have changed, so that it may belong to another group. */
	readonly #moved: Uint8Array;
	/** For each node, the version in which all of it was last read. */
	readonly #whole: Float64Array;
	readonly #groups: (NodeGroup | undefined)[];
	/** Used again for every search of a group. */
	readonly #raws: number[];
	readonly #marks: number[];
	#version: number;
	/** The version before the last `catchUp`. */
	#from = 0;
	#broken = false;

	/** @param only ranks only nodes that offer this function; undefined ranks all */
	constructor(plan: Plan, state: LiveState, sources: RankingSources, only: string | undefined) {
		const size = sources.score.scores.length;
		this.#plan = plan;
		this.#state = state;
		this.#sources = sources;
		this.#function = only;
		this.#version = state.log.version;
		this.#steadyGroups = plan.scaled.every(({ steady }) => steady);
		this.#raws = new Array<number>(plan.scaled.length).fill(0);
		this.#marks = new Array<number>(sources.marks.length).fill(0);
		this.ranks = new Int32Array(size);
		this.positions = new Int32Array(size);
		this.scores = sources.score.scores;
		this.#suits = new Uint8Array(size);
		this.#moved = new Uint8Array(size);
		this.#whole = new Float64Array(size);
		this.#groups = new Array<NodeGroup | undefined>(size).fill(undefined);
		for (let position = 0; position < state.nodes.length; position += 1) this.#refresh(position);
	}

	/** Whether a ranking built from these sources would be the same. */
	isOf({ score, selection, marks }: RankingSources): boolean {
		const own = this.#sources;
		if (score !== own.score || selection !== own.selection || marks.length !== own.marks.length) return false;
		return marks.every((one, index) => one === own.marks[index]);
	}

	/** Reads what has changed, after its sources have done so. Returns false if the ranking must be created again. */
	catchUp(): boolean {
		const { log } = this.#state;
		if (this.#broken) return false;
		if (this.#version === log.version) return true;
		this.#from = this.#version;
		this.#version = log.version;
		// If a plugin throws, the ranking has seen only some of the changes, so it must not be used again.
		this.#broken = true;
		this.#broken = !log.readSince(this.#from, this);
		return !this.#broken;
	}

	/** Records that a node's marks have changed. This must be called before `catchUp`. */
	moved(position: number): void {
		this.#moved[position] = 1;
	}

	/** This is called for every change, although few matter here. So it first checks what all plans share. */
	read(position: number, at: number, steady: boolean, last: boolean): void {
		if (!steady) {
			// When all of a node was read again, its later changes were included.
			if (at >= this.#whole[position]!) this.#refresh(position);
			return;
		}
		// Only after its last change is a node the same as the one that is in the state now.
		if (
			!last ||
			!(this.#moved[position] === 1 || !this.#steadyGroups || this.#sources.score.rose[position]! > this.#from)
		)
			return;
		if (at < this.#whole[position]! || this.#suits[position] === 0) return;
		this.#settle(position, this.#moved[position] === 1 || !this.#steadyGroups);
		this.#moved[position] = 0;
	}

	/** The best node of a group that is not empty. Afterwards its score is the heap's best key. */
	bestOf({ heap }: NodeGroup): number {
		for (;;) {
			const position = heap.best;
			if (this.scores[position] === heap.bestKey) return position;
			heap.lowerBest(this);
		}
	}

	#refresh(position: number): void {
		const { selection } = this.#sources;
		const group = this.#groups[position];
		if (group !== undefined) this.#leave(group, position);
		const there = position < this.#state.nodes.length;
		this.ranks[position] = tieRank(this.#plan.tie, position);
		this.#suits[position] = there && selection.offers(position, this.#function) ? selection.suits[position]! : 0;
		this.#whole[position] = this.#state.log.version;
		this.#moved[position] = 0;
		if (this.#suits[position] === 1) this.#settle(position, true);
	}

	/** Moves a node that suits the plans to the group where it now belongs. */
	#settle(position: number, moved: boolean): void {
		const group = this.#groups[position];
		if (this.#sources.score.fits[position] === 0) {
			if (group !== undefined) this.#leave(group, position);
			return;
		}
		const score = this.scores[position]!;
		if (Number.isNaN(score)) throw new Error(`no score: ${rateNode(this.#plan.ratings, this.#state.nodes[position]!)}`);
		const next = group === undefined || moved ? this.#findGroup(position) : group;
		if (next === group) {
			if (score > next.heap.keyOf(position, this)) next.heap.raise(position, this);
			return;
		}
		if (group !== undefined) this.#leave(group, position);
		this.#groups[position] = next;
		this.table.add(next, position, this);
	}

	#leave(group: NodeGroup, position: number): void {
		this.table.remove(group, position, this);
		this.#groups[position] = undefined;
	}

	#findGroup(position: number): NodeGroup {
		const { scaled } = this.#plan;
		const { selection, marks } = this.#sources;
		for (let index = 0; index < scaled.length; index += 1) {
			const rating = scaled[index]!;
			this.#raws[index] = rating.steady
				? selection.raws[index]![position]!
				: rateRaw(rating, this.#state.nodes[position]!);
		}
		for (let index = 0; index < marks.length; index += 1) this.#marks[index] = marks[index]!.mark(position);
		return this.table.find(this.#raws, this.#marks);
	}
}
