/** Says among which nodes actors by identity live, as one node sees them. Nodes are known by their instances, because all nodes see the same ones. */
import { type Clock, CUT_OFF, hashText, isClusterNode, mixHash, type NodeView } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { type AddressedSpawns, callAt } from "@skein/runtime/seam";

export class NodeNames {
	readonly #runtime: Pick<Runtime, "nodes" | "place">;
	readonly #functionId: string;

	/** @param functionId a function that all nodes which take part offer */
	constructor(runtime: Pick<Runtime, "nodes" | "place">, functionId: string) {
		this.#runtime = runtime;
		this.#functionId = functionId;
	}

	get self(): string {
		return instanceOf(this.#nodes()[0]);
	}

	/** Returns the nodes that others can find, but no programs. A program without nodes is by itself. Nodes that are cut off count only if all are. */
	members(): string[] {
		const nodes = this.#nodes();
		const members = nodes.filter((node, at) => (at === 0 ? isClusterNode(node) : this.#takesPart(node)));
		const whole = members.filter(({ labels }) => labels[CUT_OFF] === undefined);
		return ([whole, members].find(({ length }) => length > 0) ?? nodes.slice(0, 1)).map(instanceOf);
	}

	/** Returns the names of the nodes on which no such actor may live. */
	others(): string[] {
		const members = new Set(this.members());
		return this.#nodes().flatMap((node) => (members.has(instanceOf(node)) ? [] : [node.name]));
	}

	/** Returns undefined if there is no link to that node. */
	nameOf(instance: string): string | undefined {
		return this.#nodes().find((node) => instanceOf(node) === instance)?.name;
	}

	/** Whether that node is gone or is shutting down. */
	isLeaving(instance: string): boolean {
		return this.#nodes().find((node) => instanceOf(node) === instance)?.draining ?? true;
	}

	/** Returns the instance of the node with that name. */
	instanceOf(name: string): string {
		return instanceOf(this.#nodes().find((node) => node.name === name));
	}

	/** Makes calls for the node with that instance. They fail if the node is gone. */
	at(instance: string): AddressedSpawns {
		const node = this.nameOf(instance) ?? `the node ${instance}`;
		return callAt({ node }, { timeout: "30s", background: true }, this.#runtime.place());
	}

	/** Makes calls to a thread of this node. */
	thread(key: number): AddressedSpawns {
		return callAt({ node: this.nameOf(this.self)!, key }, {}, this.#runtime.place());
	}

	/** Whether there is another node that may take actors. */
	get hasOthers(): boolean {
		const members = new Set(this.members());
		return this.#nodes().some((node, at) => at > 0 && !node.draining && members.has(instanceOf(node)));
	}

	/** A node that nobody reaches counts as gone, even if it may still contradict. */
	#nodes(): NodeView[] {
		return this.#runtime.nodes().filter(({ silent }) => silent !== true);
	}

	/** What a node offers is not known before there is a link to it. */
	#takesPart(node: NodeView): boolean {
		return isClusterNode(node) && (node.functions?.has(this.#functionId) ?? true);
	}
}

const instanceOf = (node: NodeView | undefined): string => node?.instance ?? "";

/** For so many milliseconds a node is waited for. It may have ended, or be out of reach. */
const TIME_TO_MEET = 3_000;

/**
 * Tells whether there are nodes that this one has not met yet. Nodes that start together know of each other a moment after their seed does.
 * An actor by identity that began in this moment might live on one of the others already.
 */
export class UnmetNodes {
	readonly #runtime: Pick<Runtime, "nodes" | "cluster">;
	readonly #clock: Pick<Clock, "now">;
	/** When this node first missed each of them, by its instance or its name. */
	readonly #missedAt = new Map<string, number>();

	constructor(runtime: Pick<Runtime, "nodes" | "cluster">, clock: Pick<Clock, "now">) {
		this.#runtime = runtime;
		this.#clock = clock;
	}

	/** @param seen the instances of the nodes that another node or a program sees */
	areAwaited(seen: readonly string[] = []): boolean {
		const known = new Set(this.#runtime.nodes().flatMap(({ name, instance = "" }) => [name, instance]));
		const { nodes } = this.#runtime.cluster();
		// Others may still tell of a node that this one has lost.
		const gone = new Set(nodes.flatMap(({ name, ago }) => (ago === undefined ? [] : [name])));
		const told = nodes.flatMap(({ name, state }) => (state === "known" && !gone.has(name) ? [name] : []));
		for (const node of this.#missedAt.keys()) if (known.has(node)) this.#missedAt.delete(node);
		const now = this.#clock.now();
		const missed = [...seen, ...told].filter((node) => !known.has(node));
		for (const node of missed) if (!this.#missedAt.has(node)) this.#missedAt.set(node, now);
		return missed.some((node) => now - this.#missedAt.get(node)! < TIME_TO_MEET);
	}
}

/**
 * Chooses by rendezvous hashing which of several nodes has the entry of an id. All who know the same nodes choose the same one, and a node that
 * comes or goes changes the answer only for its own share of the ids.
 * @param members in any order
 */
export function ownersAmong(members: readonly string[]): (id: string) => string | undefined {
	const sorted = [...members].sort().map((member) => ({ member, seed: hashOf(member) }));
	return (id) => {
		const hash = hashOf(id);
		let owner: string | undefined;
		let best = -1;
		for (const { member, seed } of sorted) {
			const weight = mixHash(hash ^ seed);
			if (weight > best) {
				best = weight;
				owner = member;
			}
		}
		return owner;
	};
}

const hashOf = (text: string): number => mixHash(hashText(text));

/**
 * Says how many actors a node gives to which others. Nodes that know the same numbers make the same plan, so two of them do not fill the same
 * place.
 * @param counts the number of actors of each node
 * @returns the node for each actor that `self` gives away
 */
export function planMoves(counts: ReadonlyMap<string, number>, self: string): readonly string[] {
	const average = [...counts.values()].reduce((sum, count) => sum + count, 0) / counts.size;
	const nodes = [...counts].sort(([one], [other]) => (one < other ? -1 : 1));
	const places = nodes.flatMap(([node, count]) => Array<string>(Math.max(0, Math.floor(average) - count)).fill(node));
	let taken = 0;
	for (const [node, count] of nodes) {
		const gives = Math.max(0, count - Math.ceil(average));
		if (node === self) return places.slice(taken, taken + gives);
		taken += gives;
	}
	return [];
}
