/**
 * Rewrites registrations that name their own module. In a bundle, that would be the program's file, all of which threads
 * would run, or a path on the machine that has built it. Lines keep their numbers.
 */
import MagicString from "magic-string";
import { runCheck } from "../diagnose/run-check.js";
import { knownFunctions } from "../reach/known-functions.js";
import { scanSource } from "../scan-source.js";
import type { Span } from "../source/position.js";
import { withClassNames } from "../transform-source.js";

/** Returns source text for the file for threads. `own` is `import.meta.url` or `__filename`. */
type Relocate = (own: string) => string;

/** Where the registrations that `skein build` has written name their own module. */
const OWN_MODULE =
	/(?<=, module: )(?:import\.meta\.url|__filename)(?=, line: \d)|(?<=registerClasses\)?\(\{ module: )(?:import\.meta\.url|__filename)/g;

export const mayNameItself = (code: string): boolean =>
	/\bmodule["']?\s*:\s*(?:import\.meta\.url|__filename)/.test(code);

/** For a module that `skein build` has written. */
export const relocateBuilt = (code: string, file: string, relocate: Relocate): string =>
	withClassNames(code, file).replace(OWN_MODULE, relocate);

/** For functions and actors with an explicit `module: import.meta.url` or `module: __filename`. */
export function relocateExplicit(code: string, file: string, relocate: Relocate): string {
	const text = new MagicString(code);
	for (const { start, end } of explicitModules(code, file)) text.update(start, end, relocate(code.slice(start, end)));
	return text.toString();
}

export const relocateAll = (code: string, file: string, relocate: Relocate): string =>
	relocateExplicit(relocateBuilt(code, file, relocate), file, relocate);

function explicitModules(code: string, file: string): Span[] {
	if (!mayNameItself(code)) return [];
	const found = runCheck(file, () => scanSource({ code, file, packageName: "", leavesStrays: true }))?.found ?? [];
	return found
		.flatMap(({ registration }) => (registration.how === "itself" ? [registration.module] : []))
		.filter(({ start, end }) => /^(?:import\.meta\.url|__filename)$/.test(code.slice(start, end)));
}

/**
 * Decides for one build where threads load the modules that name themselves. These stay in the program's file, which
 * some programs deploy alone. They move only if the program calls `sendable`, because a thread that loads both that file
 * and the file for threads would get each class twice.
 */
export class OwnModules {
	readonly #hasClasses = new Map<string, boolean>();
	readonly #staying = new Set<string>();

	/** @param entries the absolute paths from which the program is searched for calls of `sendable` */
	moves(code: string, file: string, entries: Iterable<string>): boolean {
		if (code.search(OWN_MODULE) < 0 && explicitModules(code, file).length === 0) return false;
		if ([...entries].some((entry) => this.#leadsToClasses(entry))) return true;
		this.#staying.add(file);
		return false;
	}

	/**
	 * The search lacks the bundler's aliases and plugins, so it can miss a class.
	 * @param classModules the bundled modules that call `sendable`
	 */
	warnOfStaying([classes]: readonly string[]): void {
		if (classes === undefined) return;
		for (const file of this.#staying) {
			console.warn(
				`skein: threads may fail to load the functions of ${file}, which state their own \`module\`, because only the bundler finds the call of sendable in ${classes}; remove \`module\` from their options, or import the second file by a relative path from an entry that is a file`,
			);
		}
	}

	#leadsToClasses(entry: string): boolean {
		if (!this.#hasClasses.has(entry)) {
			const known = runCheck(entry, () => knownFunctions([entry]));
			this.#hasClasses.set(entry, known !== undefined && known.classModules.length > 0);
		}
		return this.#hasClasses.get(entry)!;
	}
}

/** Whether the macro has registered calls of `sendable` in this code. */
export const registersClasses = (code: string): boolean => code.includes("__skein_registerClasses(");
