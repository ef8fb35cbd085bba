/** This file checks a request's rules and preferences about other calls, and compiles them. */
import type {
	CallAffinity,
	CallAffinityTerm,
	CallSelector,
	NodeView,
	PlacementRequest,
	TopologySpread,
} from "@skein/kernel";
import { compileSelection } from "../affinity.js";
import { offers } from "../filter/mandatory-filters.js";
import { parseSelector } from "../label/parse-selector.js";
import { isLabelKey, NOT_A_LABEL_KEY, requirementProblems } from "../label/requirement.js";
import { listProblems, type Problem, within } from "../problem.js";
import {
	type CallMatcher,
	compileCallSelector,
	domainOf,
	formatCallSelector,
	type Topology,
	type TopologyTerm,
} from "./topology.js";

/** The result is undefined if the request has none. */
export function compileTopology(request: PlacementRequest): Topology | undefined {
	const { topologySpread = [], callAffinity = {}, callAntiAffinity = {} } = request;
	const rules = topologySpread.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === "DoNotSchedule");
	const softSpreads = topologySpread.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === "ScheduleAnyway");
	const terms: TopologyTerm[] = [];
	const matcher = ({ selector }: Pick<CallAffinityTerm, "selector">): CallMatcher =>
		compileCallSelector(selector, request.function);
	const addTerm = (key: string, selects: CallMatcher, covers?: (node: NodeView) => boolean): number =>
		terms.push({ key, selects, ...(covers === undefined ? {} : { covers }) }) - 1;
	const near = callAffinity.required ?? [];
	const nearTests = near.map(matcher);
	const isNear: CallMatcher = (call) => nearTests.every((accepts) => accepts(call));
	const liking = (affinity: PlacementRequest["callAffinity"], sign: 1 | -1) =>
		(affinity?.preferred ?? []).map((term) => ({
			term: addTerm(term.topologyKey, matcher(term)),
			weight: sign * term.weight,
		}));
	const coveredByRules = coveredBy(request, rules);
	const coveredByPreferences = coveredBy(request, softSpreads);
	const spread = rules.map((rule) => ({
		term: addTerm(rule.topologyKey, matcher(rule), coveredByRules),
		maxSkew: rule.maxSkew,
		self: matcher(rule)(request) ? (1 as const) : (0 as const),
		minDomains: rule.minDomains ?? 1,
	}));
	const evenly = softSpreads.map((soft) => ({
		term: addTerm(soft.topologyKey, matcher(soft), coveredByPreferences),
		maxSkew: soft.maxSkew,
	}));
	const nearRule =
		near.length === 0
			? undefined
			: {
					terms: near.map(({ topologyKey }) => addTerm(topologyKey, isNear)),
					self: isNear(request),
					text: near.map(({ selector }) => formatCallSelector(selector, request.function)).join(" and "),
				};
	const apart = (callAntiAffinity.required ?? []).map((term) => ({
		term: addTerm(term.topologyKey, matcher(term)),
		text: formatCallSelector(term.selector, request.function),
	}));
	const liked = [...liking(callAffinity, 1), ...liking(callAntiAffinity, -1)];
	return terms.length === 0 ? undefined : { terms, spread, near: nearRule, apart, evenly, liked };
}

/**
 * Calls are spread over the nodes that the request's selector and required terms allow and that have all labels to
 * spread over. Taints do not matter. Nodes that could never run the function are left out.
 */
function coveredBy(
	request: PlacementRequest,
	constraints: readonly { readonly topologyKey: string }[],
): (node: NodeView) => boolean {
	const selects = compileSelection(request);
	const keys = constraints.map(({ topologyKey }) => topologyKey);
	const { function: id } = request;
	return (node) =>
		selects(node) && keys.every((key) => domainOf(node, key) !== undefined) && (id === undefined || offers(node, id));
}

/** Each constraint is checked for every group of nodes, and more than this number must be a mistake. */
const MAX_SPREADS = 16;
const WHEN: readonly unknown[] = ["DoNotSchedule", "ScheduleAnyway"] satisfies TopologySpread["whenUnsatisfiable"][];

/** Checks what a request says about other calls. */
export function topologyProblems(request: PlacementRequest): Problem[] {
	const { topologySpread, callAffinity, callAntiAffinity } = request;
	const tooMany = Array.isArray(topologySpread) && topologySpread.length > MAX_SPREADS;
	return [
		...(tooMany ? [{ field: "topologySpread", value: topologySpread.length, why: `is more than ${MAX_SPREADS}` }] : []),
		...listProblems("topologySpread", topologySpread, spreadProblems),
		...affinityProblems("callAffinity", callAffinity),
		...affinityProblems("callAntiAffinity", callAntiAffinity),
		...contradictions(request),
	];
}

function spreadProblems({ maxSkew, whenUnsatisfiable, minDomains, ...term }: TopologySpread): Problem[] {
	const problems = termProblems(term);
	const wrong = (field: string, value: unknown, why: string): void => void problems.push({ field, value, why });
	if (!isCount(maxSkew)) wrong("maxSkew", maxSkew, "is not a whole number of 1 or more");
	if (!WHEN.includes(whenUnsatisfiable)) {
		wrong("whenUnsatisfiable", whenUnsatisfiable, "is not one of DoNotSchedule, ScheduleAnyway");
	}
	if (minDomains === undefined) return problems;
	if (!isCount(minDomains)) wrong("minDomains", minDomains, "is not a whole number of 1 or more");
	if (whenUnsatisfiable !== "DoNotSchedule") wrong("minDomains", minDomains, "needs whenUnsatisfiable: DoNotSchedule");
	return problems;
}

function affinityProblems(field: string, affinity: CallAffinity | undefined): Problem[] {
	if (affinity === undefined) return [];
	if (typeof affinity !== "object" || affinity === null) return [{ field, value: affinity, why: "is not an object" }];
	return within(field, [
		...listProblems("required", affinity.required, termProblems),
		...listProblems("preferred", affinity.preferred, ({ weight, ...term }) => [
			...termProblems(term),
			...(isCount(weight) && weight <= 100
				? []
				: [{ field: "weight", value: weight, why: "is not a whole number from 1 to 100" }]),
		]),
	]);
}

function termProblems({ topologyKey, selector }: CallAffinityTerm): Problem[] {
	const key = isLabelKey(topologyKey) ? [] : [{ field: "topologyKey", value: topologyKey, why: NOT_A_LABEL_KEY }];
	return [...key, ...(selector === undefined ? [] : within("selector", selectorProblems(selector)))];
}

function selectorProblems({ function: id, labels }: CallSelector): Problem[] {
	const problems: Problem[] = [];
	if (id !== undefined && typeof id !== "string") problems.push({ field: "function", value: id, why: "is not an id" });
	if (typeof labels !== "string") return [...problems, ...listProblems("labels", labels, requirementProblems)];
	try {
		parseSelector(labels);
		return problems;
	} catch (error) {
		return [...problems, { field: "labels", value: labels, why: (error as Error).message.replace(/^.*? is /, "is ") }];
	}
}

/** Finds requests to be near and away from the same calls. No node could ever satisfy them. */
function contradictions({ callAffinity, callAntiAffinity }: PlacementRequest): Problem[] {
	const away = callAntiAffinity?.required;
	const near = callAffinity?.required;
	if (!Array.isArray(away) || !Array.isArray(near)) return [];
	const sameTerm = (a: CallAffinityTerm, b: CallAffinityTerm): boolean => JSON.stringify(a) === JSON.stringify(b);
	return away.flatMap((term: CallAffinityTerm, index) => {
		const other = near.findIndex((one: CallAffinityTerm) => sameTerm(one, term));
		if (other === -1) return [];
		const why = `is a cycle: callAffinity.required[${other}] asks to be near the same calls`;
		return [{ field: `callAntiAffinity.required[${index}]`, value: term, why }];
	});
}

const isCount = (value: unknown): value is number => Number.isInteger(value) && (value as number) >= 1;
