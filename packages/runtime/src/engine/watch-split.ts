/**
 * Applies `cluster.split`: decides what a node does when the network is partitioned. Everything that must be unique depends on
 * whether the node is on the surviving side.
 */
import { type ClusterEvent, type LeaseClaim, SplitWatch } from "@skein/cluster";
import { type Clock, errorMessage, type NodeChange } from "@skein/kernel";
import type { ResolvedConfig } from "../config/resolved-config.js";
import type { SelfView } from "./node-part.js";
import type { SplitLeaseOptions } from "./request-lease.js";

export interface WatchSplitOptions {
	readonly self: SelfView;
	readonly clock: Clock;
	readonly onEvent: (event: ClusterEvent) => void;
	/** Changes the description of this node that others have. */
	readonly change: (change: NodeChange) => void;
}

/** Undefined if nothing is configured. Then each side continues. */
export function watchSplit(
	{
		split,
		limits,
		nats: login,
		clusterName = "skein",
	}: Pick<ResolvedConfig, "split" | "limits" | "nats" | "clusterName">,
	{ self, clock, onEvent, change }: WatchSplitOptions,
): SplitWatch | undefined {
	if (split === undefined) return undefined;
	const watch = new SplitWatch({
		rules: split,
		self,
		detectionMs: limits.idleTimeout,
		clock,
		takeLease:
			split.strategy === "lease-majority"
				? splitLease({ address: split.lease!, login, clusterName, detectionMs: limits.idleTimeout })
				: undefined,
		onChange(standing, labels) {
			if (standing === "cut-off" && self.standing !== standing) warnCutOff(self.name);
			self.standing = standing;
			const changed = Object.entries(labels).filter(([key, value]) => self.labels[key] !== value);
			if (changed.length > 0) {
				const setLabels = Object.fromEntries(changed.filter(([, value]) => value !== undefined));
				const removeLabels = changed.flatMap(([key, value]) => (value === undefined ? [key] : []));
				change({ setLabels, removeLabels, addTaints: [], removeTaints: [] });
			}
			onEvent({ kind: "changed", node: self.name });
		},
	});
	self.standing = watch.standing;
	return watch;
}

function warnCutOff(name: string): void {
	const message =
		`node ${name} is cut off from the surviving side of a network partition (cluster.split). It stops everything that must be unique in a ` +
		"cluster, and starts nothing of that kind. It rejoins automatically when it can reach the other nodes";
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_CLUSTER_SPLIT" });
}

/**
 * Creates the function that requests the lease of `lease-majority`. The client for NATS is loaded only for such a
 * request, and once when a node starts, to find out whether the server responds.
 * If the server does not respond, this side does not have the lease. So it ends everything that must be unique.
 */
export function splitLease(options: SplitLeaseOptions): (claim: LeaseClaim) => Promise<boolean> {
	const request = async (claim?: LeaseClaim): Promise<boolean> => {
		try {
			const { requestLease } = await import("./request-lease.js");
			return await requestLease(options, claim);
		} catch (error) {
			const why = errorMessage(error);
			const message = `could not acquire the split-brain lease from the server in cluster.split.lease: ${why}`;
			process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_CLUSTER_SPLIT" });
			return false;
		}
	};
	void request();
	return request;
}
