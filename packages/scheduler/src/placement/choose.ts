/** Finds the node for a plan, either through an index or by scanning every node. */
import type { ClusterView, NodeView } from "@skein/kernel";
import type { LiveState } from "../live/live-state.js";
import { LiveView } from "../live/live-state.js";
import { searchGroups } from "../live/search-groups.js";
import { IndexTable } from "../live/state-indexes.js";
import type { Plan } from "./plan.js";
import { findFitting, rateFitting, ScoreBoard } from "./rate-nodes.js";
import { tieRank } from "./tie-break.js";

export interface Choice {
	/** The node's position in the view. */
	position: number;
	/** It is undefined if this is the only node that fits. */
	score: number | undefined;
}

const ONLY: Readonly<Choice> = Object.freeze({ position: 0, score: undefined });

export class Chooser {
	readonly #indexes = new IndexTable();
	/**
	 * It is undefined while it is in use, so that a plugin which places a call itself does not write on the same board.
	 */
	#spare: ScoreBoard | undefined;
	readonly #choice: Choice = { position: 0, score: undefined };

	/** The result is valid until the next call. The result is undefined if no node fits. */
	choose(plan: Plan, nodes: readonly NodeView[], state: LiveState | undefined): Readonly<Choice> | undefined {
		if (state === undefined) {
			const [node] = nodes;
			const hasRules = plan.custom || plan.ownTopology !== undefined || node?.calls !== undefined;
			if (nodes.length !== 1 || hasRules) return this.#scanAll(plan, nodes);
			// Most programs have no other node, so there is nothing to compare.
			return plan.accepts(node!) ? ONLY : undefined;
		}
		const result = this.#indexes.use(plan, state, searchGroups);
		return result === undefined ? this.#scanAll(plan, nodes) : result.found;
	}

	#scanAll(plan: Plan, nodes: readonly NodeView[]): Readonly<Choice> | undefined {
		const board = this.#spare ?? new ScoreBoard();
		this.#spare = undefined;
		const slot = pickSlot(plan, nodes, board);
		this.#spare = board;
		if (slot === -1) return undefined;
		const choice = this.#choice;
		choice.position = board.fitting[slot]!;
		choice.score = isAlone(plan, board) ? undefined : board.totals[slot]!;
		return choice;
	}
}

/** The state behind a view, as long as the state still is what the view shows. */
export function stateOf(view: ClusterView): LiveState | undefined {
	// Only a LiveState creates such views.
	return view instanceof LiveView ? (view as LiveView<LiveState>).state : undefined;
}

/**
 * Whether there is nothing to compare. The nodes on the board then have no scores. A user's own scores are always called.
 */
const isAlone = ({ custom }: Plan, { count }: ScoreBoard): boolean => count === 0 || (count === 1 && !custom);

/**
 * Picks the node with the best score among those that fit. The seed decides between equal scores.
 * @returns its position on the board, which then holds all nodes that fit; -1 if none does
 */
function pickSlot(plan: Plan, nodes: readonly NodeView[], board: ScoreBoard): number {
	const tally = findFitting(plan, nodes, board);
	const { fitting, totals, count } = board;
	if (isAlone(plan, board)) return count - 1;
	rateFitting(plan, nodes, board, tally);
	let best = 0;
	for (let slot = 1; slot < count; slot += 1) {
		const ahead = totals[slot]! - totals[best]!;
		if (ahead > 0 || (ahead === 0 && tieRank(plan.tie, fitting[slot]!) > tieRank(plan.tie, fitting[best]!)))
			best = slot;
	}
	return best;
}
