/**
 * The nodes that can host keyed actors, as one node sees them. Nodes are identified by their instances, because those are the same on all
 * nodes.
 */
import { type Clock, CUT_OFF, hashText, isClusterNode, mixHash, type NodeView } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { type AddressedSpawns, callAt } from "@skein/runtime/seam";

/** Calls that share the object of their options also share its compiled plan. */
const TO_NODE = { timeout: "30s", background: true } as const;
const TO_THREAD = {};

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

	/** Returns the cluster's nodes, without programs. A program without nodes is its own only member. Nodes that are cut off count only if all are. */
	members(): string[] {
		const nodes = this.#nodes();
		const members = nodes.filter((node, at) => (at === 0 ? isClusterNode(node) : this.#takesPart(node)));
		const connected = members.filter(({ labels }) => labels[CUT_OFF] === undefined);
		return ([connected, members].find(({ length }) => length > 0) ?? nodes.slice(0, 1)).map(instanceOf);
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

	/** Returns the number of taints of each node. */
	countTaints(): Map<string, number> {
		return new Map(this.#nodes().map((node) => [instanceOf(node), node.taints.length]));
	}

	/** Returns the instance of the node with that name. */
	instanceOf(name: string): string {
		return instanceOf(this.#nodes().find((node) => node.name === name));
	}

	/** Makes calls for the node with that instance. They fail if the node is gone. */
	at(instance: string): AddressedSpawns {
		const node = this.nameOf(instance) ?? `the node ${instance}`;
		return callAt({ node }, TO_NODE, this.#runtime.place());
	}

	/** Makes calls to a thread of this node. */
	thread(key: number): AddressedSpawns {
		return callAt({ node: this.nameOf(this.self)!, key }, TO_THREAD, this.#runtime.place());
	}

	/** Whether there is another node that may take actors. */
	get hasOthers(): boolean {
		const members = new Set(this.members());
		return this.#nodes().some((node, at) => at > 0 && !node.draining && members.has(instanceOf(node)));
	}

	/** An unreachable node counts as gone, even if it may still refute that. */
	#nodes(): NodeView[] {
		return this.#runtime.nodes().filter(({ silent }) => silent !== true);
	}

	/** What a node offers is not known before there is a link to it. */
	#takesPart(node: NodeView): boolean {
		return isClusterNode(node) && (node.functions?.has(this.#functionId) ?? true);
	}
}

/** Whether this node is shutting down, and no other one can take its calls. */
export const isLastNode = (runtime: Pick<Runtime, "nodes">): boolean =>
	runtime.nodes().every(({ draining, threads }, at) => draining || (at > 0 && threads === 0));

const instanceOf = (node: NodeView | undefined): string => node?.instance ?? "";

/** How long an undiscovered node is waited for. It may have ended, or be unreachable. */
const DISCOVERY_TIMEOUT_MS = 3_000;

/**
 * Tracks the nodes that this one has not discovered yet. Nodes that start together learn of each other a moment after their seed does. A
 * keyed actor that is activated in this moment might already be active on one of the others.
 */
export class UndiscoveredNodes {
	readonly #runtime: Pick<Runtime, "nodes" | "cluster">;
	readonly #clock: Pick<Clock, "now">;
	/** Since when this node has waited for each of them, by its instance or its name. */
	readonly #awaitedSince = new Map<string, number>();

	constructor(runtime: Pick<Runtime, "nodes" | "cluster">, clock: Pick<Clock, "now">) {
		this.#runtime = runtime;
		this.#clock = clock;
	}

	/** @param seen the instances of the nodes that another node or a program sees */
	areAwaited(seen: readonly string[] = []): boolean {
		const known = new Set(this.#runtime.nodes().flatMap(({ name, instance = "" }) => [name, instance]));
		const { nodes } = this.#runtime.cluster();
		// Others may still report a node that this one has lost.
		const gone = new Set(nodes.flatMap(({ name, ago }) => (ago === undefined ? [] : [name])));
		const reported = nodes.flatMap(({ name, state }) => (state === "known" && !gone.has(name) ? [name] : []));
		for (const node of this.#awaitedSince.keys()) if (known.has(node)) this.#awaitedSince.delete(node);
		const now = this.#clock.now();
		const missed = [...seen, ...reported].filter((node) => !known.has(node));
		for (const node of missed) if (!this.#awaitedSince.has(node)) this.#awaitedSince.set(node, now);
		return missed.some((node) => now - this.#awaitedSince.get(node)! < DISCOVERY_TIMEOUT_MS);
	}
}

/**
 * Chooses by rendezvous hashing which of several nodes has the entry of an id. All nodes that see the same members choose the same one, and a node that
 * joins or leaves changes the result only for its own share of the ids.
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
 * Plans how many actors a node moves to which others. Nodes that know the same numbers compute the same plan, so two of them do not fill the same slot.
 * @param counts the number of actors of each node
 * @returns the node for each actor that `self` moves away
 */
export function planMoves(counts: ReadonlyMap<string, number>, self: string): readonly string[] {
	const average = [...counts.values()].reduce((sum, count) => sum + count, 0) / counts.size;
	const nodes = [...counts].sort(([one], [other]) => (one < other ? -1 : 1));
	const slots = nodes.flatMap(([node, count]) => Array<string>(Math.max(0, Math.floor(average) - count)).fill(node));
	let taken = 0;
	for (const [node, count] of nodes) {
		const surplus = Math.max(0, count - Math.ceil(average));
		if (node === self) return slots.slice(taken, taken + surplus);
		taken += surplus;
	}
	return [];
}
