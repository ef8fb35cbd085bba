/**
 * A requirement asks something of one label. This file says how labels are written, checks requirements, and compiles
 * them.
 */
import type { Labels, NodeRequirement } from "@skein/kernel";
import { describeProblem, type Problem } from "../problem.js";

export type LabelTest = (labels: Labels) => boolean;

/**
 * Turns a valid requirement into a test of labels, which is used for many nodes.
 * `NotIn` matches if the label is absent. Every other comparison then fails.
 */
export function compileRequirement({ key, operator, values }: NodeRequirement): LabelTest {
	const wanted = values ?? [];
	switch (operator) {
		case "In":
			return (labels) => wanted.includes(labels[key]!);
		case "NotIn":
			return (labels) => !wanted.includes(labels[key]!);
		case "Exists":
			return (labels) => has(labels, key);
		case "DoesNotExist":
			return (labels) => !has(labels, key);
		case "Gt":
		case "Lt":
			return compareTo(key, operator, parseInt64(wanted[0]!)!);
	}
}

function compareTo(key: string, operator: "Gt" | "Lt", bound: number | bigint): LabelTest {
	return (labels) => {
		const value = has(labels, key) ? parseInt64(labels[key]!) : undefined;
		if (value === undefined) return false;
		return operator === "Gt" ? value > bound : value < bound;
	};
}

/** Labels are strings, so an inherited property such as `constructor` is never mistaken for a label. */
function has(labels: Labels, key: string): boolean {
	return typeof labels[key] === "string";
}

/**
 * Returns a message for each problem of a label requirement. The list is empty if it is valid.
 * @example
 * validateRequirement({ key: "zone", operator: "In", values: [] });
 * // ['values: [] must hold at least one value for In and NotIn']
 */
export function validateRequirement(requirement: NodeRequirement): string[] {
	return requirementProblems(requirement).map(describeProblem);
}

export function requirementProblems({ key, operator, values }: NodeRequirement): Problem[] {
	const problems: Problem[] = [];
	if (!isLabelKey(key)) problems.push({ field: "key", value: key, why: NOT_A_LABEL_KEY });
	const given = values ?? [];
	if (!Array.isArray(given)) return [...problems, { field: "values", value: values, why: "is not a list" }];
	const wrong = operatorProblem(operator, given);
	if (wrong !== undefined) problems.push(wrong);
	for (const [index, value] of given.entries()) {
		if (!isLabelValue(value)) problems.push({ field: `values[${index}]`, value, why: NOT_A_LABEL_VALUE });
	}
	return problems;
}

function operatorProblem(operator: string, values: readonly string[]): Problem | undefined {
	switch (operator) {
		case "In":
		case "NotIn":
			if (values.length > 0) return undefined;
			return { field: "values", value: values, why: "must hold at least one value for In and NotIn" };
		case "Exists":
		case "DoesNotExist":
			if (values.length === 0) return undefined;
			return { field: "values", value: values, why: "must be empty for Exists and DoesNotExist" };
		case "Gt":
		case "Lt":
			if (values.length === 1 && parseInt64(String(values[0])) !== undefined) return undefined;
			return { field: "values", value: values, why: "must hold exactly one integer for Gt and Lt" };
		default:
			return { field: "operator", value: operator, why: "is not one of In, NotIn, Exists, DoesNotExist, Gt, Lt" };
	}
}

const NAME = /^(?:[A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]$/;
const DNS_SUBDOMAIN = /^[a-z0-9](?:[-a-z0-9]*[a-z0-9])?(?:\.[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)*$/;
const MAX_NAME_LENGTH = 63;
const MAX_PREFIX_LENGTH = 253;

/**
 * A key of a label or taint is, as in Kubernetes, a name of 1 to 63 letters, digits, `-`, `_` and `.`, after an
 * optional DNS name and a slash: `"zone"`, `"example.com/zone"`.
 */
export function isLabelKey(key: unknown): key is string {
	if (typeof key !== "string") return false;
	const slash = key.indexOf("/");
	const name = key.slice(slash + 1);
	if (name.length > MAX_NAME_LENGTH || !NAME.test(name)) return false;
	return slash === -1 || (slash <= MAX_PREFIX_LENGTH && DNS_SUBDOMAIN.test(key.slice(0, slash)));
}

/** Empty, or up to 63 letters, digits, `-`, `_`, `.` with a letter or digit at both ends. */
export function isLabelValue(value: unknown): value is string {
	return typeof value === "string" && (value === "" || (value.length <= MAX_NAME_LENGTH && NAME.test(value)));
}

export const NOT_A_LABEL_KEY =
	'is not a label key; write 1 to 63 letters, digits, "-", "_" or ".", starting and ending with a letter or digit, after an optional DNS name and "/"';
export const NOT_A_LABEL_VALUE =
	'is not a label value; write at most 63 letters, digits, "-", "_" or ".", starting and ending with a letter or digit';

const MIN_INT64 = -(2n ** 63n);
const MAX_INT64 = 2n ** 63n - 1n;
/** A string of at most this length is a safe integer, so the common case needs no bigint. */
const MAX_SAFE_DIGITS = 15;

/**
 * Parses a decimal string as an integer within int64, the range in which Kubernetes compares labels and taints.
 * Allows a sign and leading zeros, as label selectors do.
 */
function parseInt64(text: string): number | bigint | undefined {
	return /^[+-]?\d+$/.test(text) ? toInt64(text) : undefined;
}

/** Allows only the shortest form, without a plus, leading zeros or `-0`, as tolerations do. */
export function parseCanonicalInt64(text: string): number | bigint | undefined {
	return /^(?:0|-?[1-9]\d*)$/.test(text) ? toInt64(text) : undefined;
}

function toInt64(digits: string): number | bigint | undefined {
	if (digits.length <= MAX_SAFE_DIGITS) return Number(digits);
	const value = BigInt(digits);
	return value >= MIN_INT64 && value <= MAX_INT64 ? value : undefined;
}
