/** Describes what is wrong with an input: the field, the value and the reason, both as text and as a typed error. */
import { isObject, SkeinError } from "@skein/kernel";

export interface Problem {
	/** Path from the input's root: `"resources.cpu"`, `"required.terms[0].expressions[1].key"`. */
	readonly field: string;
	readonly value: unknown;
	/** The rest of the sentence: `"is not a label key: …"`. */
	readonly why: string;
}

export function describeProblem({ field, value, why }: Problem): string {
	return `${field}: ${show(value)} ${why}`;
}

/** The same problems, with paths that begin at the object which contains the checked one. */
export function within(path: string, problems: readonly Problem[]): Problem[] {
	return problems.map((problem) => ({ ...problem, field: `${path}.${problem.field}` }));
}

/** The message describes the first problem. `details.problems` lists all of them. */
export function invalidInput(problem: Problem, ...others: readonly Problem[]): SkeinError {
	return new SkeinError("SKEIN_SCHEDULER_INVALID", describeProblem(problem), {
		details: { field: problem.field, value: problem.value, problems: [problem, ...others].map(describeProblem) },
	});
}

/** Uses JSON unless `String` is clearer: for NaN, infinities, bigints and values that JSON drops or cannot write. */
function show(value: unknown): string {
	if (typeof value === "string") return JSON.stringify(value);
	if (typeof value !== "object" || value === null) return String(value);
	try {
		return JSON.stringify(value) ?? String(value);
	} catch {
		return Object.prototype.toString.call(value);
	}
}

/**
 * Finds what is wrong with the members of a list, and names each member by its position.
 * An absent list and null count as empty. Anything else that is not a list of objects is reported as a problem.
 */
export function listProblems<T extends object>(
	field: string,
	list: readonly T[] | null | undefined,
	check: (member: T) => readonly Problem[],
): Problem[] {
	if (list === undefined || list === null) return [];
	if (!Array.isArray(list)) return [{ field, value: list, why: "is not a list" }];
	return list.flatMap((member: T, index) => {
		const where = `${field}[${index}]`;
		return isObject(member) ? within(where, check(member)) : [{ field: where, value: member, why: "is not an object" }];
	});
}
