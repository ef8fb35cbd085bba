/**
 * Finds the file of a program. It always uses the node's own PATH and never the caller's. Otherwise the name of an
 * allowed program could lead to another file.
 */
import { accessSync, constants, lstatSync, statSync } from "node:fs";
import { delimiter, resolve } from "node:path";
import { platform, withSlashes } from "@skein/kernel";
import { openMounts } from "@skein/runtime/seam";
import { entersOwnMount, isInOwnMount } from "./own-mounts.js";

/**
 * @param program a name, or a path, which is relative to `cwd`
 * @returns undefined if there is no such executable file
 */
export function findProgram(program: string, cwd: string): string | undefined {
	const found = candidatesFor(program, cwd).find(canRun);
	// Node itself always exists, even if no PATH leads to it.
	return found ?? (program === "node" ? resolve(process.execPath) : undefined);
}

/**
 * The program's path, if it leads into a mount that this thread serves, where `findProgram` does not look.
 * @throws if that mount does not respond
 */
export async function findInOwnMount(program: string, cwd: string): Promise<string | undefined> {
	if (openMounts.size === 0) return undefined;
	for (const path of candidatesFor(program, cwd)) {
		if (await isInOwnMount(path)) return path;
		if (canRun(path)) break;
	}
	return undefined;
}

export const isPath = (program: string): boolean => withSlashes(program).includes("/");

/** Batch files cannot be started, so they come last. They are found only to say that. */
const WINDOWS_EXTENSIONS = [
	[".com", ".exe"],
	[".bat", ".cmd"],
];

/** The paths at which the program may be, in the order of the search. */
function candidatesFor(program: string, cwd: string): string[] {
	const paths = (isPath(program) ? [cwd] : searchPath()).map((directory) => resolve(directory, program));
	if (!platform.isWindows || /\.(?:com|exe|bat|cmd)$/i.test(program)) return paths;
	return WINDOWS_EXTENSIONS.flatMap((group) => paths.flatMap((path) => group.map((extension) => path + extension)));
}

function searchPath(): string[] {
	const { PATH = "" } = process.env;
	return (platform.isWindows ? PATH.replaceAll('"', "") : PATH)
		.split(delimiter)
		.filter((directory) => directory !== "");
}

function canRun(path: string): boolean {
	if (entersOwnMount(path)) return false;
	try {
		// Programs from the Microsoft Store are links that can be started, but not followed.
		if (platform.isWindows) return !lstatSync(path).isDirectory();
		accessSync(path, constants.X_OK);
		return statSync(path).isFile();
	} catch {
		return false;
	}
}
