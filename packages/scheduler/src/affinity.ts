/**
 * Node selectors and node affinity say which nodes a call requires or prefers. This file checks them, and compiles them
 * into tests of a node.
 */
import {
	formatRequirement,
	type Labels,
	type NodeRequirement,
	type NodeSelection,
	type NodeSelectorTerm,
	type NodeView,
	type PlacementRequest,
	type PreferredTerm,
} from "@skein/kernel";
import { hasThreads } from "./filter/mandatory-filters.js";
import { compileRequirement, type LabelTest, requirementProblems } from "./label/requirement.js";
import { listProblems, type Problem } from "./problem.js";

/** Decides which nodes a request selects by their description: by worker threads, `nodeSelector` and its required terms. */
export function compileSelection(request: PlacementRequest): (node: NodeView) => boolean {
	const selected = compileNodeSelector(request.nodeSelector ?? {});
	const allowed = request.required ? compileTerms(request.required.terms) : undefined;
	const threadless = request.service !== undefined;
	return (node) =>
		(threadless || hasThreads(node)) && selected(node.labels) && (allowed === undefined || allowed(node));
}

/** A selection together with the terms that an administrator adds to every call. */
export interface EnforcedSelection extends NodeSelection {
	/** The node must match these terms as well as `required`. */
	readonly added?: NodeSelection["required"];
}

/**
 * Returns whether a selection allows a node. `nodeSelector`, `required` and `added` must all match, and preferences are
 * ignored. Null allows every node. An invalid term matches no node.
 *
 * @example matchesNode({ name: "n1", labels: { zone: "eu-1" } }, { nodeSelector: { zone: "eu-1" } }) // true
 */
export function matchesNode(node: NamedNode, selector: EnforcedSelection | null): boolean {
	const { nodeSelector, required, added } = selector ?? {};
	if (nodeSelector && !compileNodeSelector(nodeSelector)(node.labels)) return false;
	if (required && !compileTerms(required.terms)(node)) return false;
	return !added || compileTerms(added.terms)(node);
}

/**
 * Turns a map of labels into a test. Every label of the map must be there with the same value.
 * An empty map matches everything.
 */
export function compileNodeSelector(nodeSelector: Labels): LabelTest {
	const keys = Object.keys(nodeSelector);
	const values = keys.map((key) => nodeSelector[key]);
	return (labels) => {
		for (let index = 0; index < keys.length; index += 1) if (labels[keys[index]!] !== values[index]) return false;
		return true;
	};
}

export interface NamedNode {
	readonly name: string;
	readonly labels: Labels;
}

type NamedNodeTest = (node: NamedNode) => boolean;

/**
 * Turns node selector terms into a test of nodes. One matching term is enough, but everything inside that term must
 * match.
 *
 * An empty or invalid term matches no node and does not affect the other terms. Kubernetes' scheduler does the same
 * with terms that its API server would have refused.
 */
export function compileTerms(terms: readonly NodeSelectorTerm[] | null): NamedNodeTest {
	const tests = (terms ?? []).map(compileTerm).filter((test) => test !== undefined);
	return (node) => {
		for (let index = 0; index < tests.length; index += 1) if (tests[index]!(node)) return true;
		return false;
	};
}

/** The result is undefined if the term can match no node. */
export function compileTerm(term: NodeSelectorTerm): NamedNodeTest | undefined {
	const expressions = term.expressions ?? [];
	const fields = term.fields ?? [];
	if (expressions.length + fields.length === 0) return undefined;
	const broken = (problems: readonly unknown[]): boolean => problems.length > 0;
	if (expressions.some((one) => broken(requirementProblems(one)))) return undefined;
	if (fields.some((one) => broken(fieldProblems(one)))) return undefined;
	const labelTests = expressions.map(compileRequirement);
	const nameTests = fields.map(compileField);
	return ({ name, labels }) => {
		for (let index = 0; index < labelTests.length; index += 1) if (!labelTests[index]!(labels)) return false;
		return name === "" || nameTests.every((test) => test(name));
	};
}

/** If a node has no name, there is no field to compare, so fields do not restrict it. */
function compileField({ operator, values }: NodeRequirement): (name: string) => boolean {
	const wanted = values![0];
	return operator === "In" ? (name) => name === wanted : (name) => name !== wanted;
}

/**
 * Turns preferred terms into a number for each node: the sum of the weights of the terms that match the node.
 * A term of weight 0 and an empty term add nothing.
 */
export function compilePreference(preferred: readonly PreferredTerm[]): (node: NamedNode) => number {
	const terms = preferred.flatMap((term) => {
		const test = term.weight === 0 ? undefined : compileTerm(term);
		return test === undefined ? [] : [{ weight: term.weight, test }];
	});
	return (node) => terms.reduce((sum, { weight, test }) => (test(node) ? sum + weight : sum), 0);
}

/** Writes terms as a selector string, for messages: `zone in (eu-1) and disk in (ssd) or gpu`. */
export function formatTerms(terms: readonly NodeSelectorTerm[]): string {
	return terms.map(formatTerm).join(" or ");
}

function formatTerm({ expressions, fields }: NodeSelectorTerm): string {
	return [...(expressions ?? []), ...(fields ?? [])].map(formatRequirement).join(" and ");
}

const MAX_WEIGHT = 100;

/**
 * Checks the required and preferred terms of a request.
 * Null or an empty list of terms is allowed, and matches no node.
 */
export function affinityProblems({ required, preferred }: Pick<NodeSelection, "required" | "preferred">): Problem[] {
	return [
		...listProblems("required.terms", required?.terms, termProblems),
		...listProblems("preferred", preferred, (term) => [...termProblems(term), ...weightProblems(term)]),
	];
}

function termProblems({ expressions, fields }: NodeSelectorTerm): Problem[] {
	return [
		...listProblems("expressions", expressions, requirementProblems),
		...listProblems("fields", fields, fieldProblems),
	];
}

function weightProblems({ weight }: PreferredTerm): Problem[] {
	if (Number.isInteger(weight) && weight >= 1 && weight <= MAX_WEIGHT) return [];
	return [{ field: "weight", value: weight, why: "is not a whole number from 1 to 100" }];
}

/**
 * Checks a requirement on a field of a node. It must be about `metadata.name`, with `In` or `NotIn` and exactly one
 * value.
 */
function fieldProblems({ key, operator, values }: NodeRequirement): Problem[] {
	const problems: Problem[] = [];
	if (key !== "metadata.name") {
		problems.push({ field: "key", value: key, why: "is not a node field; only metadata.name is supported" });
	}
	if (operator !== "In" && operator !== "NotIn") {
		problems.push({
			field: "operator",
			value: operator,
			why: "is not In or NotIn, the only operators for fields",
		});
	}
	if (values?.length !== 1 || typeof values[0] !== "string") {
		problems.push({ field: "values", value: values, why: "must hold exactly one name" });
	}
	return problems;
}
