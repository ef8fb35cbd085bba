/**
 * Keeps track of the members of the cluster: this node, and the nodes to which it has a link or that others know. It dials the seeds,
 * searches the networks, and learns of further nodes from those that it knows.
 *
 * M1  a node is in the view as long as there is a link to it. If there are more nodes than links, or if it only fell silent, it is also
 *     in the view as long as others say that it is alive.
 * M2  `onChange` is called after each change of the view. It gets the node if only one has changed.
 */
import type { ClusterView, ControlMessage, Link, NodeUpdate } from "@skein/kernel";
import { type ClusterTable, TableOfCluster } from "./cluster-table.js";
import { ConfiguredAddresses } from "./configured-addresses.js";
import { Contacts } from "./contacts.js";
import { Gossip } from "./gossip.js";
import { LinksWanted } from "./links-wanted.js";
import { Member } from "./member.js";
import { FunctionLists, GossipedMembers, MemberTable } from "./member-table.js";
import type { ClusterEvent, Membership, MembershipOptions } from "./membership-contract.js";
import { UnlinkedMembers } from "./unlinked-members.js";

export function createMembership(options: MembershipOptions): Membership {
	return new GossipMembership(options);
}

class GossipMembership implements Membership {
	readonly #options: MembershipOptions;
	readonly #table: MemberTable;
	readonly #lists = new FunctionLists();
	readonly #contacts: Contacts;
	readonly #gossip: Gossip;
	readonly #links: LinksWanted;
	readonly #gossiped: GossipedMembers;
	readonly #unlinked: UnlinkedMembers;
	readonly #known: TableOfCluster;
	readonly #addresses: ConfiguredAddresses;
	/** The members to which there is a link. */
	readonly #peers = new Set<Member>();
	/** It is undefined if it must be recomputed. */
	#view: ClusterView | undefined;
	#left = false;

	constructor(options: MembershipOptions) {
		this.#options = options;
		const { instance = "", self, clock, describe } = options;
		this.#table = new MemberTable(self.name);
		const onLink = (link: Link): void => this.#add(link, true);
		const dial = async (uri: string): Promise<Link> => this.#gossip.announceIfLeft(await options.dial(uri));
		const onRefused = (node: string, reason: string): void => options.onEvent?.({ kind: "refused", node, reason });
		this.#contacts = new Contacts({
			...options,
			dial,
			peers: () => this.peers(),
			onLink,
			onSilent: (one) => this.#gossip.onSilent(one),
			onRefused,
			onMet: () => options.onChange(),
		});
		this.#gossip = new Gossip({
			...options,
			instance,
			peers: () => this.peers(),
			findPeer: (one) => this.#table.findLinked(one),
			describe: () => {
				const { node, functions = [] } = describe?.() ?? {};
				return node === undefined ? {} : { node, functions: this.#lists.add(functions) };
			},
			mayDial: (update, peer) => this.#contacts.mayDial(update, peer),
			onUpdate: (update) => {
				this.#links.forgetNeighbours();
				if (update.status === "left") this.#contacts.drop(update);
				this.#gossiped.receive(update);
			},
			onDiscovered: (update, isAtOnce) => {
				// In a large cluster, every round looks for the nodes to which a link is wanted.
				if (this.#links.areMany && !isAtOnce) return;
				if (this.#links.wants(update) && !this.#contacts.isLinked(update)) this.#contacts.meet(update, isAtOnce);
			},
			onRound: () => {
				this.#links.adjust();
				if (this.#links.areMany) this.#gossiped.addAll();
				this.#flush();
			},
		});
		this.#unlinked = new UnlinkedMembers(this.#contacts, this.#gossip, () => this.#flush());
		this.#links = new LinksWanted({
			instance,
			roster: this.#gossip.roster,
			contacts: this.#contacts,
			peers: () => this.peers(),
			useOf: (link) => options.useOf?.(link),
			onUnused: (link, peer) => this.#retire(link, peer),
			clock,
		});
		this.#gossiped = new GossipedMembers({
			...options,
			instance,
			table: this.#table,
			lists: this.#lists,
			links: this.#links,
			roster: this.#gossip.roster,
			onUpdate: (kind, member) => {
				this.#emitEvent(kind, member);
				this.#view = undefined;
			},
			onGone: (member, kind) => this.#forget(member, kind),
		});
		this.#known = new TableOfCluster({
			instance,
			members: this.#table,
			roster: this.#gossip.roster,
			contacts: this.#contacts,
			addresses: () => this.#addresses.known(),
			clock,
		});
		this.#addresses = new ConfiguredAddresses({
			...options,
			dial,
			onLink: (link) => {
				onLink(link);
				const member = this.#table.findInstance(link.peer.instance);
				if (member !== undefined) this.#emitEvent("met", member);
			},
			onAttempt: () => options.onChange(),
			onRefused,
			mayRest: () => this.#links.areMany && this.#peers.size > 0,
			isLinked: (address) => this.members().some((member) => member.address === address),
		});
	}

	get view(): ClusterView {
		this.#view ??= { nodes: [this.#options.self, ...this.#table.all()] };
		return this.#view;
	}

	find(name: string): Member | undefined {
		return this.#table.find(name);
	}

	members(): readonly Member[] {
		return this.#table.all();
	}

	follow(): Set<Member> {
		return this.#table.follow();
	}

	peers(): readonly Member[] {
		return [...this.#peers];
	}

	accept(link: Link): void {
		this.#add(link, false);
	}

	async join(): Promise<void> {
		await this.#addresses.open();
		await this.#gossip.met();
		await this.#contacts.tried();
	}

	async connect(member: Member): Promise<void> {
		await this.#unlinked.connect(member);
		if (member.connection.link === undefined) this.busy(member, true);
	}

	missing(): readonly { uri: string; error: unknown }[] {
		return this.#addresses.missing(this.#peers.size === 0);
	}

	readonly unreached: Membership["unreached"] = () =>
		this.#left ? [] : [...this.#addresses.unreached(), ...this.#gossiped.unreached()];

	get isMeeting(): boolean {
		return this.#contacts.isMeeting;
	}

	table(): ClusterTable {
		return this.#known.read();
	}

	broadcast(message: ControlMessage): void {
		for (const { connection } of this.peers()) connection.tell(message);
		if (message.kind === "functions" || message.kind === "description") this.#gossip.restate();
	}

	receive(peer: Member, message: NodeUpdate): void {
		if (message.kind === "members") {
			this.#gossip.receive(peer, message.members, message.digest);
			this.#gossiped.addOmitted();
			this.#flush();
			return;
		}
		peer.receive(message);
		if (message.kind === "description") this.#emitEvent("changed", peer);
		this.#options.onChange(peer);
	}

	refit(id: string): void {
		for (const member of this.#table.all()) member.refit(id);
		this.#changed();
	}

	busy(peer: Member, busy: boolean): void {
		if (peer.busy !== busy) this.#emitEvent(busy ? "suspected" : "changed", peer);
		peer.busy = busy;
		this.#options.onChange(peer);
	}

	async leave(): Promise<void> {
		this.#left = true;
		for (const one of [this.#addresses, this.#gossip, this.#contacts, this.#links]) one.close();
		await Promise.all(this.peers().map(({ connection }) => connection.close()));
	}

	#add(link: Link, isDialled: boolean): void {
		if (this.#left) {
			void this.#gossip.announceIfLeft(link).close();
			return;
		}
		const { peer: hello } = link;
		const known = this.#table.findInstance(hello.instance);
		const peer = known ?? new Member({ ...hello, name: hello.node.name }, this.#options.fits, this.#table.followers);
		const wasSilent = peer.busy;
		if (peer.connection.link === undefined) peer.meet(hello);
		if (known === undefined) this.#table.add(peer);
		if (peer.dialsLate) this.#lists.add(hello.functions);
		peer.connection.add(link);
		this.#peers.add(peer);
		if (isDialled) {
			if (this.#gossip.expect(link, peer)) void this.#contacts.meetAll(this.#gossip.met());
			this.#links.dialled(link, peer);
		}
		this.#known.met(peer);
		this.#options.onLink(link, peer);
		// The link may have ended already. Its calls must arrive before that is reported, or the node would deny having read them.
		void link.closed.then(({ error }) => this.#remove(link, peer, error));
		this.#gossip.sendInitialState(link, peer);
		if (known === undefined) this.#emitEvent("joined", peer);
		else if (wasSilent && !peer.busy) this.#emitEvent("changed", peer);
		this.#changed();
	}

	#remove(link: Link, peer: Member, error: Error | undefined): void {
		peer.connection.remove(link);
		const isLast = peer.connection.link === undefined;
		if (isLast) {
			this.#peers.delete(peer);
			const isKnown = this.#gossip.roster.find(peer.instance)?.node !== undefined;
			if (isKnown && (error === undefined || this.#links.areMany || this.#gossip.mayReach(error))) peer.loseTouch();
			else this.#forget(peer, error === undefined ? "left" : "lost");
			this.#gossip.left(peer, error);
			// The node that closed the link did not need it, but this one may.
			if (!this.#left) this.#links.adjust();
			if (!this.#left && error === undefined && isKnown && !this.#links.areMany) void this.#unlinked.probe(peer);
		}
		this.#view = undefined;
		this.#options.onLinkClosed(link, peer, isLast, error);
		this.#options.onChange();
	}

	/** Closes a link that nobody uses. The node stays known. */
	#retire(link: Link, peer: Member): void {
		peer.connection.remove(link);
		if (peer.connection.link === undefined) {
			this.#peers.delete(peer);
			peer.loseTouch();
		}
		void link.close();
		this.#changed();
	}

	#forget(gone: Member, kind: "left" | "lost"): void {
		if (this.#table.findInstance(gone.instance) !== gone) return;
		this.#table.remove(gone);
		this.#known.gone(gone, kind);
		this.#emitEvent(kind, gone);
		this.#view = undefined;
	}

	#emitEvent(kind: ClusterEvent["kind"], member: Member): void {
		this.#options.onEvent?.({ kind, node: member.name }, member);
	}

	/** Reports the changes that came from other nodes' announcements. */
	#flush(): void {
		if (this.#view === undefined) this.#options.onChange();
	}

	#changed(): void {
		this.#view = undefined;
		this.#options.onChange();
	}
}
