/**
 * Reports options that a function does not take, such as misspelled ones. An option whose value is `undefined` counts
 * as absent.
 */
import { nearestName, warnOnce } from "@skein/kernel";
import { fileError } from "./file-error.js";

/**
 * Warns once in each thread for each function and option. It is for functions that earlier releases had, whose callers
 * must keep working.
 */
export function warnOfUnknownOptions(fn: string, options: object, known: readonly string[]): void {
	if (typeof options !== "object" || options === null) return;
	for (const name of unknownNames(options, known))
		warnOnce(`${fn}: unknown option "${name}" is ignored; ${hintFor(name, known)}`, "SKEIN_FILES_INVALID");
}

/** @throws EINVAL for an unknown option, or if `options` is not an object */
export function refuseUnknownOptions(fn: string, options: object, known: readonly string[]): void {
	if (typeof options !== "object" || options === null)
		throw fileError("EINVAL", `${fn}: the options must be an object, not ${String(options)}`);
	const [name] = unknownNames(options, known);
	if (name !== undefined) throw fileError("EINVAL", `${fn}: unknown option "${name}"; ${hintFor(name, known)}`);
}

/** `isKnown` is internal, so no hint names it. */
export const unknownNames = (options: object, known: readonly string[]): string[] =>
	Object.entries(options).flatMap(([name, value]) =>
		value === undefined || name === "isKnown" || known.includes(name) ? [] : [name],
	);

function hintFor(name: string, known: readonly string[]): string {
	const nearest = nearestName(name, known);
	return nearest === undefined ? `this call takes ${known.join(", ")}` : `did you mean "${nearest}"?`;
}
