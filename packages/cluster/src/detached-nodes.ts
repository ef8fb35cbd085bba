/** Counts the lost nodes that may still be running on the other side of a partition in which both sides continue. */
import { isClusterNode, type NodeView } from "@skein/kernel";
import { nameOf, type SeenNode } from "./known-nodes.js";
import type { ClusterEvent } from "./membership-contract.js";

export class DetachedNodes {
	readonly #nodes: () => readonly NodeView[];
	/** Their names, by instance. */
	readonly #names = new Map<string | undefined, string>();

	/** @param nodes this node, and then those that it sees */
	constructor(nodes: () => readonly NodeView[]) {
		this.#nodes = nodes;
	}

	/** Returns their number. Call it after `SplitWatch` has had the event, and with `left` if a lost node is known to have ended. */
	onEvent(kind: ClusterEvent["kind"], node: SeenNode): number {
		const names = this.#names;
		if (!isClusterNode(node)) return names.size;
		if (kind === "left" || (kind !== "lost" && node.silent !== true)) names.delete(node.instance);
		else if (this.#mayContinue(node)) names.set(node.instance, nameOf(node));
		if (kind === "joined") for (const [instance, name] of names) if (name === nameOf(node)) names.delete(instance);
		return names.size;
	}

	#mayContinue(lost: SeenNode): boolean {
		const nodes = this.#nodes();
		const isSuccessor = (node: NodeView): boolean =>
			node.instance !== lost.instance && node.address === lost.address && nameOf(node) === nameOf(lost);
		// With any other standing, a strategy stops one of the sides.
		return (nodes[0]?.standing ?? "whole") === "whole" && !nodes.some(isSuccessor);
	}
}
