/**
 * Rewrites registrations that name their own module. In a bundle, that would be the program's file, all of which threads
 * would run, or a path on the machine that has built it. Lines keep their numbers.
 */
import MagicString from "magic-string";
import { scanSource } from "../scan-source.js";
import { withClassNames } from "../transform-source.js";

/** Returns source text for the file for threads. `own` is `import.meta.url` or `__filename`. */
type Relocate = (own: string) => string;

/** Where the registrations that `skein build` has written name their own module. */
const OWN_MODULE =
	/(?<=, module: )(?:import\.meta\.url|__filename)(?=, line: \d)|(?<=registerClasses\)?\(\{ module: )(?:import\.meta\.url|__filename)/g;

export const namesOwnModule = (code: string): boolean => code.search(OWN_MODULE) >= 0;

/** For a module that `skein build` has written. */
export const relocateBuilt = (code: string, file: string, relocate: Relocate): string =>
	withClassNames(code, file).replace(OWN_MODULE, relocate);

/**
 * For functions and actors with an explicit `module: import.meta.url`, in CommonJS output. Elsewhere such a module names the
 * program's file, which some programs deploy alone.
 */
export function relocateExplicit(code: string, file: string, location: string): string {
	if (!/\bmodule["']?\s*:\s*import\.meta\.url/.test(code)) return code;
	const text = new MagicString(code);
	for (const { registration } of scanSource({ code, file, packageName: "", leavesStrays: true })?.found ?? []) {
		if (registration.how !== "itself") continue;
		const { start, end } = registration.module;
		if (code.slice(start, end) === "import.meta.url") text.update(start, end, location);
	}
	return text.toString();
}
