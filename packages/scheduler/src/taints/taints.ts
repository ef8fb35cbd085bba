/** A taint keeps calls away from a node. This file reads, checks, compares and writes taints. */
import type { Taint, TaintEffect } from "@skein/kernel";
import { isLabelKey, isLabelValue, NOT_A_LABEL_KEY, NOT_A_LABEL_VALUE } from "../label/requirement.js";
import { describeProblem, invalidInput, type Problem } from "../problem.js";

/**
 * Parses `key:effect` or `key=value:effect` as a taint. An empty value counts as no value.
 *
 * @example parseTaint("gpu=true:NoSchedule") // { key: "gpu", value: "true", effect: "NoSchedule" }
 * @throws SKEIN_SCHEDULER_INVALID
 */
export function parseTaint(text: string): Taint {
	const parts = splitTaintText(String(text));
	if (parts?.effect === undefined) {
		throw invalidInput({
			field: "taint",
			value: text,
			why: 'is not a taint; write "key=value:effect" or "key:effect"',
		});
	}
	const { key, value, effect } = parts;
	const taint = { key, ...(value ? { value } : {}), effect: effect as Taint["effect"] };
	const [problem] = taintProblems(taint);
	if (problem === undefined) return taint;
	throw invalidInput({ field: "taint", value: text, why: `is not a taint: ${describeProblem(problem)}` });
}

/** Returns a message for each problem of a taint. The list is empty if it is valid. */
export function validateTaint(taint: Taint): string[] {
	return taintProblems(taint).map(describeProblem);
}

function taintProblems({ key, value, effect }: Taint): Problem[] {
	const problems: Problem[] = [];
	if (!isLabelKey(key)) problems.push({ field: "key", value: key, why: NOT_A_LABEL_KEY });
	if (!isLabelValue(value ?? "")) problems.push({ field: "value", value, why: NOT_A_LABEL_VALUE });
	if (!isTaintEffect(effect)) problems.push({ field: "effect", value: effect, why: NOT_AN_EFFECT });
	return problems;
}

/** Writes a taint as `"key=value:effect"`, without the empty parts. */
export function formatTaint({ key, value, effect }: Taint): string {
	const name = value ? `${key}=${value}` : key;
	if (effect) return `${name}:${effect}`;
	return value ? `${name}:` : name;
}

/** Whether two taints are the same one. A node has at most one taint for each key and effect, whatever its value. */
export function sameTaint(a: Pick<Taint, "key" | "effect">, b: Pick<Taint, "key" | "effect">): boolean {
	return a.key === b.key && a.effect === b.effect;
}

interface TaintText {
	readonly key: string;
	/** It is absent if the string has no `=`. */
	readonly value?: string;
	/** It is absent if the string has no `:`. */
	readonly effect?: string;
}

/**
 * Splits `key`, `key:effect`, `key=value` and `key=value:effect` into their parts. Other functions check the parts.
 * The result is undefined if there is more than one `:` or more than one `=`.
 */
export function splitTaintText(text: string): TaintText | undefined {
	const match = /^([^:=]*)(?:=([^:=]*))?(?::([^:=]*))?$/.exec(text);
	if (match === null) return undefined;
	const [, key = "", value, effect] = match;
	return { key, ...(value === undefined ? {} : { value }), ...(effect === undefined ? {} : { effect }) };
}

const EFFECTS: readonly unknown[] = ["NoSchedule", "PreferNoSchedule", "NoExecute"] satisfies TaintEffect[];

export function isTaintEffect(effect: unknown): effect is TaintEffect {
	return EFFECTS.includes(effect);
}

export const NOT_AN_EFFECT = "is not one of NoSchedule, PreferNoSchedule, NoExecute";
