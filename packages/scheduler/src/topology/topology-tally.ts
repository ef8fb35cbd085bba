/** Counts, for one list of nodes, the calls that a topology's rules need. */
import type { NodeView } from "@skein/kernel";
import { countCalls, domainOf, type Topology } from "./topology.js";

export class TopologyTally {
	readonly topology: Topology;
	readonly tallies: readonly DomainTally[];
	/** For each term, the number of the domain that a label value stands for. */
	readonly #ids: readonly Map<string, number>[];
	readonly #counts: Int32Array;

	constructor(topology: Topology, nodes: readonly NodeView[]) {
		this.topology = topology;
		this.tallies = topology.terms.map(() => new DomainTally());
		this.#ids = topology.terms.map(() => new Map<string, number>());
		this.#counts = new Int32Array(topology.terms.length);
		for (const [index, { covers, selects }] of topology.terms.entries()) {
			for (const node of nodes) {
				const domain = this.domain(node, index);
				if (domain === -1 || covers?.(node) === false) continue;
				this.tallies[index]!.addNode(domain, 1, countCalls(node.calls, selects));
			}
		}
	}

	/** The counts for one node. They are valid until the next `read`. */
	read(node: NodeView): Int32Array {
		for (let index = 0; index < this.tallies.length; index += 1) {
			const domain = this.domain(node, index);
			this.#counts[index] = domain === -1 ? -1 : this.tallies[index]!.countOf(domain);
		}
		return this.#counts;
	}

	/** -1 if the node does not have the label. */
	domain(node: NodeView, term: number): number {
		const value = domainOf(node, this.topology.terms[term]!.key);
		if (value === undefined) return -1;
		const ids = this.#ids[term]!;
		const known = ids.get(value);
		if (known !== undefined) return known;
		ids.set(value, ids.size);
		return ids.size - 1;
	}
}

/**
 * Counts the calls in each domain of one label while nodes change. Domains are numbers from 0 on, which the caller
 * assigns.
 */
export class DomainTally {
	/** The number of calls in each domain, on the nodes that count. */
	readonly #counts: number[] = [];
	/** The number of nodes that count, in each domain. */
	readonly #nodes: number[] = [];
	/** How many domains with such nodes have a certain number of calls. */
	readonly #having = new Map<number, number>();
	#min = 0;
	#domains = 0;
	/** The number of all calls. */
	total = 0;

	countOf(domain: number): number {
		return this.#counts[domain] ?? 0;
	}

	/** Adds (1) or removes (-1) a node of a domain together with its calls. */
	addNode(domain: number, change: 1 | -1, calls: number): void {
		while (this.#counts.length <= domain) {
			this.#counts.push(0);
			this.#nodes.push(0);
		}
		const had = this.#nodes[domain]!;
		const before = this.#counts[domain]!;
		const after = before + change * calls;
		this.#nodes[domain] = had + change;
		this.#counts[domain] = after;
		this.total += change * calls;
		if (had > 0 && had + change > 0) {
			if (after !== before) this.#move(before, after);
		} else if (had === 0) {
			this.#domains += 1;
			this.#note(after, 1);
		} else {
			this.#domains -= 1;
			this.#note(before, -1);
		}
	}

	addCalls(domain: number, change: number): void {
		if (change === 0) return;
		const before = this.#counts[domain]!;
		this.#counts[domain] = before + change;
		this.total += change;
		this.#move(before, before + change);
	}

	/** The calls of the domain with the fewest. 0 if there are fewer domains than `minDomains`. */
	min(minDomains: number): number {
		return this.#domains < minDomains || this.#domains === 0 ? 0 : this.#min;
	}

	#move(before: number, after: number): void {
		this.#note(after, 1);
		this.#note(before, -1);
	}

	#note(calls: number, change: 1 | -1): void {
		const left = (this.#having.get(calls) ?? 0) + change;
		if (left > 0) this.#having.set(calls, left);
		else this.#having.delete(calls);
		if (left > 0 && (calls < this.#min || this.#having.size === 1)) this.#min = calls;
		else if (left === 0 && calls === this.#min && this.#having.size > 0) {
			// This is nearly always true, because the domain usually got just one more call.
			this.#min = this.#having.has(calls + 1) ? calls + 1 : Math.min(...this.#having.keys());
		}
	}
}
