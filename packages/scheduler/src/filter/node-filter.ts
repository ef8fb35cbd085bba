/**
 * A filter is a rule about which nodes may take a call.
 *
 * A filter judges each node by itself, so adding a node never changes the results for other nodes. It must always give
 * the same result for the same node, because results may be cached.
 */
import type { NodeView, PlacementRequest, Strategy, Taint } from "@skein/kernel";
import type { GpuNeed } from "../gpus.js";
import type { Need } from "../resources.js";
import type { TolerationOptions } from "../taints/tolerations.js";

/** One reason against one node. */
export interface Refusal {
	/** The reason in words, with numbers: `"gpu: need 2, have 1"`. */
	readonly message: string;
	/** It is false if the node could never take the call unless its description changes. */
	readonly mayChange: boolean;
	/**
	 * What nodes with the same reason have in common. The summary writes it after their number: `"have taint
	 * dedicated=ml:NoSchedule"`.
	 */
	readonly phrase?: string;
	/** What would have to change so that the node fits, as an instruction: `"tolerate dedicated=ml:NoSchedule"`. */
	readonly remedy?: string;
	/** Used in place of `phrase` for amounts that differ from node to node. */
	readonly shortage?: Shortage;
	/** The taint that is not tolerated, if that is the reason. */
	readonly taint?: Taint;
}

export interface Shortage {
	/** `"cpu"`, `"gpu H200"`. */
	readonly resource: string;
	readonly need: number;
	readonly have: number;
}

export interface NodeCheck {
	/**
	 * It is true if the filter depends only on the name, labels, taints, threads and functions of a node. Its result is
	 * then cached while other members of the node change. Default false.
	 */
	readonly steady?: boolean;
	/** This is called for every node in every placement, so it must not allocate memory. */
	accepts(node: NodeView): boolean;
	/**
	 * Whether one of the reasons against a refused node can never change. This separates a final refusal from a
	 * temporary one without writing the reasons as text. If absent, `refuse` is called instead.
	 */
	hopeless?(node: NodeView): boolean;
	/** Called only for nodes that were not accepted, and only to explain why. Returns at least one reason. */
	refuse(node: NodeView): readonly Refusal[];
}

/** A scheduler plugin that rules out nodes for a request, like a filter plugin of Kubernetes. */
export interface NodeFilter {
	/** A unique name. It becomes the `rule` of the filter's rejections. */
	readonly name: string;
	/** Returns the check for one request, or undefined if this filter does not apply to it. */
	prepare(prepared: PreparedRequest): NodeCheck | undefined;
}

/** A request after it was checked and parsed. Filters and scores get it in this form. */
export interface PreparedRequest {
	/** The request as the caller gave it. */
	readonly request: PlacementRequest;
	/** All resources that the call needs, including GPUs. */
	readonly needs: readonly Need[];
	/** What the devices must be like. It is undefined for a call without GPUs. */
	readonly gpu: GpuNeed | undefined;
	/** `"balanced"` if the request names none. */
	readonly strategy: Strategy;
	readonly toleration: TolerationOptions;
}
