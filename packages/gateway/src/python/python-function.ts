/** Creates a stub for a function that a Python process serves, so that programs can call it like their own. */
import { type DistributedOptions, SkeinError } from "@skein/kernel";
import { realmFunctions } from "@skein/registry";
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
	// In a gateway, the process may have connected already. Its forwarder stays, and gets the options.
	const known = realmFunctions.findById(id)?.fn;
	const fn = known !== undefined && forwarders.has(known) ? known : elsewhere;
	return distributed({ ...options, ...needs, ...own }, fn as F);
}

/** The functions that forward calls to a process. A stub of `pythonFunction` has the same service, but only throws. */
export const forwarders = new WeakSet<object>();

/** Each function has its own service, because each process may serve different functions. */
export const serviceOf = (id: string): string => `python:${id}`;

/** The resource that one call requests. A node has as many units as its process runs concurrent calls. */
export const ONE_CALL = { python: 1 } as const;

/** Keeps work that the process cannot run off its node: programs, shared memory and actors. */
export const PYTHON_TAINT = "skein/python=true:NoSchedule";
