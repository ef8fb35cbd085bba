/** Decides at build time whether the threads of a bundle get the program's arguments. */
import { basename } from "node:path";
import { runCheck } from "../diagnose/run-check.js";
import { ArgumentCheck } from "../reach/argument-check.js";
import { createImportResolver, createSourceResolver } from "../reach/resolve-import.js";
import { argumentsMark, UNPARSED } from "../slice-query.js";

/**
 * Returns a function that gives the mark for a module with functions. It caches files, so it must not outlive a build.
 *
 * If a source has JavaScript next to it, the bundler's options and plugins decide which one it takes. So both are checked.
 */
export function createArgumentsMarker(entries: readonly string[]): (file: string) => string {
	const [findSource, findLoaded] = [createSourceResolver(), createImportResolver()];
	let hasBoth = false;
	const ofSources = new ArgumentCheck(entries, (...request) => {
		const source = findSource(...request);
		hasBoth ||= source !== findLoaded(...request);
		return source;
	});
	const ofLoaded = new ArgumentCheck(entries, findLoaded);
	const findPlace = (file: string): string | undefined => {
		const found = [ofSources.inModules([file])];
		if (hasBoth) found.push(ofLoaded.inModules([file]));
		const [unparsed] = found.flatMap((one) => one.unparsed);
		return found.flatMap((one) => one.repeated)[0] ?? (unparsed && UNPARSED + unparsed);
	};
	// Threads get no arguments if it is unknown what they would do with them.
	return (file) =>
		runCheck(file, () => argumentsMark(findPlace(file))) ??
		argumentsMark(`${basename(file)} (a file that could not be checked)`);
}
