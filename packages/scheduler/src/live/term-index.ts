/**
 * For one term of a plan's topology, how many calls run in each domain. It follows the nodes' changes.
 *
 * If no two nodes share a domain (`fine`), nodes are grouped by the number of their calls instead, because there are
 * few such numbers but as many domains as nodes.
 */
import type { NodeView } from "@skein/kernel";
import { countCalls, domainOf, type TopologyTerm } from "../topology/topology.js";
import { DomainTally } from "../topology/topology-tally.js";
import type { ChangeReader } from "./change-log.js";
import { ChangeFollower, type LiveState } from "./live-state.js";
import type { Marks } from "./ranking.js";

export class TermIndex implements Marks {
	readonly tally = new DomainTally();
	readonly term: TopologyTerm;
	readonly column: DomainColumn;
	/** For each node, the domain in which its calls are counted, or -1 if they are not counted. */
	readonly #counted: Int32Array;
	readonly #calls: Int32Array;

	constructor(term: TopologyTerm, column: DomainColumn) {
		this.term = term;
		this.column = column;
		this.#counted = new Int32Array(column.domains.length).fill(-1);
		this.#calls = new Int32Array(column.domains.length);
	}

	get fine(): boolean {
		return this.column.fine;
	}

	/**
	 * The number that separates groups of nodes: the number of the node's domain, or for a `fine` term the number of
	 * its calls. -1 without the label.
	 */
	mark(position: number): number {
		const domain = this.column.domains[position]!;
		if (!this.fine || domain === -1) return domain;
		// This uses the calls of the node itself and not those of its domain, because a node that moves to another
		// position is for a moment at both.
		return this.#counted[position] === -1 ? 0 : this.#calls[position]!;
	}

	/** @returns whether the node's mark changed */
	changeCalls(position: number, change: number): boolean {
		const domain = this.#counted[position]!;
		if (domain === -1) return false;
		this.#calls[position] = this.#calls[position]! + change;
		this.tally.addCalls(domain, change);
		return this.fine;
	}

	/**
	 * Adds all nodes to a new index at once, like `replace` for each of them. @param covered undefined if the calls of
	 * all nodes count
	 */
	fill(nodes: readonly NodeView[], covered: Uint8Array | undefined): void {
		for (let position = 0; position < nodes.length; position += 1) {
			if (covered?.[position] !== 0) this.#count(position, nodes[position]!);
		}
	}

	/**
	 * This is called for another node at this position, or for the same node with another description.
	 * @param covered whether its calls count
	 */
	replace(position: number, node: NodeView | undefined, covered: boolean): void {
		const before = this.#counted[position]!;
		if (before !== -1) this.tally.addNode(before, -1, this.#calls[position]!);
		this.#counted[position] = -1;
		if (covered && node !== undefined) this.#count(position, node);
	}

	/** Counts the calls of a node if it has a domain. */
	#count(position: number, node: NodeView): void {
		const domain = this.column.domains[position]!;
		if (domain === -1) return;
		const calls = countCalls(node.calls, this.term.selects);
		this.#counted[position] = domain;
		this.#calls[position] = calls;
		this.tally.addNode(domain, 1, calls);
	}
}

/** The domain of each node for one label. It follows the changes of the nodes and serves all plans that need this label. */
export class DomainColumn implements ChangeReader, Marks {
	readonly key: string;
	/** For each node. -1 if the node does not have the label. */
	readonly domains: Int32Array;
	/** It is true if no two nodes share a domain, as with host names. */
	readonly fine: boolean;
	readonly #state: LiveState;
	readonly #ids = new Map<string, number>();
	/** The number of nodes in each domain. */
	readonly #members: number[] = [];
	/** The number of domains with more than one node. */
	#shared = 0;
	readonly #follower: ChangeFollower;

	constructor(key: string, state: LiveState, size: number) {
		this.key = key;
		this.#state = state;
		this.#follower = new ChangeFollower(state, size, true);
		this.domains = new Int32Array(size).fill(-1);
		for (let position = 0; position < state.nodes.length; position += 1) this.#evaluate(position);
		this.fine = this.#shared === 0 && this.#members.length > 0;
	}

	/** Returns false if the column must be created again. */
	catchUp(): boolean {
		return this.#follower.catchUp(this) && !(this.fine && this.#shared > 0);
	}

	mark(position: number): number {
		return this.domains[position]!;
	}

	read(position: number, _at: number, steady: boolean): void {
		if (!steady) this.#evaluate(position);
	}

	#evaluate(position: number): void {
		const before = this.domains[position]!;
		if (before !== -1) this.#count(before, -1);
		const node = this.#state.nodes[position];
		const value = node && domainOf(node, this.key);
		const domain = value === undefined ? -1 : this.#id(value);
		this.domains[position] = domain;
		if (domain !== -1) this.#count(domain, 1);
	}

	#count(domain: number, change: 1 | -1): void {
		const members = this.#members[domain]! + change;
		this.#members[domain] = members;
		if (members === (change === 1 ? 2 : 1)) this.#shared += change;
	}

	#id(value: string): number {
		const known = this.#ids.get(value);
		if (known !== undefined) return known;
		this.#ids.set(value, this.#members.length);
		return this.#members.push(0) - 1;
	}
}
