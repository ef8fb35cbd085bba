/**
 * Finds the file of a program. It always uses the node's own PATH and never the caller's. Otherwise the name of an
 * allowed program could lead to another file.
 */
import { accessSync, constants, statSync } from "node:fs";
import { realpath } from "node:fs/promises";
import { delimiter, resolve } from "node:path";
import { openMounts } from "@skein/runtime/seam";

/**
 * @param program a name, or a path, which is relative to `cwd`
 * @returns undefined if there is no such executable file
 */
export function findProgram(program: string, cwd: string): string | undefined {
	const found = candidatesFor(program, cwd).find(canRun);
	// Node itself always exists, even if no PATH leads to it.
	return found ?? (program === "node" ? process.execPath : undefined);
}

/** The program's path, if it leads into a mount that this thread serves, where `findProgram` cannot look. */
export async function findInOwnMount(program: string, cwd: string): Promise<string | undefined> {
	if (openMounts.size === 0) return undefined;
	for (const path of candidatesFor(program, cwd)) {
		if (await isInOwnMount(path)) return path;
		if ((await findRealPath(path)) !== undefined && canRun(path)) break;
	}
	return undefined;
}

/** False for a path that does not exist. */
export async function isInOwnMount(path: string): Promise<boolean> {
	const real = openMounts.size === 0 ? undefined : await findRealPath(path);
	if (real === undefined) return false;
	for (const mount of openMounts)
		if (`${real}/`.startsWith(`${await findRealPath(mount.metrics().folder)}/`)) return true;
	return false;
}

let lookups: Promise<string | undefined> = Promise.resolve(undefined);

/** One at a time: each holds one of libuv's four pool threads until the mount replies, which may need another. */
function findRealPath(path: string): Promise<string | undefined> {
	lookups = lookups.then(() => realpath(path)).catch(() => undefined);
	return lookups;
}

function candidatesFor(program: string, cwd: string): string[] {
	if (program.includes("/")) return [resolve(cwd, program)];
	const folders = (process.env.PATH ?? "").split(delimiter).filter((folder) => folder !== "");
	return folders.map((folder) => resolve(folder, program));
}

function canRun(path: string): boolean {
	try {
		accessSync(path, constants.X_OK);
		return statSync(path).isFile();
	} catch {
		return false;
	}
}
