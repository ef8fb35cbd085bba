/**
 * These limits apply to what nodes send each other, above all to the names of labels, resources, tenants and functions.
 */

/** The longest name, in characters. Longer ones would only fill logs. */
export const MAX_NAME = 1_024;
/** The longest explanation that a node responds with, in characters of JSON. */
export const MAX_EXPLANATION: number = 32 * 1024;
/** The maximum number of nodes in one message. */
export const MAX_MEMBERS = 1_000;
/** Keys with a special meaning for JavaScript objects. */
const FORBIDDEN: ReadonlySet<string> = new Set(["__proto__", "constructor", "prototype"]);

/** Says what is wrong with a name, such as `is empty`. */
export function findNameProblem(name: string): string | undefined {
	if (name === "") return "is empty";
	return name.length > MAX_NAME ? `is longer than ${MAX_NAME} characters` : undefined;
}

/** Says what is wrong with a string that may be empty. */
export const findTextProblem = (text: string): string | undefined => (text === "" ? undefined : findNameProblem(text));

/** Says what is wrong with a name that is used as the key of a record. */
export function findKeyProblem(key: string): string | undefined {
	return FORBIDDEN.has(key) ? `is the forbidden key ${key}` : findNameProblem(key);
}

/** The maximum number of functions that a node offers to others. */
export const MAX_FUNCTIONS = 100_000;
