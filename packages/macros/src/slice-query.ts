/** The queries in a URL that ask for a part of a module. */

/** For a thread: only the functions and what they need. */
export const SLICE_QUERY = "?skein=functions";

export const sliceAsked = (url: string): boolean => /[?&]skein=functions(?:[&#]|$)/.test(url);

/**
 * For a module that the program's entry imports without using a name from it. A thread loads it without the program's
 * own work.
 */
export const EFFECT_QUERY = "?skein=effect";

/** Most modules do not read the command line, and are not examined for it. */
export const MAY_READ_ARGUMENTS = /\bargv\b|parseArgs|["'](?:commander|@commander-js|yargs|cac|meow|arg)["'/]/;

/**
 * The sources of a bundle are examined when it is built, and its files for threads get this statement.
 * @param repeated the location of an action that threads would repeat if they had the program's arguments
 */
export const argumentsMark = (repeated = ""): string =>
	`\n;globalThis.__skeinArguments = "skein-arguments:${repeated.replace(/["'`\\]/g, "/")}";`;

/** Comes before the location in a mark if a function reads a parser there that no thread has run. */
export const UNPARSED = "unparsed ";

export function findingsOfMarks(marks: readonly string[]): { repeated: string[]; unparsed: string[] } {
	const places = [...new Set(marks)].filter(Boolean);
	return {
		repeated: places.filter((one) => !one.startsWith(UNPARSED)),
		unparsed: places.filter((one) => one.startsWith(UNPARSED)).map((one) => one.slice(UNPARSED.length)),
	};
}

/** Has an empty string for each mark without a location. */
export const readArgumentsMarks = (code: string): string[] =>
	Array.from(code.matchAll(/__skeinArguments\s*=\s*["'`]skein-arguments:([^"'`]*)/g), ([, place]) => place!);
