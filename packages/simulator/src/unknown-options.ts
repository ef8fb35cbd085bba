/** Test runners check no types, so a misspelled option would silently weaken a test. */
import { nearestName, warnOnce } from "@skein/kernel";

export function warnOfUnknownOptions(fn: string, options: object, known: readonly string[]): void {
	for (const [name, value] of Object.entries(options)) {
		if (value === undefined || known.includes(name)) continue;
		const nearest = nearestName(name, known);
		const hint = nearest === undefined ? `the options are ${known.join(", ")}` : `did you mean "${nearest}"?`;
		warnOnce(`${fn}: unknown option "${name}" is ignored; ${hint}`, "SKEIN_CONFIG_UNKNOWN_KEY");
	}
}
