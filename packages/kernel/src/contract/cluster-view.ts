/** What a node reports about itself, and what a caller knows of all nodes. The scheduler decides from this. */
import type { CallAffinityTerm, Labels, ResourceAmounts, Taint } from "../option/placement.js";

export interface GpuDevice {
	/** Unique on its node. `CUDA_VISIBLE_DEVICES` uses the same number. */
	readonly index: number;
	readonly model?: string;
	/** Bytes. */
	readonly memory?: number;
	/** Devices of one island exchange data faster than others do. If absent, all devices of the node are one island. */
	readonly island?: string;
}

/** What does not change during the lifetime of a node. */
export interface NodeDescription {
	/**
	 * The name of the node, unique within a view. If several nodes use one name, later ones get a suffix, as in
	 * `worker#2`.
	 */
	readonly name: string;
	/** The labels that node selectors and affinity match. */
	readonly labels: Labels;
	/** The taints that repel calls without a matching toleration. */
	readonly taints: readonly Taint[];
	/** `cpu` in cores, `memory` in bytes, `gpu` in devices, custom names in whole or fractional units. */
	readonly capacity: ResourceAmounts;
	/** As many devices as `capacity.gpu` says. If absent, the devices are 0, 1, … and nothing else is known of them. */
	readonly gpus?: readonly GpuDevice[] | undefined;
	/** Worker threads. 0 means that the node only makes calls and is never given any. */
	readonly threads: number;
}

/** What changes with each call. The node itself sends it. */
export interface NodeState {
	/** Capacity that no admitted call holds. */
	readonly free: ResourceAmounts;
	/** Calls admitted and not finished. */
	readonly running: number;
	/**
	 * How many of them have started and await something, so that they may not be using a thread. Absent for nodes before
	 * 0.4.0.
	 */
	readonly suspended?: number | undefined;
	/** Whether the node is draining, and so accepts no new calls. */
	readonly draining: boolean;
	/**
	 * The share of each device that no call holds, in the order of `gpus`: 1 if the device is free, 0 if it is allocated. If absent, it
	 * is derived from `free.gpu` as if the first devices were allocated first.
	 */
	readonly gpuFree?: readonly number[] | undefined;
	/**
	 * The admitted calls, grouped by what placement considers. Absent if the node did not report them, which counts as
	 * none.
	 */
	readonly calls?: readonly CallGroup[] | undefined;
}

/** Calls on a node that are the same in everything that placement considers. */
export interface CallGroup {
	readonly count: number;
	readonly function?: string;
	/** The calls' own labels. */
	readonly labels?: Labels;
	readonly tenant?: string;
	/** Default 0. */
	readonly priority?: number;
	/** Whether a call of higher priority may preempt them. Default false. */
	readonly preemptible?: boolean;
	/** The resources that each of the calls holds. */
	readonly amounts?: ResourceAmounts;
	/** Indexes of the devices that each of the calls holds. A call that holds devices is a group of its own. */
	readonly gpus?: readonly number[];
	/** Selects calls that must not run near these: their own required anti-affinity. */
	readonly avoids?: readonly CallAffinityTerm[];
}

/** A node as the scheduler sees it: its description and its current load. */
export interface NodeView extends NodeDescription, NodeState {
	/** Identifies one start of the node. It is the same in all views, while names may differ. */
	readonly instance?: string;
	/** The address at which others dial the node. It is empty for a program that does not listen. */
	readonly address?: string;
	/** True if the node does not respond because its event loop is blocked or its process is stopped. Default: false. */
	readonly busy?: boolean;
	/**
	 * True if other nodes suspect it and there is no link to it. It soon refutes that or is declared lost. Default:
	 * false.
	 */
	readonly silent?: boolean;
	/** Names of the node's services, if they are known. If the node lists its functions, that list decides instead. */
	readonly services?: readonly string[];
	/** Ids of the functions that the node can run. If absent, it takes any function. */
	readonly functions?: ReadonlySet<string> | undefined;
	/** @internal Ids of the actor classes of which the node offers methods, whatever their types. If absent, it may offer any. */
	readonly actorClasses?: ReadonlySet<string> | undefined;
	/** The node's side in a network partition. Known only for the local node, and only if `cluster.split` is set. */
	readonly standing?: Standing | undefined;
	/** @internal How many lost nodes may continue on the other side of a partition. Known only for the local node. */
	readonly detached?: number;
	/** @internal Whether a node may be running at a configured, discovered or reported address that belongs to no member. Known only for the local node. */
	readonly hasUnreachedSeeds?: boolean;
}

/**
 * `whole`: it takes part. `unsure`: nodes were lost, and it is not decided yet which side continues. `cut-off`: the other side continues.
 */
export type Standing = "whole" | "unsure" | "cut-off";

/** An immutable snapshot of the nodes of a cluster, on which the scheduler decides. */
export interface ClusterView {
	/** The nodes, each with a unique name. */
	readonly nodes: readonly NodeView[];
}

/** The program of `skein run --nodes` has this taint, with which it keeps tasks away. */
const PROGRAM = "skein/program";

/** A node has this label while it is on the losing side of a network partition. */
export const CUT_OFF = "skein/cut-off";

/** While nodes are cut off, each node that does not take part says in this label whether the nodes that it reaches may continue. */
export const SIDE = "skein/side";

/** With `keep-oldest` nodes record in this label when they started, in milliseconds since 1970. */
export const SINCE = "skein/since";

/** The cluster consists of the nodes that others can dial. Programs only use them. */
export const isClusterNode = ({ address = "", taints }: Pick<NodeView, "address" | "taints">): boolean =>
	address !== "" && !taints.some(({ key }) => key === PROGRAM);

/** The taint of a node that takes no new calls, as `skein cordon` and `skein drain` set it. */
export const UNSCHEDULABLE = "skein/unschedulable";

export const isCordoned = ({ taints }: Pick<NodeView, "taints">): boolean =>
	taints.some(({ key }) => key === UNSCHEDULABLE);

export const countThreads = ({ nodes }: ClusterView): number => nodes.reduce((sum, { threads }) => sum + threads, 0);
