/** What a call declares to the node that admits it, besides its function and arguments. A plain call declares nothing. */
import type { CallAffinityTerm, Labels, ResourceAmounts, Toleration } from "../option/placement.js";
import { findKeyProblem, findNameProblem, findTextProblem } from "./wire-text.js";

export interface CallClaim {
	/** The resources that the call holds while it runs. */
	readonly amounts?: ResourceAmounts;
	/** Indexes of the devices that were chosen for the call. If absent, the node chooses them. */
	readonly gpus?: readonly number[];
	/** Labels of the call itself. The selectors of other calls see them. */
	readonly labels?: Labels;
	readonly tenant?: string;
	/** Default 0. */
	readonly priority?: number;
	/** True if no other node fits the call, so that calls of lower priority may be preempted for it. */
	readonly preempts?: boolean;
	/**
	 * True if the caller could not retry the call, so that it is not moved even while it waits for a thread.
	 * Used only for calls on the caller's own node.
	 */
	readonly stays?: boolean;
	/** Whether a call of higher priority may stop this one while it runs. Default false. */
	readonly preemptible?: boolean;
	/** Selects calls that must not run near this one. */
	readonly avoids?: readonly CallAffinityTerm[];
	/** How many milliseconds the task has to end after it was asked to stop. Default: that of the node. */
	readonly stopGrace?: number;
	/** How many tasks of the function may be in flight in one thread. Default: any number. */
	readonly tasks?: number;
	/** The tolerations that say how long the call may stay on a node that is given a `NoExecute` taint. */
	readonly tolerations?: readonly Toleration[];
	/**
	 * The number under which resources were reserved for the call, which now takes them over. It is 0 for a member of
	 * a gang for which nothing was reserved.
	 */
	readonly reservation?: number;
}

/** A claim has at most this many labels, this many amounts, and this many terms of what a call avoids. */
export const MAX_CLAIMED = 100;

/**
 * Says what is too large in a call's claim, such as `tenant is longer than 1024 characters`, or returns undefined.
 * Nodes report claims to each other, and end a link over a message that exceeds these limits. So the caller refuses such
 * a claim before it sends the call, and the node checks it again, whoever sent it.
 */
export function findClaimProblem({
	tenant = "",
	labels = {},
	amounts = {},
	avoids = [],
}: CallClaim): string | undefined {
	const named = findTextProblem(tenant);
	if (named !== undefined) return `tenant ${named}`;
	const problem = recordProblem("labels", labels) ?? recordProblem("resources", amounts);
	if (problem !== undefined) return problem;
	for (const [key, value] of Object.entries(labels)) {
		const long = findTextProblem(value);
		if (long !== undefined) return `labels.${key} ${long}`;
	}
	if (avoids.length > MAX_CLAIMED) return `callAntiAffinity has ${avoids.length} terms, more than ${MAX_CLAIMED}`;
	const term = avoids.map(({ topologyKey }) => findNameProblem(topologyKey ?? "")).find((one) => one !== undefined);
	return term === undefined ? undefined : `callAntiAffinity: topologyKey ${term}`;
}

function recordProblem(where: string, record: Labels | ResourceAmounts): string | undefined {
	const keys = Object.keys(record);
	if (keys.length > MAX_CLAIMED) return `${where} has ${keys.length} entries, more than ${MAX_CLAIMED}`;
	const problem = keys.map(findKeyProblem).find((one) => one !== undefined);
	return problem === undefined ? undefined : `${where}: a key ${problem}`;
}
