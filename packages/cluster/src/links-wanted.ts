/**
 * Decides which links a node keeps. If there are few other nodes, it keeps links to all of them. Otherwise it keeps
 * links to its neighbours and to the nodes that it calls.
 *
 * N1  If nobody uses a link, the side that dialled it closes it. The other side never does.
 * N2  Nodes older than 0.2.0 know only nodes that they have a link to. So every node keeps a link to them.
 */
import type { Clock, Link, MemberUpdate, Timer } from "@skein/kernel";
import type { Contacts } from "./contacts.js";
import { mixedHash } from "./exchange.js";
import type { Member } from "./member.js";
import type { Roster } from "./roster.js";

/** Up to this number of other nodes, each node keeps links to all of them. */
const MAX_FULL_MESH_PEERS = 32;
/** The milliseconds between two checks. A link that was not used since the last check is closed. */
const IDLE_CHECK_INTERVAL_MS = 30_000;

export const isFullMesh = (roster: Roster): boolean => roster.size <= MAX_FULL_MESH_PEERS;

export interface LinksWantedOptions {
	readonly instance: string;
	readonly roster: Roster;
	readonly contacts: Contacts;
	readonly peers: () => readonly Member[];
	/** Returns how many calls the link has carried so far. The result is undefined if one of them has not ended. */
	readonly useOf: (link: Link) => number | undefined;
	/** This is called with a link that nobody uses, to close it. */
	readonly onUnused: (link: Link, peer: Member) => void;
	readonly clock: Clock;
}

export class LinksWanted {
	readonly #options: LinksWantedOptions;
	/** The links that this node has dialled, with the number of their calls at the last check. */
	readonly #dialled = new Map<Link, { readonly peer: Member; use: number | undefined }>();
	#neighbours: Set<string> | undefined;
	#wasLarge = false;
	#timer: Timer | undefined;

	constructor(options: LinksWantedOptions) {
		this.#options = options;
	}

	/** Whether there are so many nodes that this node does not keep links to all of them. */
	get areMany(): boolean {
		return !isFullMesh(this.#options.roster);
	}

	wants({ instance, node }: MemberUpdate): boolean {
		return node === undefined || !this.areMany || this.#near().has(instance);
	}

	/** This is called when a node may have joined or left. */
	forgetNeighbours(): void {
		this.#neighbours = undefined;
	}

	/** Dials the nodes to which a link is now wanted. */
	adjust(): void {
		const { areMany } = this;
		if (!areMany && !this.#wasLarge) return;
		this.#wasLarge = areMany;
		const { roster, contacts, peers, instance } = this.#options;
		const linked = new Set(peers().map((peer) => peer.instance));
		for (const update of roster.living()) {
			const isMissing = update.instance !== instance && !linked.has(update.instance);
			if (isMissing && this.wants(update) && !contacts.has(update)) contacts.meet(update, true);
		}
		if (areMany) this.#timer ??= this.#options.clock.schedule(IDLE_CHECK_INTERVAL_MS, () => this.#reconcile());
	}

	dialled(link: Link, peer: Member): void {
		this.#dialled.set(link, { peer, use: undefined });
		void link.closed.then(() => this.#dialled.delete(link));
	}

	close(): void {
		this.#timer?.cancel();
	}

	#near(): Set<string> {
		const { roster, instance } = this.#options;
		this.#neighbours ??= chooseNeighbours(
			instance,
			roster.living().flatMap((update) => (update.instance === instance ? [] : [update.instance])),
		);
		return this.#neighbours;
	}

	#reconcile(): void {
		this.#timer = undefined;
		if (!this.areMany) return;
		for (const [link, one] of this.#dialled) {
			const use = this.#options.useOf(link);
			const isUnused = use !== undefined && use === one.use;
			one.use = use;
			if (isUnused && one.peer.dialsLate && !this.#near().has(one.peer.instance))
				this.#options.onUnused(link, one.peer);
		}
		this.#timer = this.#options.clock.schedule(IDLE_CHECK_INTERVAL_MS, () => this.#reconcile());
	}
}

const HASH_RING_SIZE = 2 ** 32;
/** A node is chosen by about as many others, so it has about ten links, like each of ten nodes that all have links. */
const MAX_CHOSEN_PEERS = 5;
/** The maximum number of positions to check. Several of them may belong to the same node. */
const MAX_POSITIONS = 64;

/**
 * Chooses the nodes to which a node of a large cluster keeps a link, whatever calls it makes. All nodes have a position
 * on a ring. A node keeps a link to the next one, so that no node is left out, and to a few others anywhere, so that
 * an update reaches all nodes in few steps. The number of links does not depend on the number of nodes, and a new node
 * changes the links of only a few.
 * @param others the instances of all other nodes that live
 */
function chooseNeighbours(own: string, others: readonly string[]): Set<string> {
	const ring = others
		.map((instance) => ({ instance, position: mixedHash(instance) }))
		.sort((a, b) => a.position - b.position);
	const chosen = new Set<string>();
	if (ring.length === 0) return chosen;
	for (let at = 0; at < MAX_POSITIONS && chosen.size < MAX_CHOSEN_PEERS; at += 1) {
		const from = at === 0 ? (mixedHash(own) + 1) % HASH_RING_SIZE : mixedHash(`${own} ${at}`);
		chosen.add((ring[firstFrom(ring, from)] ?? ring[0]!).instance);
	}
	return chosen;
}

function firstFrom(ring: readonly { readonly position: number }[], from: number): number {
	let [low, high] = [0, ring.length];
	while (low < high) {
		const middle = (low + high) >> 1;
		if (ring[middle]!.position < from) low = middle + 1;
		else high = middle;
	}
	return low;
}
