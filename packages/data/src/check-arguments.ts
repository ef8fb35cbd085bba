/** Checks what users pass to datasets, which the type checker may not have seen. */
import { inspectValue, isSkeinError, SkeinError, warnOnce } from "@skein/kernel";
import { requireFunction } from "@skein/registry";
import { optionsOfPlacer, type Placer, unwrapClosure } from "@skein/runtime/seam";
import type { UserFunction } from "./plan.js";
import type { Fold } from "./task/task.js";

export const invalid = (method: string, problem: string): SkeinError =>
	new SkeinError("SKEIN_DATA_INVALID", `${method}: ${problem}`);

export const show = (value: unknown): string =>
	inspectValue(value, { depth: 0, maxStringLength: 40, breakLength: Infinity });

const BOOLEAN = [(value: unknown) => typeof value === "boolean", "true or false"] as const;
const RULES = {
	checkCode: BOOLEAN,
	descending: BOOLEAN,
	progress: BOOLEAN,
	resume: BOOLEAN,
	partitionSize: [(value: unknown) => ["string", "number"].includes(typeof value), 'a size such as "4Mi"'],
	place: [(value: unknown) => optionsOfPlacer(value as Placer) !== undefined, "a result of place()"],
	signal: [(value: unknown) => value instanceof AbortSignal, "an AbortSignal"],
	size: [(value: unknown) => Number.isInteger(value) && (value as number) >= 1, "a whole number of at least 1"],
} as const;

type OptionName = keyof typeof RULES;

/** Checks the named options, and returns the others. @throws SKEIN_DATA_INVALID */
export function otherOptions(method: string, options: unknown, names: readonly OptionName[]): Record<string, unknown> {
	if (typeof options !== "object" || options === null || Array.isArray(options))
		throw invalid(method, `the options must be an object, not ${show(options)}`);
	const others: Record<string, unknown> = { ...options };
	for (const name of names) {
		const [isValid, expected] = RULES[name];
		const value = others[name];
		if (value !== undefined && !isValid(value))
			throw invalid(method, `${name} must be ${expected}, not ${show(value)}`);
		if (name === "place" && optionsOfPlacer(value as Placer)?.logs === true)
			throw invalid(method, "withLogs() is not supported, because partitions have no handles");
		delete others[name];
	}
	return others;
}

/** @throws SKEIN_DATA_INVALID */
export function checkOptions(method: string, options: unknown, names: readonly OptionName[]): void {
	const [other] = Object.keys(otherOptions(method, options, names));
	if (other !== undefined) throw invalid(method, `unknown option "${other}"; the options are ${names.join(", ")}`);
}

/** @throws SKEIN_DATA_INVALID, SKEIN_FUNCTION_UNREGISTERED */
export function userFunction(method: string, given: unknown): UserFunction {
	const { fn, captured } = unwrapClosure(given);
	if (typeof fn !== "function") throw invalid(method, `expected a function, not ${show(given)}`);
	try {
		const entry = requireFunction(fn, method);
		if ((entry.options.timeout ?? entry.options.runTimeout) !== undefined)
			warnOnce(
				`${method}: the timeout of ${entry.id} does not apply in a dataset, because a row is not a call; limit each partition with the option \`place: place().withRunTimeout(…)\`, or call the function with spawnFn in a closure`,
			);
		if (entry.service === undefined) return { entry, captured };
		throw invalid(method, `${entry.id} does not run in worker threads; call it with spawnFn in a closure`);
	} catch (cause) {
		if (!isSkeinError(cause, "SKEIN_FUNCTION_UNREGISTERED")) throw cause;
		const advice =
			fn.name === ""
				? 'this closure was not compiled, so other threads cannot run it. Start the program with Skein\'s source transform, for example with `skein run`. If the dataset comes from a parameter, a property or another module, state its type, imported from "skein/data": `const rows: Dataset<Row> = …`. A function declared with distributed(…) needs neither, and also works under Jest, which has no such transform'
				: `"${fn.name}" is not a distributed function. Call it in a closure, as in (row) => ${fn.name}(row), or declare it with distributed(…)`;
		throw new SkeinError("SKEIN_FUNCTION_UNREGISTERED", `${method}: ${advice}`, { details: { name: fn.name } });
	}
}

/** @throws SKEIN_DATA_INVALID, SKEIN_FUNCTION_UNREGISTERED */
export function userFold(initial: unknown, add: unknown, merge: unknown): Fold<UserFunction> {
	if (merge === undefined || typeof initial === "function")
		throw invalid(
			"reduce",
			"pass an initial value, a function that adds a row, and one that merges two results: reduce(0, (sum, row) => sum + row.cents, (a, b) => a + b)",
		);
	return { initial, add: userFunction("reduce", add), merge: userFunction("reduce", merge) };
}
