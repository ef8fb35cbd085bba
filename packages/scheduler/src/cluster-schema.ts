/**
 * Declares what a cluster has. A label, model or taint that no node could have is then an error in the line where it is
 * written.
 */
import {
	type GpuRequest,
	type Labels,
	type NodeRequirement,
	type NodeSelectorTerm,
	nearestName,
	type PlacementRequest,
	type PreferredTerm,
	type TaintEffect,
	type Toleration,
	type TopologySpread,
} from "@skein/kernel";
import { isLabelKey, isLabelValue, NOT_A_LABEL_KEY, NOT_A_LABEL_VALUE } from "./label/requirement.js";
import { invalidInput, type Problem } from "./problem.js";
import { HOSTNAME } from "./topology/topology.js";

/** A typed description of a cluster. `defineCluster` returns it. */
export interface Cluster<S extends ClusterSchema> {
	/** The schema that was given to `defineCluster`. */
	readonly schema: S;
	/**
	 * Returns the request. It is checked by its type and again at run time, for values from outside. @throws
	 * SKEIN_SCHEDULER_INVALID
	 */
	request(request: RequestOf<S>): PlacementRequest;
}

/**
 * Declares the labels, GPU models, taints and resources of a cluster, so that a placement request for anything else is
 * a compile error.
 *
 * @throws SKEIN_SCHEDULER_INVALID for keys and values that no label can have
 * @example
 * const cluster = defineCluster({ labels: { zone: ["eu-1", "eu-2"] }, gpus: ["H200", "L4"] });
 * cluster.request({ nodeSelector: { zone: "eu-2" }, resources: { gpu: { count: 1, model: "L4" } } });
 * // cluster.request({ nodeSelector: { zone: "eu-3" } }) does not compile
 */
export function defineCluster<const S extends ClusterSchema>(schema: S): Cluster<S> {
	const [problem, ...others] = schemaProblems(schema);
	if (problem !== undefined) throw invalidInput(problem, ...others);
	return Object.freeze({
		schema,
		request(request: RequestOf<S>): PlacementRequest {
			const asked = request as PlacementRequest;
			const [wrong, ...more] = unknownParts(schema, asked);
			if (wrong !== undefined) throw invalidInput(wrong, ...more);
			return asked;
		},
	});
}

function schemaProblems({ labels = {}, taints = [] }: ClusterSchema): Problem[] {
	const ofLabels = Object.entries(labels).flatMap(([key, values]) => [
		...(isLabelKey(key) ? [] : [{ field: `labels.${key}`, value: key, why: NOT_A_LABEL_KEY }]),
		...values
			.filter((value) => !isLabelValue(value))
			.map((value) => ({ field: `labels.${key}`, value, why: NOT_A_LABEL_VALUE })),
	]);
	const ofTaints = taints.filter((key) => !isLabelKey(key));
	return [...ofLabels, ...ofTaints.map((value) => ({ field: "taints", value, why: NOT_A_LABEL_KEY }))];
}

/** The resources that every cluster may have. */
const BASIC: ReadonlySet<string> = new Set(["cpu", "memory", "gpu"]);

/** Finds everything that a request names but the schema does not have. */
function unknownParts(schema: ClusterSchema, request: PlacementRequest): Problem[] {
	const { labels, gpus, taints, resources } = schema;
	const problems: Problem[] = [];
	const check = (field: string, value: string | undefined, known: readonly string[] | undefined): void => {
		if (value === undefined || known === undefined || known.includes(value)) return;
		const nearest = nearestName(value, known);
		const hint =
			nearest === undefined ? `it has ${known.join(", ") || "none"}` : `did you mean ${JSON.stringify(nearest)}?`;
		problems.push({ field, value, why: `is not in the cluster's schema; ${hint}` });
	};
	const keys = labels === undefined ? undefined : Object.keys(labels);
	const checkLabel = (field: string, key: string, values: readonly string[]): void => {
		check(field, key, keys);
		const known = labels?.[key];
		if (known !== undefined && known.length > 0) for (const value of values) check(field, value, known);
	};
	for (const [key, value] of Object.entries(request.nodeSelector ?? {}))
		checkLabel(`nodeSelector.${key}`, key, [value]);
	const terms = { required: request.required?.terms ?? [], preferred: request.preferred ?? [] };
	for (const [where, list] of Object.entries(terms)) {
		for (const { key, operator, values = [] } of list.flatMap(({ expressions = [] }) => expressions)) {
			checkLabel(`${where}.${key}`, key, operator === "In" || operator === "NotIn" ? values : []);
		}
	}
	for (const { topologyKey } of request.topologySpread ?? []) {
		if (topologyKey !== HOSTNAME) check("topologySpread.topologyKey", topologyKey, keys);
	}
	for (const { key } of request.tolerations ?? []) check("tolerations.key", key || undefined, taints);
	for (const name of Object.keys(request.resources ?? {})) {
		if (!BASIC.has(name)) check(`resources.${name}`, name, resources);
	}
	const gpu = request.resources?.gpu;
	if (typeof gpu === "object") check("resources.gpu.model", gpu.model, gpus);
	return problems;
}

/** Describes as types what a cluster has. A request for anything else does not compile. */
export interface ClusterSchema {
	/** Labels of nodes and the values that they may have; an empty list means any value. */
	readonly labels?: Readonly<Record<string, readonly string[]>>;
	/** GPU models, as nodes describe their devices. */
	readonly gpus?: readonly string[];
	/** Keys of taints. */
	readonly taints?: readonly string[];
	/** Names of custom resources. */
	readonly resources?: readonly string[];
}

type LabelsIn<S extends ClusterSchema> = NonNullable<S["labels"]>;
/** Keys of labels. Any key is allowed if the schema lists none. */
export type LabelKeyOf<S extends ClusterSchema> = S["labels"] extends object ? keyof LabelsIn<S> & string : string;
/** The values of one label. */
export type LabelValueOf<S extends ClusterSchema, K extends string> = K extends keyof LabelsIn<S>
	? LabelsIn<S>[K] extends readonly []
		? string
		: LabelsIn<S>[K][number]
	: string;
export type GpuModelOf<S extends ClusterSchema> = S["gpus"] extends readonly string[] ? S["gpus"][number] : string;
type TaintKeyOf<S extends ClusterSchema> = S["taints"] extends readonly string[] ? S["taints"][number] : string;

export type NodeLabelsOf<S extends ClusterSchema> = S["labels"] extends object
	? { readonly [K in LabelKeyOf<S>]?: LabelValueOf<S, K> }
	: Labels;

type RequirementOf<S extends ClusterSchema> = {
	[K in LabelKeyOf<S>]: Omit<NodeRequirement, "key" | "values"> & {
		readonly key: K;
		readonly values?: readonly LabelValueOf<S, K>[];
	};
}[LabelKeyOf<S>];

type TermOf<S extends ClusterSchema> = Omit<NodeSelectorTerm, "expressions"> & {
	readonly expressions?: readonly RequirementOf<S>[];
};

export type GpuRequestOf<S extends ClusterSchema> =
	number | (Omit<GpuRequest, "model"> & { readonly model?: GpuModelOf<S> });

type BasicResourcesOf<S extends ClusterSchema> = {
	readonly cpu?: number;
	readonly memory?: number | string;
	readonly gpu?: GpuRequestOf<S>;
};

/** Custom resources. Any name is allowed if the schema lists none. */
export type ResourcesOf<S extends ClusterSchema> = BasicResourcesOf<S> &
	(S["resources"] extends readonly string[]
		? { readonly [K in S["resources"][number]]?: number | string }
		: { readonly [custom: string]: number | string | GpuRequest | undefined });

export type AffinityOf<S extends ClusterSchema> = {
	readonly required?: { readonly terms: readonly TermOf<S>[] };
	readonly preferred?: readonly (TermOf<S> & Pick<PreferredTerm, "weight">)[];
};

export type TolerationOf<S extends ClusterSchema> = Omit<Toleration, "key"> & { readonly key?: TaintKeyOf<S> };

/** `"key=value:effect"`, `"key:effect"`, `"key=value"` or `"key"`. */
export type TolerationTextOf<S extends ClusterSchema> = S["taints"] extends readonly string[]
	? `${S["taints"][number]}${"" | `=${string}` | `:${TaintEffect}`}`
	: string;

/** The values of the label `zone`. There are none if the schema lists labels but not this one. */
export type ZoneOf<S extends ClusterSchema> = "zone" extends LabelKeyOf<S> ? LabelValueOf<S, "zone"> : never;

export type TopologySpreadOf<S extends ClusterSchema> = Omit<TopologySpread, "topologyKey"> & {
	readonly topologyKey: LabelKeyOf<S> | "kubernetes.io/hostname";
};

/** A placement request that can only ask for what is in the schema. */
export type RequestOf<S extends ClusterSchema> = Omit<
	PlacementRequest,
	"nodeSelector" | "required" | "preferred" | "resources" | "tolerations" | "topologySpread"
> &
	AffinityOf<S> & {
		readonly nodeSelector?: NodeLabelsOf<S>;
		readonly resources?: ResourcesOf<S>;
		readonly tolerations?: readonly TolerationOf<S>[];
		readonly topologySpread?: readonly TopologySpreadOf<S>[];
	};
