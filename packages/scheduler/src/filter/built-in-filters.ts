/** Only some calls need these filters. */
import type { NodeSelection, NodeSelectorTerm, NodeView, ResourceAmounts } from "@skein/kernel";
import { compileNodeSelector, compileTerm, compileTerms, formatTerms, type NamedNode } from "../affinity.js";
import type { GpuNeed } from "../gpus.js";
import { countSuiting, deviceCount, freeShare, suits } from "../gpus.js";
import type { Need } from "../resources.js";
import { amountOf, fits, formatAmount } from "../resources.js";
import { offers } from "./mandatory-filters.js";
import type { NodeCheck, NodeFilter, PreparedRequest, Refusal } from "./node-filter.js";

/** If the request names a node, accepts only that node. */
const namedNode: NodeFilter = {
	name: "node",
	prepare({ request }) {
		const { node: name } = request;
		if (name === undefined) return undefined;
		return {
			accepts: (node) => node.name === name,
			steady: true,
			hopeless: () => true,
			refuse: () => [
				{
					message: `is not ${name}`,
					mayChange: false,
					phrase: `are not ${name}`,
					remedy: `do not ask for node ${name}`,
				},
			],
		};
	},
};

/** Refuses the nodes that the request excludes by name. */
const notExcluded: NodeFilter = {
	name: "exclude",
	prepare({ request }) {
		if (request.exclude === undefined || request.exclude.length === 0) return undefined;
		const names = new Set(request.exclude);
		return {
			accepts: (node) => !names.has(node.name),
			steady: true,
			hopeless: () => true,
			refuse: () => [
				{
					message: "is excluded by the request",
					mayChange: false,
					phrase: "are excluded by the request",
				},
			],
		};
	},
};

/**
 * Accepts only nodes that have the service which handles the call. It is needed only for nodes that take any function,
 * because the other nodes list their functions. A node whose services are not known may have any.
 */
const serviceOffered: NodeFilter = {
	name: "service",
	prepare({ request }) {
		const { service } = request;
		if (service === undefined) return undefined;
		return {
			accepts: (node) => node.functions !== undefined || (node.services?.includes(service) ?? true),
			steady: true,
			hopeless: () => true,
			refuse: () => [
				{
					message: `does not have the service ${service}`,
					mayChange: false,
					phrase: `do not have the service ${service}`,
					remedy: `start nodes with the service ${service}`,
				},
			],
		};
	},
};

/** Refuses the nodes that offer an actor class without its methods, because they have only learned of it from another process. */
const methodsOffered: NodeFilter = {
	name: "methods",
	prepare({ request }) {
		const { methodsOf: id } = request;
		if (id === undefined) return undefined;
		return {
			// The rule `function` refuses a node without the class.
			accepts: (node) => node.actorClasses?.has(id) !== false || !offers(node, id),
			steady: true,
			hopeless: () => true,
			refuse: () => [
				{
					message: `does not offer the methods of ${id}`,
					mayChange: false,
					phrase: `do not offer the methods of ${id}`,
					remedy: `load the module of ${id} on nodes`,
				},
			],
		};
	},
};

/** Accepts only nodes that have every label of `nodeSelector`. */
const selectorMatched: NodeFilter = {
	name: "nodeSelector",
	prepare({ request }) {
		const wanted = Object.entries(request.nodeSelector ?? {});
		if (wanted.length === 0) return undefined;
		const matches = compileNodeSelector(request.nodeSelector!);
		return {
			accepts: (node) => matches(node.labels),
			steady: true,
			hopeless: () => true,
			refuse: ({ labels }) => {
				const missing = wanted.filter(([key, value]) => labels[key] !== value).map((pair) => pair.join("="));
				const text = missing.join(", ");
				const remedy = `drop ${text} from nodeSelector`;
				return [{ message: `does not match ${text}`, mayChange: false, phrase: `do not match ${text}`, remedy }];
			},
		};
	},
};

/** Accepts only nodes that match one of the required terms, either of the request or of an administrator. */
const affinityMatched: NodeFilter = {
	name: "affinity",
	prepare: ({ request }) => (request.required ? checkTerms(request.required) : undefined),
};

/** The filter for the terms that every call must match, whatever it asks for. */
export function enforceAffinity(required: NonNullable<NodeSelection["required"]>): NodeFilter {
	const check = checkTerms(required);
	return { name: "enforcedAffinity", prepare: () => check };
}

function checkTerms(required: NonNullable<NodeSelection["required"]>): NodeCheck {
	const terms = required.terms ?? [];
	const accepts = compileTerms(terms);
	return {
		accepts,
		steady: true,
		hopeless: () => true,
		refuse: (node) => {
			const text = formatUnmet(terms, node);
			const remedy = `do not require ${text}`;
			return [{ message: `does not match ${text}`, mayChange: false, phrase: `do not match ${text}`, remedy }];
		},
	};
}

/**
 * For a single term, only the parts that fail on this node. For several terms, all of them, because any one would be
 * enough.
 */
function formatUnmet(terms: readonly NodeSelectorTerm[], node: NamedNode): string {
	const [only] = terms;
	if (terms.length !== 1) return formatTerms(terms) || "any term (`required.terms` has none)";
	const unmet = {
		expressions: (only!.expressions ?? []).filter((one) => compileTerm({ expressions: [one] })?.(node) !== true),
		fields: (only!.fields ?? []).filter((one) => compileTerm({ fields: [one] })?.(node) !== true),
	};
	return formatTerms([unmet]) || "any node: the term is empty";
}

/**
 * Accepts only nodes with enough free resources of every kind that the call needs. For GPUs it looks for devices that
 * suit the call.
 */
const resourcesFit: NodeFilter = {
	name: "resources",
	prepare({ needs, gpu }: PreparedRequest) {
		if (needs.length === 0) return undefined;
		const lacks = (need: Need, node: NodeView, now: boolean): boolean =>
			need.name === "gpu" && gpu !== undefined
				? countSuiting(node, gpu, now) < gpu.devices
				: !fits(need, now ? node.free : node.capacity);
		const amounts = needs.filter(({ name }) => name !== "gpu");
		return {
			accepts(node) {
				const { free } = node;
				for (let index = 0; index < amounts.length; index += 1) if (!fits(amounts[index]!, free)) return false;
				return gpu === undefined || countSuiting(node, gpu, true) >= gpu.devices;
			},
			hopeless: (node) => needs.some((need) => lacks(need, node, true) && lacks(need, node, false)),
			refuse: (node) =>
				needs
					.filter((need) => lacks(need, node, true))
					.map((need) => {
						const mayChange = !lacks(need, node, false);
						if (need.name === "gpu" && gpu !== undefined) return gpuRefusal(gpu, node, mayChange);
						return refusal(need, mayChange ? node.free : node.capacity, mayChange);
					}),
		};
	},
};

function refusal({ name, amount }: Need, amounts: ResourceAmounts, mayChange: boolean): Refusal {
	const have = amountOf(amounts, name);
	return {
		message: `${name}: need ${formatAmount(name, amount)}, have ${formatAmount(name, have)}`,
		mayChange,
		shortage: { resource: name, need: amount, have },
	};
}

/** Counts devices. If the call needs a share of one, it says how much is free on the device with the most left. */
function gpuRefusal(need: GpuNeed, node: NodeView, mayChange: boolean): Refusal {
	const have = need.share === 1 ? countSuiting(node, need, mayChange) : largestShare(node, need, mayChange);
	const requested = need.share === 1 ? need.devices : need.share;
	const undescribed = need.label !== "gpu" && node.gpus === undefined && deviceCount(node) > 0;
	const why = undescribed ? "; the node does not describe its devices" : "";
	return {
		message: `${need.label}: need ${formatAmount("gpu", requested)}, have ${formatAmount("gpu", have)}${why}`,
		mayChange,
		shortage: { resource: need.label, need: requested, have },
	};
}

function largestShare(node: NodeView, need: GpuNeed, now: boolean): number {
	let max = 0;
	for (let position = 0; position < deviceCount(node); position += 1) {
		if (suits(node, position, need)) max = Math.max(max, now ? freeShare(node, position) : 1);
	}
	return max;
}

/** The reasons against a node are listed in this order. */
export const builtInFilters: readonly NodeFilter[] = [
	notExcluded,
	namedNode,
	selectorMatched,
	affinityMatched,
	resourcesFit,
	serviceOffered,
	methodsOffered,
];
