/** Stands for a function that a Python process serves, so that programs can call it like their own. */
import { type DistributedOptions, SkeinError } from "@skein/kernel";
import { distributed } from "@skein/runtime/seam";

/** The options of `pythonFunction`: those of `distributed` that apply to a function in Python. */
export interface PythonFunctionOptions
	extends Omit<DistributedOptions, "id" | "module" | "aliases" | "version" | "service" | "checkpoints"> {}

/**
 * Declares a function that is implemented in Python, so that `spawnFn` can call it.
 *
 * @typeParam F the type of the function. It is not checked against what Python returns
 * @param id the id from the Python side: `@skein.function("vision/embed")`
 * @throws SKEIN_FUNCTION_OPTIONS, SKEIN_FUNCTION_DUPLICATE
 * @example
 * const embed = pythonFunction<(texts: string[]) => Float32Array>("vision/embed", { gpu: 1 });
 * const vector = await spawnFn(embed, ["to be"]);
 */
// biome-ignore lint/suspicious/noExplicitAny: any function may be served
export function pythonFunction<F extends (...args: any[]) => unknown>(
	id: string,
	options: PythonFunctionOptions = {},
): F {
	const { resources, tolerations = [] } = options;
	const elsewhere = (): never => {
		throw new SkeinError("SKEIN_FUNCTION_UNKNOWN", `${id} runs in Python; call it with spawnFn or spawnStream`);
	};
	const own = { id, module: import.meta.url, service: serviceOf(id) };
	const needs = { resources: { ...resources, ...ONE_CALL }, tolerations: [...tolerations, PYTHON_TAINT] };
	return distributed({ ...options, ...needs, ...own }, elsewhere as unknown as F);
}

/** Each function has a service of its own, because every process serves other functions. */
export const serviceOf = (id: string): string => `python:${id}`;

/** What each call holds of its node, which has as many of it as the process runs calls at once. */
export const ONE_CALL = { python: 1 } as const;

/** Keeps away what would run in place of the process: programs, memory and actors. */
export const PYTHON_TAINT = "skein/python=true:NoSchedule";
