/**
 * The callbacks of a state either return the next value or mutate the current one. An arrow function without braces,
 * such as `(items) => items.push(item)`, does both by accident, and only a type check would notice.
 */
import { warnOnce } from "@skein/kernel";

/** An arrow function whose body begins with its first parameter, or a member of that. A comma in parentheses may lead to another result. */
const START = String.raw`^(?:async\b)?[\s(]*([\w$]+)[^={]*=>\s*(?:\((?![^]*,))?\s*\1`;
const MEMBER = String.raw`(?:\.[\w$]+|\[[^\]]*\])`;
const ASSIGNS = new RegExp(String.raw`${START}${MEMBER}+\s*(?:[-+*/]|\?\?|\|\|)?=[^=]`);
const COUNTS = new RegExp(
	String.raw`${START}${MEMBER}*(?:\+\+|--|\.(?:push|unshift|delete)\()|^[^{]*=>\s*(?:delete\s|\+\+|--)`,
);

type Callback = (...args: never[]) => unknown;

/** The reducer of a log runs for each event, so the source of a callback is matched only once. */
const mutations = new WeakMap<Callback, { readonly assigns: boolean; readonly counts: boolean }>();

export const ADVICE = "put its body in braces, so that it returns nothing";

/** Whether the source of the callback shows that `result` is only the value of a mutation of `argument`. */
export function isAccidentalResult(callback: Callback, argument: unknown, result: unknown): boolean {
	if (result === argument || typeof argument !== "object" || argument === null) return false;
	let mutation = mutations.get(callback);
	if (mutation === undefined) {
		const source = String(callback);
		mutation = { assigns: ASSIGNS.test(source), counts: COUNTS.test(source) };
		mutations.set(callback, mutation);
	}
	return mutation.assigns || (mutation.counts && (typeof result === "number" || typeof result === "boolean"));
}

/** Earlier releases stored such a result, so it is not refused. */
export function warnOfResult(method: string, callback: Callback): void {
	warnOnce(
		`the callback of ${method}() has mutated its argument and returned another value, which replaces the state; ${ADVICE}: ${String(callback).slice(0, 100)}`,
		"SKEIN_ACTOR_STATE",
	);
}
