/** Kubernetes' terms for placement, as data. The scheduler gives them their meaning. */

/** Key-value labels of a node or a call, as in Kubernetes: `{ zone: "eu-1" }`. */
export type Labels = Readonly<Record<string, string>>;

/**
 * Which of the suitable nodes is preferred: the emptier one, the fuller one, the evenly used one, or the one that has
 * the call's data.
 */
export type Strategy = "spread" | "pack" | "balanced" | "locality";

/**
 * How the members of a gang are spread over nodes, in the terms of Ray's placement groups: on few nodes, on many nodes,
 * all on one node, or each on a node of its own. The first two are preferences, the strict ones are rules.
 */
export type GroupStrategy = "PACK" | "SPREAD" | "STRICT_PACK" | "STRICT_SPREAD";

export type TaintEffect = "NoSchedule" | "PreferNoSchedule" | "NoExecute";

/** A mark on a node that repels calls without a matching toleration, as in Kubernetes. */
export interface Taint {
	/** The key that tolerations match, such as `"dedicated"`. */
	readonly key: string;
	/** The value that tolerations match. Default: empty. */
	readonly value?: string;
	/** `NoSchedule` refuses new calls, `PreferNoSchedule` avoids them, and `NoExecute` also evicts running ones. */
	readonly effect: TaintEffect;
}

/** Lets a call run on nodes with a matching taint, as in Kubernetes. */
export interface Toleration {
	/** The key of the taint. If absent, every key matches. */
	readonly key?: string;
	/** How `value` is compared with the taint's. `Lt` and `Gt` compare numbers. Default: `"Equal"`. */
	readonly operator?: "Equal" | "Exists" | "Lt" | "Gt";
	/** The value to compare with. Omit it for `Exists`. */
	readonly value?: string;
	/** If absent, every effect is tolerated. */
	readonly effect?: TaintEffect;
	/** How many seconds a running call may stay after a `NoExecute` taint is added. Default: no limit. */
	readonly tolerationSeconds?: number;
}

export interface NodeRequirement {
	readonly key: string;
	readonly operator: "In" | "NotIn" | "Exists" | "DoesNotExist" | "Gt" | "Lt";
	readonly values?: readonly string[];
}

/** All expressions and fields must match. `fields` knows only `metadata.name`. */
export interface NodeSelectorTerm {
	readonly expressions?: readonly NodeRequirement[];
	readonly fields?: readonly NodeRequirement[];
}

export interface PreferredTerm extends NodeSelectorTerm {
	/** 1 to 100. */
	readonly weight: number;
}

/** Selects nodes by their labels, like Kubernetes' node selector and node affinity. */
export interface NodeSelection {
	/** Labels that the node must have, with exactly these values. */
	readonly nodeSelector?: Labels;
	/** Required node affinity. */
	readonly required?: {
		/** The node must match at least one of these terms. */
		readonly terms: readonly NodeSelectorTerm[] | null;
	};
	/** Preferred node affinity. Each matching term adds its weight to the node's rating. */
	readonly preferred?: readonly PreferredTerm[];
}

export interface GpuRequest {
	/** Whole devices, or a fraction below 1 of one device. */
	readonly count: number;
	/** The model as nodes describe it: `"H200"`. */
	readonly model?: string;
	/**
	 * The least memory that the call gets on each device: bytes, or a string such as `"40Gi"`. A fraction of a device has
	 * that fraction of its memory.
	 */
	readonly memory?: number | string;
}

/**
 * Says which calls are meant. Both fields must match. Without a selector, the calls of the request's own function are
 * meant.
 */
export interface CallSelector {
	/** Id of a function. */
	readonly function?: string;
	/** Matches the calls' own labels: a selector string such as `"app=web,tier in (a,b)"`, or a list of requirements. */
	readonly labels?: string | readonly NodeRequirement[];
}

/**
 * How evenly the selected calls must be spread over the values of a node label, like Kubernetes'
 * `topologySpreadConstraints`.
 */
export interface TopologySpread {
	/** How many more selected calls a value may have than the value with the fewest. 1 or more. */
	readonly maxSkew: number;
	/** A label of nodes, such as `"zone"`. If a node has no label `"kubernetes.io/hostname"`, its name is used for it. */
	readonly topologyKey: string;
	/** `DoNotSchedule` is a rule. `ScheduleAnyway` is a preference that scores nodes. */
	readonly whenUnsatisfiable: "DoNotSchedule" | "ScheduleAnyway";
	readonly selector?: CallSelector;
	/** If the label has fewer values than this, the lowest count is taken as 0. Only with `DoNotSchedule`. Default 1. */
	readonly minDomains?: number;
}

/** Selects calls on nodes that have the same value of a label. */
export interface CallAffinityTerm {
	/** As in `TopologySpread`. */
	readonly topologyKey: string;
	readonly selector?: CallSelector;
}

export interface PreferredCallAffinityTerm extends CallAffinityTerm {
	/** 1 to 100, counted for each such call. */
	readonly weight: number;
}

/** Terms for running near other calls, or away from them. All required terms must match. */
export interface CallAffinity {
	readonly required?: readonly CallAffinityTerm[];
	readonly preferred?: readonly PreferredCallAffinityTerm[];
}

/** Parsed amounts: `cpu` in cores, `memory` in bytes, `gpu` in devices, custom names in units. */
export type ResourceAmounts = Readonly<Record<string, number>>;

/** The resources that a call holds while it runs. Other keys name custom resources of nodes. */
export interface ResourceRequest {
	/** Cores; fractions allowed. */
	readonly cpu?: number;
	/** Bytes, or a string such as `"512Mi"`. */
	readonly memory?: number | string;
	/** A number of devices, a fraction of one, or a request with a model and memory. */
	readonly gpu?: number | GpuRequest;
	readonly [custom: string]: number | string | GpuRequest | undefined;
}

/** Writes a requirement as a selector string: `zone in (eu-1,eu-2)`, `!gpu`, `cores>8`. */
export function formatRequirement({ key, operator, values }: NodeRequirement): string {
	const list = (values ?? []).join(",");
	switch (operator) {
		case "In":
			return `${key} in (${list})`;
		case "NotIn":
			return `${key} notin (${list})`;
		case "Exists":
			return key;
		case "DoesNotExist":
			return `!${key}`;
		case "Gt":
			return `${key}>${list}`;
		case "Lt":
			return `${key}<${list}`;
	}
}
