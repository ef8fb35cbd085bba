/** A toleration lets a call run on a node with a taint. This file reads, checks and compares tolerations. */
import type { Taint, Toleration } from "@skein/kernel";
import {
	isLabelKey,
	isLabelValue,
	NOT_A_LABEL_KEY,
	NOT_A_LABEL_VALUE,
	parseCanonicalInt64,
} from "../label/requirement.js";
import { describeProblem, invalidInput, type Problem } from "../problem.js";
import { isTaintEffect, NOT_AN_EFFECT, splitTaintText } from "./taints.js";

export interface TolerationOptions {
	/** Whether `Lt` and `Gt` compare numbers. If not, they never match. Default false. */
	readonly comparisonOperators?: boolean;
}

/**
 * Says whether at least one toleration covers the taint, as in Kubernetes.
 * An absent part of a toleration counts as the empty string: an empty
 * key covers every key, an empty effect covers every effect, and an empty operator means `Equal`.
 *
 * @example tolerates({ key: "gpu", value: "h200", effect: "NoSchedule" }, [{ key: "gpu", operator: "Exists" }]) // true
 */
export function tolerates(taint: Taint, tolerations: readonly Toleration[], options?: TolerationOptions): boolean {
	const compare = options?.comparisonOperators === true;
	for (const toleration of tolerations) {
		if (toleration.effect && toleration.effect !== taint.effect) continue;
		if (toleration.key && toleration.key !== taint.key) continue;
		if (coversValue(toleration, taint.value ?? "", compare)) return true;
	}
	return false;
}

function coversValue(toleration: Toleration, value: string, compare: boolean): boolean {
	switch (toleration.operator || "Equal") {
		case "Equal":
			return (toleration.value ?? "") === value;
		case "Exists":
			return true;
		case "Lt":
		case "Gt":
			return compare && comparesTo(toleration, value);
		default:
			return false;
	}
}

function comparesTo(toleration: Toleration, value: string): boolean {
	const bound = parseCanonicalInt64(toleration.value ?? "");
	const number = parseCanonicalInt64(value);
	if (bound === undefined || number === undefined) return false;
	return toleration.operator === "Lt" ? number < bound : number > bound;
}

/**
 * Parses a string such as `"dedicated=ml:NoSchedule"` as a toleration of that taint.
 * With a value, the taint must have the same value. Without one, any value is tolerated. Without an effect, every
 * effect is tolerated.
 *
 * @example
 * parseToleration("dedicated=ml:NoSchedule")
 * // { key: "dedicated", operator: "Equal", value: "ml", effect: "NoSchedule" }
 * @example parseToleration("gpu:NoSchedule") // { key: "gpu", operator: "Exists", effect: "NoSchedule" }
 * @example parseToleration("gpu") // { key: "gpu", operator: "Exists" }
 * @throws SKEIN_SCHEDULER_INVALID
 */
export function parseToleration(text: string): Toleration {
	const parts = splitTaintText(String(text));
	if (parts === undefined || parts.key === "" || parts.effect === "") {
		const why = 'is not a toleration; write "key=value:effect", "key:effect", "key=value" or "key"';
		throw invalidInput({ field: "toleration", value: text, why });
	}
	const { key, value, effect } = parts;
	const toleration = {
		key,
		...(value === undefined ? { operator: "Exists" as const } : { operator: "Equal" as const, value }),
		...(effect === undefined ? {} : { effect: effect as NonNullable<Toleration["effect"]> }),
	};
	const [problem] = tolerationProblems(toleration);
	if (problem === undefined) return toleration;
	throw invalidInput({ field: "toleration", value: text, why: `is not a toleration: ${describeProblem(problem)}` });
}

/** Returns a message for each problem of a toleration. The list is empty if it is valid. */
export function validateToleration(toleration: Toleration): string[] {
	return tolerationProblems(toleration).map(describeProblem);
}

export function tolerationProblems(toleration: Toleration): Problem[] {
	const { key, operator, effect, tolerationSeconds } = toleration;
	const problems: Problem[] = [];
	if (key && !isLabelKey(key)) problems.push({ field: "key", value: key, why: NOT_A_LABEL_KEY });
	if (!key && operator !== "Exists") {
		problems.push({ field: "operator", value: operator, why: "must be Exists when there is no key" });
	}
	if (effect && !isTaintEffect(effect)) problems.push({ field: "effect", value: effect, why: NOT_AN_EFFECT });
	if (tolerationSeconds !== undefined && tolerationSeconds !== null) {
		if (effect !== "NoExecute") {
			problems.push({ field: "effect", value: effect, why: "must be NoExecute when tolerationSeconds is set" });
		}
		if (!Number.isSafeInteger(tolerationSeconds)) {
			problems.push({ field: "tolerationSeconds", value: tolerationSeconds, why: "is not a whole number of seconds" });
		}
	}
	const wrong = valueProblem(toleration);
	return wrong === undefined ? problems : [...problems, wrong];
}

function valueProblem({ operator, value }: Toleration): Problem | undefined {
	switch (operator || "Equal") {
		case "Equal":
			return isLabelValue(value ?? "") ? undefined : { field: "value", value, why: NOT_A_LABEL_VALUE };
		case "Exists":
			return value ? { field: "value", value, why: "must be empty when the operator is Exists" } : undefined;
		case "Lt":
		case "Gt":
			if (parseCanonicalInt64(String(value ?? "")) !== undefined) return undefined;
			return { field: "value", value, why: "is not an integer in its shortest form, as Lt and Gt need" };
		default:
			return { field: "operator", value: operator, why: "is not one of Equal, Exists, Lt, Gt" };
	}
}

/**
 * Combines two lists of tolerations, and leaves out those that other ones cover.
 * Keeps their order. Of equal tolerations the first one stays. Neither list is changed.
 */
export function mergeTolerations(first: readonly Toleration[], second: readonly Toleration[]): Toleration[] {
	const all = [...first, ...second];
	const merged: Toleration[] = [];
	for (const [index, one] of all.entries()) {
		if (merged.some((kept) => coversToleration(kept, one))) continue;
		const later = all.slice(index + 1);
		if (later.some((other) => !equalTolerations(one, other) && coversToleration(other, one))) continue;
		merged.push(one);
	}
	return merged;
}

/**
 * Decides as Kubernetes does whether one toleration makes another unnecessary.
 * The result is true if `broader` tolerates everything that `narrower` does, and for at least as long.
 *
 * @example coversToleration({ operator: "Exists" }, { key: "gpu", operator: "Exists", effect: "NoSchedule" }) // true
 */
export function coversToleration(broader: Toleration, narrower: Toleration): boolean {
	if (equalTolerations(broader, narrower)) return true;
	const anyKey = !broader.key && broader.operator === "Exists";
	if (!anyKey && (broader.key ?? "") !== (narrower.key ?? "")) return false;
	if (broader.effect && broader.effect !== narrower.effect) return false;
	if (broader.effect === "NoExecute" && !lastsAsLong(broader, narrower)) return false;
	switch (broader.operator || "Equal") {
		case "Equal":
			return (broader.operator ?? "") === (narrower.operator ?? "") && (broader.value ?? "") === (narrower.value ?? "");
		case "Exists":
			return true;
		default:
			return false;
	}
}

/** Whether all parts are equal. An absent part counts as the empty string. */
function equalTolerations(a: Toleration, b: Toleration): boolean {
	return (
		(a.key ?? "") === (b.key ?? "") &&
		(a.operator ?? "") === (b.operator ?? "") &&
		(a.value ?? "") === (b.value ?? "") &&
		(a.effect ?? "") === (b.effect ?? "") &&
		(a.tolerationSeconds ?? null) === (b.tolerationSeconds ?? null)
	);
}

function lastsAsLong(broader: Toleration, narrower: Toleration): boolean {
	const limit = broader.tolerationSeconds ?? undefined;
	const wanted = narrower.tolerationSeconds ?? undefined;
	return limit === undefined || (wanted !== undefined && wanted <= limit);
}

/**
 * Decides as Kubernetes does how long a running call may stay on a node that has `NoExecute` taints. The result is in
 * seconds, and 0 if it does not tolerate a `NoExecute` taint. Otherwise it is the smallest `tolerationSeconds` among
 * the first matching tolerations of all such taints. The result is undefined if the call may stay. Taints with other
 * effects never move a running call.
 */
export function evictionDelay(
	taints: readonly Taint[],
	tolerations: readonly Toleration[],
	options?: TolerationOptions,
): number | undefined {
	let min: number | undefined;
	for (const taint of taints) {
		if (taint.effect !== "NoExecute") continue;
		const used = tolerations.find((toleration) => tolerates(taint, [toleration], options));
		if (used === undefined) return 0;
		const seconds = used.tolerationSeconds ?? undefined;
		if (seconds !== undefined) min = Math.max(0, Math.min(min ?? seconds, seconds));
	}
	return min;
}
