/**
 * A score says how well each of the possible nodes suits a call. The scores below are also known to plans and indexes.
 */
import type { NodeView, Strategy } from "@skein/kernel";
import type { PreparedRequest } from "../filter/node-filter.js";
import { tolerates } from "../taints/tolerations.js";

/**
 * Rates one node from 0 to 100, or with `scale` by any number of 0 or more. It must always give the same number for the
 * same node.
 */
export type RateNode = (node: NodeView) => number;

/** A scheduler plugin that ranks the nodes that fit a request, like a score plugin of Kubernetes. */
export interface NodeScore {
	/** The name of the score, by which `weights` refers to it. */
	readonly name: string;
	/** The weight relative to other scores, for all strategies or for each. 0 turns the score off. Default: 1. */
	readonly weight?: number | Readonly<Record<Strategy, number>>;
	/**
	 * How ratings are turned into 0 to 100 among the nodes that fit. `"highest"` gives the largest rating 100 and the
	 * others their share of it. `"lowest"` subtracts that share from 100. If absent, ratings are from 0 to 100 already.
	 */
	readonly scale?: "highest" | "lowest";
	/** True if the rating depends only on the name, labels, taints, threads and functions of a node. Default: false. */
	readonly steady?: boolean;
	/** Returns the rating function for one request, or undefined if this score does not apply to it. */
	prepare(prepared: PreparedRequest): RateNode | undefined;
}

/** Says whether the node has a `PreferNoSchedule` taint. */
export const isAvoided = ({ taints }: NodeView): boolean => taints.some(({ effect }) => effect === "PreferNoSchedule");

/** Prefers nodes with fewer `PreferNoSchedule` taints that the call does not tolerate. */
export const softTaints: NodeScore = {
	name: "softTaints",
	weight: 3,
	scale: "lowest",
	steady: true,
	prepare({ request, toleration }) {
		const tolerations = request.tolerations ?? [];
		return ({ taints }) => {
			let count = 0;
			for (let index = 0; index < taints.length; index += 1) {
				const taint = taints[index]!;
				if (taint.effect === "PreferNoSchedule" && !tolerates(taint, tolerations, toleration)) count += 1;
			}
			return count;
		};
	},
};

/** The names of the scores that consider all nodes at once, with the weights that Kubernetes gives them. */
export const topologyScores = [
	/** Preferences of `topologySpread`. */
	{ name: "topologySpread", weight: 2 },
	/** Preferences of `callAffinity` and `callAntiAffinity`. */
	{ name: "callAffinity", weight: 2 },
] as const;
