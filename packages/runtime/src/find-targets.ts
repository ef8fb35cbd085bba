/** Finds what threads must load for the functions and actor classes that `Runtime.warmUp` is given. */
import { type AnyFunction, type FunctionTable, findActor, requireFunction } from "@skein/registry";

/**
 * Returns their indexes in the table. Functions that a service handles need no thread.
 * @throws SKEIN_FUNCTION_UNREGISTERED
 */
export const findTargets = (functions: readonly AnyFunction[], table: FunctionTable): number[] =>
	functions
		.map((fn) => requireFunction(findActor(fn)?.entry ?? fn, "warmUp", table))
		.filter(({ service }) => service === undefined)
		.map(({ index }) => index);
