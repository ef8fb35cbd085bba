/** The distributed functions that an engine knows. They are those of this realm, or others in a simulated cluster. */

import { SkeinError } from "@skein/kernel";
import {
	findFunction,
	findFunctionById,
	listFunctions,
	onFunctionRegistered,
	type RegistrationInfo,
	registerFunction,
} from "./function-registry.js";
import { type AnyFunction, isOnlyNamed, type RegisteredFunction } from "./registration.js";

export interface FunctionTable {
	/** All functions. The position of a function is its index, and the list only grows. */
	readonly list: readonly RegisteredFunction[];
	/** The registration of exactly this function. */
	find(fn: AnyFunction): RegisteredFunction | undefined;
	/** The registration of an id or an alias. */
	findById(id: string): RegisteredFunction | undefined;
	/** @throws SKEIN_FUNCTION_DUPLICATE, SKEIN_FUNCTION_OPTIONS, SKEIN_CONFIG_INVALID */
	register<F extends AnyFunction>(fn: F, info: RegistrationInfo): F;
	/** Calls `listener` for each later registration, until the returned function is called. */
	onRegistered(listener: (added: RegisteredFunction) => void): () => void;
}

export const realmFunctions: FunctionTable = {
	list: listFunctions(),
	find: findFunction,
	findById: findFunctionById,
	register: registerFunction,
	onRegistered: onFunctionRegistered,
};

const bySyntax = new WeakSet<AnyFunction>();
const withoutOptions = new WeakSet<AnyFunction>();

export interface ElsewhereOptions {
	/** True if only the syntax was read, so that the function may have options that it did not show. Default false. */
	readonly bySyntax?: boolean;
	/** Default: the table of this realm. */
	readonly functions?: FunctionTable;
}

/**
 * Registers functions that this thread knows but does not load: a node offers them, and its threads import their
 * modules when the functions are called. If only the syntax of such a function was read, the first thread that loads
 * and calls it corrects what is registered here.
 * @throws SKEIN_FUNCTION_DUPLICATE, SKEIN_FUNCTION_OPTIONS, SKEIN_CONFIG_INVALID
 */
export function registerElsewhere(info: RegistrationInfo, options: ElsewhereOptions = {}): void {
	const elsewhere = (): never => {
		throw new SkeinError("SKEIN_FUNCTION_UNKNOWN", `${info.id} is loaded only in worker threads`);
	};
	if (options.bySyntax === true) bySyntax.add(elsewhere);
	(options.functions ?? realmFunctions).register(elsewhere, { ...info, isElsewhere: true });
}

/** The function runs here, but its options are those with which the first thread that calls it has declared it. */
export function learnOptionsOf(fn: AnyFunction): void {
	withoutOptions.add(fn);
}

/**
 * Adopts a registration that a thread reports. If the one here is already complete, that one is returned. A report from another
 * process applies only to a function that is unknown here.
 */
export function learnFunction(info: RegistrationInfo, functions: FunctionTable = realmFunctions): RegisteredFunction {
	const known = functions.findById(info.id);
	if (known !== undefined && info.isForeign === true) return known;
	if (known !== undefined && withoutOptions.delete(known.fn)) functions.register(known.fn, info);
	else if (known === undefined || bySyntax.has(known.fn) || isOnlyNamed(known)) registerElsewhere(info, { functions });
	else return known;
	return functions.findById(info.id)!;
}
