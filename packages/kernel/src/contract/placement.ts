/** The contract of the scheduler. One request and one view always give the same result, without I/O, timers or a clock. */
import type {
	CallAffinity,
	GroupStrategy,
	Labels,
	NodeSelection,
	ResourceRequest,
	Strategy,
	Taint,
	Toleration,
	TopologySpread,
} from "../option/placement.js";
import type { CallGroup, ClusterView, NodeView } from "./cluster-view.js";

/** What a call needs from a node, as the scheduler gets it: resources, selectors, tolerations and priority. */
export interface PlacementRequest extends NodeSelection {
	/** Id of the function. Only nodes that offer it are considered. If absent, any node is. */
	readonly function?: string;
	/** @internal Id of an actor class. Only nodes that offer methods of it are considered. */
	readonly methodsOf?: string;
	/** The resources that the call holds while it runs. Default: none. */
	readonly resources?: ResourceRequest;
	/** The taints that the call tolerates. Default: none. */
	readonly tolerations?: readonly Toleration[];
	/** How to rank the nodes that fit. Default: `"balanced"`. */
	readonly strategy?: Strategy;
	/**
	 * The service that handles the call. Only nodes that have it are considered, with or without worker threads. If
	 * absent, worker threads run the call.
	 */
	readonly service?: string;
	/** The name of the only node that may be chosen. If absent, any node may. */
	readonly node?: string;
	/** Nodes that must not be chosen, such as the one that was just lost. */
	readonly exclude?: readonly string[];
	/** Labels of the call itself. The selectors of other calls see them. */
	readonly labels?: Labels;
	/** How evenly calls are spread over the values of node labels. At most 16 constraints. */
	readonly topologySpread?: readonly TopologySpread[];
	/** Selects calls that this call should run near. */
	readonly callAffinity?: CallAffinity;
	/** Selects calls that this call should stay away from. The required terms also keep such calls away from this one. */
	readonly callAntiAffinity?: CallAffinity;
	/** How many bytes of the call's data each node already has, by the node's name. The strategy `"locality"` uses it. */
	readonly data?: Readonly<Record<string, number>>;
	/**
	 * How many bytes of the values that the call reads each node already has, by the node's name. With every strategy
	 * such nodes are preferred while they have a free thread.
	 */
	readonly copies?: Readonly<Record<string, number>>;
	/** A whole number. In a batch, requests with a higher number are placed first. Default 0. */
	readonly priority?: number;
	/** Whether a call of higher priority may stop this one while it runs. Default false. */
	readonly preemptible?: boolean;
	/** The tenant whose share of the cluster the call counts against. Default `""`. */
	readonly tenant?: string;
}

/** One reason why one node was not chosen. */
export interface Rejection {
	/** Name of the filter: `"resources"`, `"taints"`, `"nodeSelector"`, `"affinity"`, `"function"`, `"draining"`, … */
	readonly rule: string;
	/** The reason in words, with numbers: `"gpu: need 2, have 1"`. */
	readonly message: string;
	/** False if the node could never take the call unless its description changes. */
	readonly mayChange: boolean;
	/** With the rule `"taints"`, the taint that is not tolerated. */
	readonly taint?: Taint;
}

export interface Explanation {
	/** One line that says where the call was placed and why, or `0/12 nodes fit: 7 lack gpu (need 2, have 1), …`. */
	readonly summary: string;
	/** If no node fits, the smallest change that would let one fit: `tolerate dedicated=ml:NoSchedule: 3 nodes would fit`. */
	readonly remedy?: string;
	/** The score of each node that fits, by its name. */
	readonly scores: Readonly<Record<string, number>>;
	/** Why each of the other nodes was rejected, by its name. */
	readonly rejections: Readonly<Record<string, readonly Rejection[]>>;
}

/** The scheduler's decision for one request: a node, or the reasons why none fits. */
export type Placement =
	| {
			/** A node was chosen. */
			readonly ok: true;
			/** The name of the chosen node. */
			readonly node: string;
			/** Indexes of devices on the node, in rising order; empty for a call without GPUs. */
			readonly gpus: readonly number[];
			/** The score of the chosen node. Higher is better. */
			readonly score: number;
			/** Explains why this node was chosen. */
			explain(): Explanation;
	  }
	| {
			/** No node fits. */
			readonly ok: false;
			/** `SKEIN_UNSCHEDULABLE` if no node could ever take the call, `SKEIN_NODE_OVERLOADED` if none can take it now. */
			readonly code: "SKEIN_UNSCHEDULABLE" | "SKEIN_NODE_OVERLOADED";
			/** Why each node was rejected, by its name. */
			readonly reasons: Readonly<Record<string, readonly Rejection[]>>;
			/** Explains why no node fits, and what would help. */
			explain(): Explanation;
	  };

/** Calls to stop on one node so that another call fits there. */
export interface PreemptionPlan {
	/** The name of the node. */
	readonly node: string;
	/** The fewest, lowest-priority calls whose preemption frees enough capacity. */
	readonly victims: readonly {
		/** A group of alike calls on the node. */
		readonly group: CallGroup;
		/** How many calls of the group to preempt. */
		readonly count: number;
	}[];
}

export interface Scheduler {
	place(request: PlacementRequest, view: ClusterView): Placement;
	/**
	 * Places several requests at once. Later requests see what the earlier ones take. Requests of higher priority are
	 * placed first, but the results are in the order of the requests.
	 */
	placeAll(requests: readonly PlacementRequest[], view: ClusterView): Placement[];
	/** Either all requests get a node or none does. Default strategy `"PACK"`. */
	placeGroup(requests: readonly PlacementRequest[], view: ClusterView, strategy?: GroupStrategy): Placement[];
	/**
	 * Finds the calls of lower priority to stop so that this call fits. Returns undefined if stopping them would
	 * not help.
	 */
	preempt(request: PlacementRequest, view: ClusterView): PreemptionPlan | undefined;
	/** Whether this node alone could take the call now. A cheap test for a waiting call when an update from one node arrives. */
	mayFit(request: PlacementRequest, node: NodeView): boolean;
}
