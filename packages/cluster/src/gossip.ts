/**
 * Spreads membership by gossip. Each node reports to its peers which nodes it knows, and what has changed about
 * them. So one address is enough to find all nodes. The roster decides what is new, and which nodes are alive.
 *
 * G1  A node with a new link first receives the list of all other nodes. Later updates are collected and sent in rounds. If a node
 *     still misses one, anti-entropy repairs that (`Exchange`).
 * G4  A program that nobody can dial announces no node to others. It may call nodes of two clusters, and these must
 *     stay separate.
 * G5  Nodes older than 0.2.0 receive only live nodes, because they want a link to each node that they
 *     know.
 * G6  A node whose address may not be dialled from here becomes known only by a link. From then on, updates about it count,
 *     also after that link is lost: they carry the suspicions of other nodes, and its refutation.
 * G7  In a full mesh, a node whose link was lost counts as alive only because a peer has passed on its refutation. So it is suspected
 *     again when that peer is gone. Otherwise nobody would notice its end.
 */
import {
	BoundedMap,
	type Clock,
	type Link,
	MAX_MEMBERS,
	type MemberUpdate,
	type Random,
	type Timer,
} from "@skein/kernel";
import { Exchange } from "./exchange.js";
import { isFullMesh } from "./links-wanted.js";
import { isSilence, LostLinks } from "./lost-links.js";
import type { Member } from "./member.js";
import { Roster } from "./roster.js";
import { sendMembers } from "./send-members.js";

/** The milliseconds for which updates are collected before they are sent. */
const GOSSIP_INTERVAL_MS = 200;
const MAX_RELAYS = 1_000;

export interface GossipOptions {
	/** The instance of this node. */
	readonly instance?: string;
	/** The address at which others dial this node. The result is empty if it does not listen. */
	readonly address?: () => string;
	/** The description of this node that others get. If absent, they get only its name. */
	readonly describe?: () => Pick<MemberUpdate, "node" | "functions">;
	readonly self: { readonly name: string };
	/** The members that have a link. */
	readonly peers: () => readonly Member[];
	/** Finds the member with this instance, if it has a link. */
	readonly findPeer: (instance: string) => Member | undefined;
	/** This is called when something about a node has changed. */
	readonly onUpdate: (update: MemberUpdate) => void;
	/**
	 * This is called when others have reported a live node that has no link. `isAtOnce` is true if that node will not
	 * dial.
	 */
	readonly onDiscovered: (update: MemberUpdate, isAtOnce: boolean) => void;
	/** Whether the address, which the peer has sent, can lead to the same node from here. */
	readonly mayDial: (update: MemberUpdate, peer: Member) => boolean;
	/** This is called after each round of gossip. */
	readonly onRound: () => void;
	readonly clock: Clock;
	readonly random: Random;
}

export class Gossip {
	readonly roster: Roster;
	readonly #options: GossipOptions;
	readonly #exchange: Exchange;
	readonly #lostLinks = new LostLinks();
	/** The peers that this node has dialled, and that have not yet reported which nodes they know. */
	readonly #expected = new Map<Member, { readonly come: Promise<void>; readonly resolve: () => void }>();
	/** The updates for the next round, by instance. */
	#fresh = new Map<string, { readonly update: MemberUpdate; readonly by: Member | undefined }>();
	/** For each node that was suspected, the peer that has passed on the last update about it. Both are instances. */
	readonly #relays = new BoundedMap<string, string>(MAX_RELAYS);
	/** The member whose message is being read. */
	#speaker: Member | undefined;
	#hasOwnUpdate = true;
	#round: Timer | undefined;
	#burial: Timer | undefined;
	#isClosed = false;

	constructor(options: GossipOptions) {
		this.#options = options;
		this.roster = new Roster(options.instance ?? "", (update) => this.#noteUpdate(update));
		const living = (): readonly MemberUpdate[] => this.roster.living();
		const sendMembers = (link: Link, digest?: number): void => this.#sendUpdates(link, living(), true, digest);
		this.#exchange = new Exchange({ ...options, living, sendMembers });
	}

	/**
	 * This is called when this node has dialled the peer. This must happen before the link is read, because the peer's
	 * list of nodes may already have arrived. Returns whether there will be such a list.
	 */
	expect(link: Link, peer: Member): boolean {
		if (link.peer.tellsMembers !== true || this.#expected.has(peer)) return false;
		let resolve = (): void => undefined;
		const come = new Promise<void>((over) => (resolve = over));
		this.#expected.set(peer, { come, resolve });
		return true;
	}

	/** Informs a new peer about all other nodes. */
	sendInitialState(link: Link, peer: Member): void {
		const { peer: hello } = link;
		this.#vouchFor(peer);
		if (hello.tellsMembers !== true || this.isProgram) return;
		this.#introduce();
		const others = this.roster.living().filter(({ instance }) => instance !== hello.instance);
		this.#sendUpdates(link, others, true);
	}

	/** This is called when the last link of a peer has ended. With an error, the peer was lost. */
	left(peer: Member, error: Error | undefined): void {
		this.#onResponse(peer);
		if (error !== undefined) this.#lost(peer);
		else if (!peer.dialsLate && peer.address !== "") {
			const { instance, saidName: name, address } = peer;
			const { incarnation = 0 } = this.roster.find(instance) ?? {};
			this.#learn({ instance, name, address, incarnation, status: "left" });
		}
		if (!this.isProgram && !this.#isClosed && isFullMesh(this.roster))
			this.#suspectUnlinked((instance) => instance !== peer.instance && this.#relays.get(instance) === peer.instance);
		this.#watch();
	}

	/** @param digest see `Exchange` */
	receive(peer: Member, members: readonly MemberUpdate[], digest?: number): void {
		if (this.#isClosed) return;
		const { instance, address = () => "", mayDial, findPeer, onDiscovered } = this.#options;
		// Nobody dials a node that does not listen. A node older than 0.2.0 does not know that this one exists.
		const isAtOnce = this.#expected.has(peer) || address() === "";
		const responses: MemberUpdate[] = [];
		const living: string[] = [];
		for (const reported of members) {
			if (reported.instance !== instance && reported.address === address()) continue;
			const linked = findPeer(reported.instance);
			const isReachable = reported.instance === instance || linked !== undefined || mayDial(reported, peer);
			if (!isReachable && this.roster.last(reported.instance) === undefined) continue;
			const response = this.#learn(reported, peer);
			if (response !== undefined) responses.push(response);
			if (linked !== undefined) this.#vouchFor(linked);
			else if (isReachable) living.push(reported.instance);
		}
		// This comes last, because whether a link to a node is wanted depends on the number of nodes.
		for (const one of living) {
			const update = this.roster.find(one);
			if (update !== undefined) onDiscovered(update, isAtOnce);
		}
		const { link } = peer.connection;
		if (peer.dialsLate && link !== undefined && !this.isProgram) {
			if (responses.length > 0) this.#sendUpdates(link, responses);
			if (digest !== undefined) this.#exchange.receive(link, digest, members.length === 0);
		}
		// A full message is followed by a further one.
		if (members.length < MAX_MEMBERS) this.#onResponse(peer);
		this.#watch();
	}

	/**
	 * This is called when a node did not respond. Returns false if this node has learnt meanwhile that the other one has
	 * ended.
	 */
	onSilent({ instance }: MemberUpdate): boolean {
		if (this.roster.find(instance) === undefined) return false;
		if (!this.isProgram) this.suspect(instance);
		return true;
	}

	/** The node counts as dead unless it refutes this in time. */
	suspect(instance: string): void {
		if (this.#isClosed) return;
		this.roster.suspect(instance, this.#options.clock.now());
		this.#watch();
	}

	/** This is called when the description of this node has changed. */
	restate(): void {
		this.#hasOwnUpdate = true;
		this.#soon();
	}

	/** Resolves when all peers that this node has dialled have reported which nodes they know. */
	async met(): Promise<void> {
		await Promise.all([...this.#expected.values()].map(({ come }) => come));
	}

	/**
	 * Notifies the peers that this node leaves. Otherwise some of them would take the end of the link for something else.
	 */
	close(): void {
		this.#isClosed = true;
		this.#round?.cancel();
		this.#burial?.cancel();
		this.#exchange.close();
		for (const peer of this.#options.peers()) {
			this.announceIfLeft(peer.connection.link!);
			this.#onResponse(peer);
		}
	}

	/**
	 * After `close`, this notifies the peer that this node leaves. A link whose handshake ends late needs that, too.
	 * Returns the link.
	 */
	announceIfLeft(link: Link): Link {
		const { self } = this.roster;
		if (!this.#isClosed || link.peer.dialsLate !== true || self === undefined) return link;
		const { instance, name, address, incarnation = 0 } = self;
		link.control({ kind: "members", members: [{ instance, name, address, incarnation, status: "left" }] });
		return link;
	}

	/**
	 * A peer was lost. If most links were lost at once, this node may be cut off, and can no longer learn which
	 * of the other nodes are alive. So it suspects them all, and the live ones refute the suspicion.
	 */
	#lost(peer: Member): void {
		const { clock, peers } = this.#options;
		const now = clock.now();
		this.roster.suspect(peer.instance, now);
		if (this.#lostLinks.isMajorityLost(now, peers().length)) this.#suspectUnlinked(() => true);
	}

	#suspectUnlinked(isDoubtful: (instance: string) => boolean): void {
		const { clock, findPeer } = this.#options;
		for (const { instance } of this.roster.living()) {
			if (isDoubtful(instance) && findPeer(instance) === undefined) this.roster.suspect(instance, clock.now());
		}
	}

	#onResponse(peer: Member): void {
		this.#expected.get(peer)?.resolve();
		this.#expected.delete(peer);
	}

	#learn(reported: MemberUpdate, by?: Member): MemberUpdate | undefined {
		this.#speaker = by;
		const response = this.roster.learn(reported, this.#options.clock.now());
		this.#speaker = undefined;
		return response;
	}

	/** A node older than 0.2.0 does not announce itself. The nodes that have a link to it do this. */
	#vouchFor({ dialsLate, instance, saidName: name, address }: Member): void {
		if (dialsLate || address === "") return;
		const { status, incarnation = 0 } = this.roster.last(instance) ?? { status: "alive" };
		this.#learn({ instance, name, address, incarnation: status === "alive" ? incarnation : incarnation + 1 });
	}

	#noteUpdate(update: MemberUpdate): void {
		const isOwn = update.instance === this.#options.instance;
		// What this node says of itself is a response, also for the peer that has reported a suspicion.
		this.#fresh.set(update.instance, { update, by: isOwn ? undefined : this.#speaker });
		if (update.status === "suspect") this.#relays.set(update.instance, "");
		else if (this.#relays.get(update.instance) !== undefined)
			this.#relays.set(update.instance, this.#speaker?.instance ?? "");
		if (!isOwn) this.#options.onUpdate(update);
		this.#soon();
	}

	#soon(): void {
		// With only two nodes, nobody needs gossip. A new node learns of all others anyway.
		if (this.#isClosed || this.roster.size + this.#options.peers().length < 3) this.#fresh.clear();
		else {
			this.#round ??= this.#options.clock.schedule(GOSSIP_INTERVAL_MS, () => this.#spread());
			this.#exchange.start();
		}
	}

	/**
	 * Whether other nodes may still reach a node whose link ended with this error. The suspicion then goes through them
	 * to that node, and its response comes back the same way.
	 */
	mayReach(error: Error): boolean {
		const others = this.#options.peers().filter(({ dialsLate, address }) => dialsLate && address !== "");
		return isSilence(error) && !this.isProgram && others.length > 0;
	}

	/** Whether nobody can dial this node. */
	get isProgram(): boolean {
		return this.#options.address?.() === "";
	}

	#introduce(): void {
		const { address = () => "", self, describe } = this.#options;
		if (!this.#hasOwnUpdate || address() === "") return;
		this.#hasOwnUpdate = false;
		this.roster.announce({ name: self.name, address: address(), ...describe?.() });
	}

	#spread(): void {
		this.#introduce();
		this.#round = undefined;
		this.roster.advance(this.#options.clock.now());
		const fresh = [...this.#fresh.values()];
		this.#fresh = new Map();
		for (const { instance, connection } of this.isProgram ? [] : this.#options.peers()) {
			const { link } = connection;
			if (link?.peer.tellsMembers !== true) continue;
			const wanted = fresh.filter(
				({ update, by }) => by?.instance !== instance && (update.instance !== instance || update.status === "suspect"),
			);
			if (wanted.length > 0)
				this.#sendUpdates(
					link,
					wanted.map(({ update }) => update),
				);
		}
		this.#options.onRound();
	}

	/** A peer older than 0.2.0 receives only live nodes. It knows this node from its hello. */
	#sendUpdates(link: Link, updates: readonly MemberUpdate[], isInitial = false, digest?: number): void {
		if (link.peer.dialsLate === true) sendMembers(link, updates, isInitial, digest);
		else {
			const living = updates.filter(
				({ instance, status }) => instance !== this.#options.instance && status === "alive",
			);
			sendMembers(
				link,
				living.map(({ instance, name, address }) => ({ instance, name, address })),
				isInitial,
			);
		}
	}

	/** Sets a timer for the end of the next suspicion. */
	#watch(): void {
		this.#burial?.cancel();
		const { clock } = this.#options;
		const { nextAt } = this.roster;
		if (this.#isClosed || !Number.isFinite(nextAt)) return;
		this.#burial = clock.schedule(nextAt - clock.now(), () => {
			this.roster.advance(clock.now());
			this.#watch();
		});
	}
}
