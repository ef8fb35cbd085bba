/** A scheduler keeps the indexes that it used last for each state, with the columns that they share. */
import type { Plan } from "../placement/plan.js";
import { ScoreColumn, SelectionColumn } from "./columns.js";
import type { LiveState } from "./live-state.js";
import { PlanIndex } from "./plan-index.js";
import { Ranking, type RankingSources } from "./ranking.js";
import { MAX_NODES } from "./slot-heap.js";
import { DomainColumn } from "./term-index.js";

/** With fewer nodes than this, scanning each node is as fast. */
export const MIN_INDEXED_NODES = 24;

/**
 * With more nodes than this, and the capacity reserved for new ones, the numbers in a heap could not tell the nodes
 * apart.
 */
const LARGE_CLUSTER = MAX_NODES / 2;

/** The indexes of one scheduler, by state and plan. */
export class IndexTable {
	readonly #states = new WeakMap<LiveState, StateIndexes>();
	/**
	 * It is true while an index is in use. A plugin that places a call itself must not use an index that has not read all
	 * changes.
	 */
	#busy = false;

	/**
	 * Passes an index that has read all changes to `search`. The result is undefined if an index is not worth its cost:
	 * with few nodes, or for a plan that is used for the first time.
	 */
	use<T>(plan: Plan, state: LiveState, search: (index: PlanIndex) => T): { readonly found: T } | undefined {
		if (state.nodes.length < MIN_INDEXED_NODES || state.nodes.length > LARGE_CLUSTER || this.#busy) return undefined;
		this.#busy = true;
		try {
			const index = this.#find(plan, state);
			return index === undefined ? undefined : { found: search(index) };
		} finally {
			this.#busy = false;
		}
	}

	#find(plan: Plan, state: LiveState): PlanIndex | undefined {
		let indexes = this.#states.get(state);
		if (indexes === undefined) {
			indexes = new StateIndexes(state);
			this.#states.set(state, indexes);
		}
		return indexes.find(plan);
	}
}

/** An index takes at most 85 bytes for each node, with its columns, or 2 bytes if the columns are shared. */
const MAX_INDEXES = 128;

class StateIndexes {
	readonly #state: LiveState;
	/** The number of nodes that columns and indexes have capacity for. */
	#capacity: number;
	/** The value is undefined while the plan was requested only once. */
	readonly #indexes = new Map<Plan, PlanIndex | undefined>();
	readonly #scores = new Map<Plan["alike"], ScoreColumn>();
	readonly #selections = new Map<Plan["selection"], SelectionColumn>();
	readonly #domains = new Map<string, DomainColumn>();
	/** The version for which the columns of domains are up to date. */
	#domainsAt = -1;

	constructor(state: LiveState) {
		this.#state = state;
		this.#capacity = capacityFor(state);
	}

	/**
	 * Returns an index that is up to date. The result is undefined for a plan that is requested for the first time,
	 * because it may never be used again. The exception is a plan for which scanning every node would cost as much as
	 * an index.
	 */
	find(plan: Plan): PlanIndex | undefined {
		if (this.#state.nodes.length > this.#capacity) {
			this.#capacity = capacityFor(this.#state);
			this.#indexes.clear();
			this.#scores.clear();
			this.#selections.clear();
			this.#domains.clear();
		}
		const known = this.#indexes.get(plan);
		const asked = this.#indexes.has(plan) || plan.topology(this.#state.avoidedKeys) !== undefined;
		const index = asked ? this.#upToDate(plan, known) : undefined;
		if (index === known && index !== undefined) return index;
		this.#indexes.delete(plan);
		if (this.#indexes.size >= MAX_INDEXES) this.#forgetOldest();
		this.#indexes.set(plan, index);
		return index;
	}

	/** The known index of a plan, or a new one if it cannot be brought up to date. */
	#upToDate(plan: Plan, known: PlanIndex | undefined): PlanIndex {
		const score = this.#scoresOf(plan);
		const selection = this.#selectionOf(plan);
		const domains = this.#domainsOf;
		if (known?.catchUp(score, selection, domains)) return known;
		const ranking = (sources: RankingSources): Ranking => this.#rankingOf(plan, sources);
		return new PlanIndex(plan, this.#state, { score, selection, domains, ranking });
	}

	#selectionOf(plan: Plan): SelectionColumn {
		const known = this.#selections.get(plan.selection);
		if (known?.catchUp()) return known;
		const column = new SelectionColumn(plan, this.#state, this.#capacity);
		this.#selections.set(plan.selection, column);
		return column;
	}

	#scoresOf(plan: Plan): ScoreColumn {
		const known = this.#scores.get(plan.alike);
		if (known?.catchUp()) return known;
		const column = new ScoreColumn(plan, this.#state, this.#capacity);
		this.#scores.set(plan.alike, column);
		return column;
	}

	readonly #domainsOf = (key: string): DomainColumn => {
		const { version } = this.#state.log;
		if (this.#domainsAt !== version) {
			for (const column of this.#domains.values()) if (!column.catchUp()) this.#domains.delete(column.key);
			this.#domainsAt = version;
		}
		let column = this.#domains.get(key);
		if (column === undefined) {
			column = new DomainColumn(key, this.#state, this.#capacity);
			this.#domains.set(key, column);
		}
		return column;
	};

	#rankingOf(plan: Plan, sources: RankingSources): Ranking {
		for (const index of this.#indexes.values()) {
			if (index?.isShared && index.ranking.isOf(sources) && index.ranking.catchUp()) return index.ranking;
		}
		return new Ranking(plan, this.#state, sources, undefined);
	}

	/** Removes an index together with the columns that no other index shares. */
	#forgetOldest(): void {
		const oldest = this.#indexes.keys().next().value!;
		this.#indexes.delete(oldest);
		const others = [...this.#indexes.keys()];
		if (!others.some(({ alike }) => alike === oldest.alike)) this.#scores.delete(oldest.alike);
		if (!others.some(({ selection }) => selection === oldest.selection)) this.#selections.delete(oldest.selection);
	}
}

/** Reserves capacity for more nodes, so that not every new node makes all indexes invalid. */
const capacityFor = ({ nodes }: LiveState): number => Math.ceil(nodes.length * 1.25) + 16;
