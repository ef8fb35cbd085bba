/** Finds the registration of a function. If there is none, it throws an error that says how to register the function. */
import { findGlobalFlag, SkeinError, setGlobalFlag } from "@skein/kernel";
import { type CallSite, readCallSite } from "./call-site.js";
import { findDeclaration, findFunction, listUnnamed, registerFunction } from "./function-registry.js";
import { type FunctionTable, realmFunctions } from "./function-table.js";
import type { AnyFunction, RegisteredFunction } from "./registration.js";

/** @throws SKEIN_FUNCTION_UNREGISTERED, SKEIN_FUNCTION_UNNAMED, SKEIN_FUNCTION_DUPLICATE, and the macro's errors for a file */
export function requireFunction(
	fn: AnyFunction,
	caller: string,
	functions: FunctionTable = realmFunctions,
): RegisteredFunction {
	const entry = functions.find(fn) ?? nameFunction(fn);
	if (entry !== undefined) return entry;
	if (typeof fn !== "function") {
		throw new SkeinError(
			"SKEIN_FUNCTION_UNREGISTERED",
			`${caller}: the first argument is ${fn === null ? "null" : typeof fn}, not a distributed function`,
		);
	}
	const name = fn.name === "" ? "an anonymous function" : `"${fn.name}"`;
	throw new SkeinError(
		"SKEIN_FUNCTION_UNREGISTERED",
		[
			`${caller}: ${name} has no id, so no other thread could find it. Three ways to fix it:`,
			"  1. declare it at the top level of its module: export const f = distributed((…) => …); or, together with 2, /** @distributed */ function f(…) {}",
			"  2. run the program with Skein's source transform: node --import skein/register app.ts, skein run app.ts, or skein/vitest in tests; only the transform sees that tag, decorators, and functions written where they are spawned, in modules that import from skein",
			'  3. without a build step: distributed({ id: "my-app/f", module: import.meta.url }, fn); under Jest, which has no such transform, use distributed(…) as in 1',
		].join("\n"),
		{ details: { name: fn.name } },
	);
}

export interface UnnamedFunction {
	/** The options of a function may contain an id without a module. */
	readonly id: string | undefined;
	/** The source text of the function, as it runs. */
	readonly text: string;
	readonly site: CallSite;
}

export interface FoundName {
	readonly id: string;
	readonly fullId?: string | undefined;
	/** The URL of the file that contains the call. */
	readonly module: string;
	readonly line: number;
}

/** Returns one result for each function, in the same order. Throws if two functions have the same id. */
export type NameFinder = (unnamed: readonly UnnamedFunction[]) => readonly (FoundName | SkeinError)[];

const refusals = new WeakMap<AnyFunction, SkeinError>();
let find: NameFinder | undefined;
let prepare: (() => Promise<void>) | undefined;

/** @param load loads what the finder needs. Without this, the finder loads it when it is called. */
export function useNameFinder(finder: NameFinder, load?: () => Promise<void>): void {
	find = finder;
	prepare = load;
}

/**
 * Loads what `nameFunctions` needs, for callers that can await it. If a thread is stopped while it loads modules with `require`,
 * Node.js may abort the whole process.
 */
export async function prepareNames(): Promise<void> {
	if (listUnnamed().length > 0) await prepare?.();
}

/** Whether some functions of this program got their ids from the source text. Threads then need the macro, too. */
export const hasFoundNames = (): boolean => findGlobalFlag("skein.found-names") === true;

/**
 * Gives ids to functions that `distributed()` got and that no macro has named. The ids come from the positions of the
 * calls.
 *
 * This package cannot parse source text. A package that can provides a `NameFinder`, which is called only if such a
 * function exists and somebody wants to run it.
 * Names all functions that have no id yet and can be named.
 * @throws SKEIN_MACRO_CLASH
 */
export function nameFunctions(): void {
	const unnamed = listUnnamed().flatMap((fn) => {
		const { options, site } = findDeclaration(fn) ?? {};
		const position = refusals.has(fn) || site === undefined ? undefined : readCallSite(site);
		return position === undefined
			? []
			: [{ fn, id: options?.id, text: Function.prototype.toString.call(fn), site: position }];
	});
	if (find === undefined || unnamed.length === 0) return;
	for (const [at, name] of find(unnamed).entries()) {
		const { fn } = unnamed[at]!;
		if (name instanceof SkeinError) refusals.set(fn, name);
		// Threads load the module through the macro, which inserts the checkpoints.
		else registerFunction(fn, { ...name, hasCheckpoints: true });
		setGlobalFlag("skein.found-names", true);
	}
}

/** @throws SKEIN_FUNCTION_UNNAMED, SKEIN_FUNCTION_DUPLICATE, and the macro's errors for the file */
function nameFunction(fn: AnyFunction): RegisteredFunction | undefined {
	nameFunctions();
	const refusal = refusals.get(fn);
	if (refusal !== undefined) throw refusal;
	return findFunction(fn);
}
