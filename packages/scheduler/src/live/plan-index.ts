/**
 * What one plan needs to know about all nodes. It follows their changes, so a search inspects a few groups of nodes
 * instead of at every node, and still finds the same node.
 *
 * I2  the result is the same as that of a search over every node (`rateNodes`), even for equal scores.
 */
import type { NodeView } from "@skein/kernel";
import type { Plan } from "../placement/plan.js";
import type { Topology, TopologyTerm } from "../topology/topology.js";
import type { DomainTally } from "../topology/topology-tally.js";
import type { ChangeReader } from "./change-log.js";
import type { ScoreColumn, SelectionColumn } from "./columns.js";
import type { LiveState } from "./live-state.js";
import { Ranking, type RankingSources } from "./ranking.js";
import type { DomainColumn } from "./term-index.js";
import { TermIndex } from "./term-index.js";

/** What a plan shares with other plans. The owner of the plan's index keeps it up to date. */
export interface PlanColumns {
	readonly score: ScoreColumn;
	readonly selection: SelectionColumn;
	readonly domains: (key: string) => DomainColumn;
	/** A ranking of all nodes, whatever functions they offer. */
	readonly ranking: (sources: RankingSources) => Ranking;
}

export class PlanIndex implements ChangeReader {
	readonly plan: Plan;
	readonly topology: Topology | undefined;
	/** One entry for each term of the topology. */
	readonly terms: readonly TermIndex[];
	readonly tallies: readonly DomainTally[];
	readonly ranking: Ranking;
	/**
	 * It is false if nodes of one domain differ by the calls on each of them, or if some nodes do not offer the function.
	 */
	readonly isShared: boolean;
	/** The terms, grouped by the calls that they count. */
	readonly #kinds: readonly TermKind[];
	readonly #state: LiveState;
	readonly #columns: PlanColumns;
	readonly #avoided: readonly string[];
	readonly #function: string | undefined;
	/** For each node, 1 if it does not offer the function. */
	readonly #lacks: Uint8Array;
	/** The number of nodes that do not offer the function. */
	#lacking = 0;
	/** For each node, the version in which all of it was last read, if that was after the index was created. */
	#whole: Float64Array | undefined;
	#version: number;
	#broken = false;

	/** @param columns must be up to date */
	constructor(plan: Plan, state: LiveState, columns: PlanColumns) {
		const size = columns.score.scores.length;
		this.plan = plan;
		this.#state = state;
		this.#columns = columns;
		this.#version = state.log.version;
		this.#avoided = state.avoidedKeys;
		this.topology = plan.topology(this.#avoided);
		this.terms = (this.topology?.terms ?? []).map((term) => new TermIndex(term, columns.domains(term.key)));
		this.tallies = this.terms.map(({ tally }) => tally);
		this.#kinds = kindsOf(this.terms);
		this.#function = plan.prepared.request.function;
		this.#lacks = new Uint8Array(size);
		this.#scanAll();
		this.isShared = this.#lacking === 0 && !this.terms.some(({ fine }) => fine);
		const { score, selection } = columns;
		this.ranking = this.isShared
			? columns.ranking({ score, selection, marks: this.terms.map(({ column }) => column) })
			: new Ranking(plan, state, { score, selection, marks: this.terms }, this.#function);
	}

	/** Reads what has changed, after the columns have done so. Returns false if the index must be created again. */
	catchUp(score: ScoreColumn, selection: SelectionColumn, domains: PlanColumns["domains"]): boolean {
		const { log, avoidedKeys } = this.#state;
		if (this.#broken || avoidedKeys !== this.#avoided) return false;
		if (score !== this.#columns.score || selection !== this.#columns.selection) return false;
		for (let at = 0; at < this.terms.length; at += 1) {
			const { column, term } = this.terms[at]!;
			if (column !== domains(term.key)) return false;
		}
		if (this.#version !== log.version) {
			const from = this.#version;
			this.#version = log.version;
			this.#broken = true;
			this.#broken = !log.readSince(from, this);
			if (this.#broken) return false;
		}
		return !(this.isShared && this.#lacking > 0) && this.ranking.catchUp();
	}

	/** This is called for every change, although few matter here. So it first checks what all plans share. */
	read(position: number, at: number, steady: boolean): void {
		if (!steady) {
			// When all of a node was read again, its later changes were included.
			if (this.#hasSeen(position, at)) return;
			this.#refresh(position);
			this.#whole ??= new Float64Array(this.#lacks.length);
			this.#whole[position] = this.#version;
			return;
		}
		for (let index = 0; index < this.terms.length; index += 1) {
			const term = this.terms[index]!;
			const change = this.#state.log.callsBy(at, term.term.selects);
			if (change === 0 || this.#hasSeen(position, at)) continue;
			if (term.changeCalls(position, change)) this.ranking.moved(position);
		}
	}

	/** Whether all of the node was read after that change. */
	#hasSeen(position: number, at: number): boolean {
		return this.#whole !== undefined && at < this.#whole[position]!;
	}

	/** Treats every node as new. */
	#scanAll(): void {
		const { nodes } = this.#state;
		const { selection } = this.#columns;
		if (selection.limits === 0 && this.#kinds.every(({ terms }) => terms.length === 1)) {
			for (const { covers, terms } of this.#kinds) terms[0]!.fill(nodes, covers && selection.selected);
		} else for (let position = 0; position < nodes.length; position += 1) this.#refresh(position);
	}

	#refresh(position: number): void {
		const node: NodeView | undefined = this.#state.nodes[position];
		const { selection } = this.#columns;
		const offered = node !== undefined && selection.offers(position, this.#function);
		const lacks = offered || node === undefined ? 0 : 1;
		if (lacks !== this.#lacks[position]) {
			this.#lacking += lacks - this.#lacks[position]!;
			this.#lacks[position] = lacks;
		}
		const selected = offered && selection.selected[position] === 1;
		for (let index = 0; index < this.#kinds.length; index += 1) {
			const { covers, terms } = this.#kinds[index]!;
			const covered = covers === undefined || (selected && hasAll(terms, position));
			for (let at = 0; at < terms.length; at += 1) terms[at]!.replace(position, node, covered);
		}
	}
}

interface TermKind {
	readonly covers: TopologyTerm["covers"];
	readonly terms: readonly TermIndex[];
}

function kindsOf(terms: readonly TermIndex[]): TermKind[] {
	const tests = new Set(terms.map(({ term }) => term.covers));
	return [...tests].map((covers) => ({ covers, terms: terms.filter(({ term }) => term.covers === covers) }));
}

function hasAll(terms: readonly TermIndex[], position: number): boolean {
	for (let index = 0; index < terms.length; index += 1) if (terms[index]!.column.domains[position] === -1) return false;
	return true;
}
