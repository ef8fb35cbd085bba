/**
 * Rewrites registrations that name their own module. In a bundle, that would be the program's file, all of which threads
 * would run, or a path on the machine that has built it. Lines keep their numbers.
 */
import MagicString from "magic-string";
import { runCheck } from "../diagnose/run-check.js";
import { topLevelConstants } from "../find/top-level.js";
import { knownFunctions } from "../reach/known-functions.js";
import { scanSource } from "../scan-source.js";
import type { Span } from "../source/position.js";
import { unwrapExpression } from "../source/syntax-node.js";
import { withClassNames } from "../transform-source.js";

/** Returns source text for the file for threads. `own` is `import.meta.url` or `__filename`. */
type Relocate = (own: string) => string;

/** Where the registrations that `skein build` has written name their own module. */
const OWN_MODULE =
	/(?<=, module: )(?:import\.meta\.url|__filename)(?=, line: \d)|(?<=registerClasses\)?\(\{ module: )(?:import\.meta\.url|__filename)/g;

/** The expressions for the URL or path of the module in which they are. */
const OWN_LOCATION = /^(?:import\.meta\.(?:url|filename)|__filename|(?:[\w$]+\.)?fileURLToPath\(import\.meta\.url\))$/;

export const mayNameItself = (code: string): boolean =>
	/\bmodule["']?\s*[:,}]/.test(code) && /import\.meta\.(?:url|filename)|__filename/.test(code);

/** For a module that `skein build` has written. */
export const relocateBuilt = (code: string, file: string, relocate: Relocate): string =>
	withClassNames(code, file).replace(OWN_MODULE, relocate);

/**
 * For functions and actors whose explicit `module` is their own.
 * @param only if given, other expressions than this one stay
 */
export function relocateExplicit(code: string, file: string, relocate: Relocate, only?: string): string {
	const text = new MagicString(code);
	for (const { start, end, own } of explicitModules(code, file)) {
		const stated = code.slice(start, end);
		if (only !== undefined && stated !== only) continue;
		const isShorthand = stated === "module" && !code.slice(0, start).trimEnd().endsWith(":");
		text.update(start, end, `${isShorthand ? "module: " : ""}${relocate(own)}`);
	}
	return text.toString();
}

export const relocateAll = (code: string, file: string, relocate: Relocate): string =>
	relocateExplicit(relocateBuilt(code, file, relocate), file, relocate);

/** The values of `module` that name the module itself, directly or through a top-level constant. */
function explicitModules(code: string, file: string): (Span & { readonly own: string })[] {
	if (!mayNameItself(code)) return [];
	const scanned = runCheck(file, () => scanSource({ code, file, packageName: "", leavesStrays: true }));
	if (scanned === undefined) return [];
	const constants = new Map<string, string | undefined>();
	const ownOf = ({ start, end }: Span): string | undefined => {
		const text = code.slice(start, end);
		if (!OWN_LOCATION.test(text)) return constants.get(text);
		return text === "__filename" ? text : "import.meta.url";
	};
	for (const { id, init } of topLevelConstants(scanned.module.program))
		if (id.type === "Identifier") constants.set(id.name, ownOf(unwrapExpression(init)));
	return scanned.found.flatMap(({ registration }) => {
		if (registration.how !== "itself") return [];
		const { start, end } = registration.module;
		const own = ownOf(registration.module);
		return own === undefined ? [] : [{ start, end, own }];
	});
}

/**
 * Decides for one build where threads load the modules that name themselves. These stay in the program's file, which
 * some programs deploy alone. They move only if the program calls `sendable`, because a thread that loads both that file
 * and the file for threads would get each class twice. They do not move where a slice would miss them, because threads
 * load all of the program's file if another file starts the program, and such programs rely on its statements.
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
