/** Reads the options of `place()` for an actor, or for the children of a supervisor. */
import { warnOnce } from "@skein/kernel";
import type { Placer } from "@skein/runtime";
import { optionsOfPlacer, type PlacerOptions } from "@skein/runtime/seam";

/** Returns the options of the placer, and warns of those that do not apply to actors. */
export function placementOf(where: Placer, name: string): PlacerOptions {
	const options = optionsOfPlacer(where);
	if (options.logs === true) warnOfPlacer(name, "withLogs");
	if (options.labels !== undefined) warnOfPlacer(name, "withLabels");
	return options;
}

const warnOfPlacer = (name: string, method: string): void =>
	warnOnce(`${name}: ${method}() does not apply to an actor or its messages`, "SKEIN_FUNCTION_OPTIONS");
