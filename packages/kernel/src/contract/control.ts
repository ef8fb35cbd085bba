/** The messages that nodes send each other besides calls. On the wire they are Protocol Buffers. */
import type { Labels, ResourceAmounts, Taint, TaintEffect } from "../option/placement.js";
import type { NodeDescription, NodeState } from "./cluster-view.js";

/** A function that a node can run. Its position in the list is its index in CALL frames to that node. */
export interface OfferedFunction {
	readonly id: string;
	/** Hash of parameter and result types as 16 hex digits; empty when none was computed. */
	readonly contract: string;
	/** Earlier contracts whose callers the function still serves. */
	readonly serves: readonly string[];
	/** Earlier ids under which the function may still be called. */
	readonly aliases: readonly string[];
}

export interface Hello {
	/** Version of the protocol; peers of different versions refuse each other. */
	readonly protocol: number;
	/** Names of features that the peer must also have. */
	readonly features: readonly string[];
	readonly node: NodeDescription;
	readonly state: NodeState;
	/** A new value for each start of a process. It distinguishes a restarted node from a reconnected one. */
	readonly instance: string;
	readonly functions: readonly OfferedFunction[];
	/** Bytes of the longest frame that the sender of this message accepts. */
	readonly maxFrame: number;
	/** Where others can dial the node; empty when it does not listen. */
	readonly address: string;
	/** The maximum number of calls that may be in flight to the node over the link. Undefined if the node does not say. */
	readonly window?: number;
	/** Whether the node reports which nodes it has links to. It does so right after its hello, before anything else. Default false. */
	readonly tellsMembers?: boolean;
	/**
	 * Whether the node knows other nodes without a link to them. Such a node dials another one when a call is for it, and
	 * says when it leaves. Default false.
	 */
	readonly dialsLate?: boolean;
	/** True if the node enforces the `runTimeout` of calls. Nodes before 0.4.0 ignore it. */
	readonly enforcesRunTimeout?: boolean;
}

/**
 * A node's status in the membership. `suspect`: a link to it was lost. `dead`: no node can reach it any more. `left`: it stopped on
 * purpose and does not come back.
 */
export type MemberStatus = "alive" | "suspect" | "dead" | "left";

/** A membership update: a node as other nodes report it. */
export interface MemberUpdate {
	readonly instance: string;
	/** The name that the node gives itself. */
	readonly name: string;
	/** The address at which others can dial the node, as the node says itself. */
	readonly address: string;
	/** Default "alive". */
	readonly status?: MemberStatus;
	/**
	 * Of two updates about a node, the one with the higher incarnation wins. Only the node itself raises it: when
	 * its description changes, or to refute a suspicion. Default 0.
	 */
	readonly incarnation?: number;
	/** The node's own description. If absent, every node has to dial it, as it is with nodes older than 0.2.0. */
	readonly node?: NodeDescription;
	/** Identifies the list of its functions: nodes with the same list have the same string here. */
	readonly functions?: string;
	/** The instance of the node that suspects it. */
	readonly from?: string;
}

/** What a node is asked to change about its own description. */
export interface NodeChange {
	readonly addTaints: readonly Taint[];
	/** Without an effect, taints of this key are removed whatever their effect. */
	readonly removeTaints: readonly { readonly key: string; readonly effect?: TaintEffect }[];
	readonly setLabels: Labels;
	readonly removeLabels: readonly string[];
}

/** What a node reports about itself. The receiver keeps it in its entry for that node. */
export type NodeUpdate =
	/** Functions registered since the handshake. Their indexes begin at `first`, or else continue the earlier ones. */
	| { readonly kind: "functions"; readonly functions: readonly OfferedFunction[]; readonly first?: number }
	| { readonly kind: "state"; readonly state: NodeState }
	/** The sender's heartbeat port. A separate thread responds there whether the sender is alive, when its links are silent. */
	| { readonly kind: "beat"; readonly port: number }
	/** The sender takes no new calls, and closes when its running calls have finished. */
	| { readonly kind: "goodbye"; readonly reason: string }
	/** The sender's labels or taints have changed. */
	| { readonly kind: "description"; readonly node: NodeDescription }
	/**
	 * Nodes that the sender knows, so that the receiver can dial them. With a digest of all nodes that the sender knows, it
	 * asks a receiver that knows others to report them.
	 */
	| { readonly kind: "members"; readonly members: readonly MemberUpdate[]; readonly digest?: number };

/** Requests that nodes older than 0.2.0 send each other. Newer nodes use calls instead. */
export type NodeRequest =
	/** Asks the receiver to change its description. The receiver responds with its next description. */
	| { readonly kind: "manage"; readonly change: NodeChange }
	/**
	 * Asks why a task runs where it runs, or why it waits. `relayed` is true if the sender asks on behalf of another
	 * node.
	 */
	| { readonly kind: "explain"; readonly request: number; readonly task: string; readonly relayed: boolean }
	/** JSON; empty when the sender knows no such task. */
	| { readonly kind: "explained"; readonly request: number; readonly text: string };

/** Messages about resources reserved for the members of a gang. */
export type ReservationMessage =
	/**
	 * Asks the receiver to reserve resources for a member of a gang, under a number that the member's CALL frame will
	 * name.
	 */
	| {
			readonly kind: "reserve";
			readonly id: number;
			readonly amounts: ResourceAmounts;
			readonly gpus: readonly number[];
	  }
	/** `reason` is empty if the resources were reserved. */
	| { readonly kind: "reserved"; readonly id: number; readonly reason: string }
	| { readonly kind: "release"; readonly id: number };

/** Each kind has exactly one handler. If a handler is missing, the code does not compile. */
export type ControlMessage = NodeUpdate | NodeRequest | ReservationMessage;
