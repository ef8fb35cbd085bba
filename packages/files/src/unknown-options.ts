/**
 * Reports options that a function does not take, such as misspelled ones. An option whose value is `undefined` counts
 * as absent.
 */
import { unknownOptionCheck, warnOnce } from "@skein/kernel";
import { fileError } from "./file-error.js";

/**
 * Warns once in each thread for each function and option. It is for functions that earlier releases had, whose callers
 * must keep working.
 */
export function warnOfUnknownOptions(fn: string, options: object, known: readonly string[]): void {
	if (typeof options !== "object" || options === null) return;
	check(fn, options, known, (problem, hint) => warnOnce(`${problem} is ignored; ${hint}`, "SKEIN_FILES_INVALID"));
}

/** @throws EINVAL for an unknown option, or if `options` is not an object */
export function refuseUnknownOptions(fn: string, options: object, known: readonly string[]): void {
	if (typeof options !== "object" || options === null)
		throw fileError("EINVAL", `${fn}: the options must be an object, not ${String(options)}`);
	check(fn, options, known, (problem, hint) => {
		throw fileError("EINVAL", `${problem}; ${hint}`);
	});
}

function check(fn: string, options: object, known: readonly string[], report: (problem: string, hint: string) => void) {
	const names = Object.fromEntries(known.map((name) => [name, true as const]));
	// `isKnown` is internal, so no hint names it. Inherited properties do not count.
	unknownOptionCheck<object>(names, report)({ ...options, isKnown: undefined }, fn);
}
