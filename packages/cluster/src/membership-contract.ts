/** The options and the methods of a node's membership. */
import type {
	Clock,
	ClusterView,
	ControlMessage,
	Link,
	MemberUpdate,
	NodeUpdate,
	NodeView,
	OfferedFunction,
	Random,
} from "@skein/kernel";
import type { ClusterTable } from "./cluster-table.js";
import type { ContactsOptions } from "./contacts.js";
import type { GossipOptions } from "./gossip.js";
import type { Fits, Member } from "./member.js";
import type { NetworkOptions } from "./seed.js";

export interface MembershipOptions
	extends Pick<GossipOptions, "instance" | "address">,
		Pick<ContactsOptions, "onUnreachable" | "mayDial"> {
	/** This node's own entry in the view, which changes. */
	readonly self: NodeView;
	/** What this node announces to nodes that have no link to it. If absent, it wants a link to every node. */
	readonly describe?: () => Pick<MemberUpdate, "node"> & { readonly functions: readonly OfferedFunction[] };
	readonly fits: Fits;
	readonly seeds: readonly string[];
	/** The servers on which it searches for further nodes. Default: none. */
	readonly networks?: readonly string[];
	readonly discover?: NetworkOptions["discover"];
	readonly dial: (uri: string) => Promise<Link>;
	/**
	 * The number of calls that a link has carried. The result is undefined while a call is running. If the option is
	 * absent, links are never closed.
	 */
	readonly useOf?: (link: Link) => number | undefined;
	/** This is called for each new link, dialled or accepted. The receiver must take its frames. */
	readonly onLink: (link: Link, peer: Member) => void;
	/** This is called when a link has ended. `lastLink` is true if the peer has no other one. With an error, it broke. */
	readonly onLinkClosed: (link: Link, peer: Member, lastLink: boolean, error: Error | undefined) => void;
	/** This is called after changes. `node` is the node that changed. Without it, nodes may have come or gone. */
	readonly onChange: (node?: NodeView) => void;
	/** @param member absent if the event is about an address at which no node was met */
	readonly onEvent?: (event: ClusterEvent, member?: Member) => void;
	readonly clock: Clock;
	readonly random: Random;
}

export interface Membership {
	readonly view: ClusterView;
	find(name: string): Member | undefined;
	/** All other nodes in the view. */
	members(): readonly Member[];
	/**
	 * Returns a set that collects the members which change from now on. The reader empties it. When members come or go,
	 * `view` is another object.
	 */
	follow(): Set<Member>;
	/** The members to which there is a link. */
	peers(): readonly Member[];
	/** Takes a link that another node dialled. */
	accept(link: Link): void;
	/** Dials the seeds and searches the networks. Resolves when each of them, and each node that they named, was tried once. */
	join(): Promise<void>;
	/** Dials a member that has no link. Resolves when the member has a link, or counts as one that does not respond. */
	connect(member: Member): Promise<void>;
	/** The seeds that have no link now, and the networks if there is no link at all, each with the reason. */
	missing(): readonly { readonly uri: string; readonly error: unknown }[];
	/** @internal The addresses of no member: configured and discovered ones that have never responded, each with its last error, and those of nodes that others report as living. */
	unreached(): readonly { readonly uri: string; readonly error: unknown }[];
	/**
	 * Whether there is a node that a dialled peer has reported, or will report, and which was not tried yet. `onChange` is called
	 * when this is over.
	 */
	readonly isMeeting: boolean;
	/** What has become of each node and of each configured address. */
	table(): ClusterTable;
	broadcast(message: ControlMessage): void;
	receive(peer: Member, message: NodeUpdate): void;
	/** Records whether the peer is too busy to respond on its links. */
	busy(peer: Member, busy: boolean): void;
	/** Checks which members offer a function with fitting types, after its types have become known here. */
	refit(id: string): void;
	leave(): Promise<void>;
}

/** A change in the cluster's membership, as `Runtime.events()` yields it. */
export interface ClusterEvent {
	/**
	 * What happened to the node. It `joined`, `left` gracefully, or was `lost` without notice. `suspected`: it is busy or
	 * does not respond. `changed`: it responds again, or its labels or taints have changed. `met`: a seed address has led
	 * to it. `refused`: one side rejected the link. `replaced`: an unresponsive actor there was restarted. `moved`: an
	 * actor was rebalanced to it.
	 */
	readonly kind: "joined" | "met" | "left" | "suspected" | "lost" | "changed" | "refused" | "replaced" | "moved";
	/** The name of the node, or its seed address if the name is not known. */
	readonly node: string;
	/** Why a link was refused or an actor replaced, which actor has moved, or what has changed about this node itself and who has asked for it. */
	readonly reason?: string;
}
