/** Warns of options that a function ignores, such as misspelled ones. Earlier releases accepted them, so they are not refused. */
import { warnOnce } from "../warn-once.js";
import { nearestName } from "./nearest-name.js";

const warnOfIgnored = (problem: string, hint: string): void =>
	warnOnce(`${problem} is ignored; ${hint}`, "SKEIN_FUNCTION_OPTIONS");

/**
 * Returns a check that warns once in each thread for each function and option. An option that is `undefined` counts as absent.
 * @param known has every option, so that the compiler notices a missing one
 * @param report replaces the warning. A new function throws here
 */
export function unknownOptionCheck<T>(
	known: Record<keyof T, true>,
	report = warnOfIgnored,
): (options: T | undefined, caller: string) => void {
	const names = Object.keys(known);
	const warn = (problem: string, name?: string): void => {
		const nearest = name && nearestName(name, names);
		const hint = `${nearest ? `did you mean "${nearest}"? It` : "it"} takes ${names.join(", ")}`;
		report(problem, hint);
	};
	return (options, caller) => {
		if (options === undefined) return;
		if (typeof options !== "object") return warn(`${caller}: a ${typeof options} in place of the options object`);
		for (const name in options)
			if (!Object.hasOwn(known, name) && options[name] !== undefined) warn(`${caller}: unknown option "${name}"`, name);
	};
}
