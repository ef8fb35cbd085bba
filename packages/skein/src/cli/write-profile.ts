/** Writes the CPU profiles of threads into one file, and prints the hottest functions. */
import { accessSync, constants, writeFileSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { findPathOfUrl, isInside } from "@skein/kernel";
import { type HotFunction, hottestFunctions, mergeProfiles, type ThreadProfile } from "@skein/telemetry/profile";
import { UsageError } from "./parse-flags.js";
import { printTable, writeTime } from "./printing.js";

const MAX_HOT_FUNCTIONS = 10;

/**
 * Returns the name of the file. It is checked first, so that no profile is taken in vain.
 * @throws UsageError
 */
export function profileFile(wanted: string | undefined): string {
	const file = wanted ?? `skein-${new Date().toISOString().slice(0, 19).replaceAll(/[-:]/g, "")}.cpuprofile`;
	try {
		accessSync(dirname(resolve(file)), constants.W_OK);
	} catch (cause) {
		throw new UsageError(`cannot write ${file}: ${(cause as Error).message}`, { cause });
	}
	return file;
}

/** @param print prints one line of the summary */
export function writeProfile(threads: readonly ThreadProfile[], file: string, print: (line: string) => void): void {
	const profile = mergeProfiles(threads);
	try {
		writeFileSync(file, JSON.stringify(profile));
	} catch (cause) {
		throw new UsageError(`cannot write ${file}: ${(cause as Error).message}`, { cause });
	}
	printTable(hottestFunctions(profile, MAX_HOT_FUNCTIONS).map(rowOf), print);
	const nodes = new Set(threads.map(({ node }) => node));
	print(`\nwrote ${file}: ${countOf(threads.length, "thread")} in ${countOf(nodes.size, "process", "es")}`);
}

const countOf = (count: number, noun: string, plural = "s"): string => `${count} ${noun}${count === 1 ? "" : plural}`;

const rowOf = ({ frame: { functionName, url, lineNumber }, selfMs, share }: HotFunction): Record<string, string> => ({
	"self time": writeTime(selfMs),
	share: `${(share * 100).toFixed(1)}%`,
	function: functionName || "(anonymous)",
	location: url === "" ? "" : `${pathOf(url)}:${lineNumber + 1}`,
});

function pathOf(url: string): string {
	const path = findPathOfUrl(url);
	if (path === undefined) return url;
	return isInside(path, process.cwd()) ? relative("", path) : path;
}
