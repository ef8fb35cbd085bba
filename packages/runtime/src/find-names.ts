/**
 * Finds the files of the program itself, and gives functions their names in a program that runs without the macro. The
 * code that reads their source is loaded only if there is such a function. It is loaded synchronously, because
 * `spawnFn` cannot wait.
 */

import { realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { isAbsolute } from "node:path";
import { pathToFileURL } from "node:url";
import { isMainThread } from "node:worker_threads";
import { isSkeinError, mainScript } from "@skein/kernel";
import type * as Names from "@skein/macros/names";
import { SLICE_QUERY } from "@skein/macros/slice-query";
import { type NameFinder, nameFunctions } from "@skein/registry";

const require = createRequire(import.meta.url);
let finder: NameFinder | undefined;

export const findNames: NameFinder = (unnamed) => {
	finder ??= (require("@skein/macros/names") as typeof Names).createNameFinder(programFiles());
	return finder(unnamed);
};

export async function loadNameFinder(): Promise<void> {
	const names = (await import(import.meta.resolve("@skein/macros/names"))) as typeof Names;
	finder ??= names.createNameFinder(programFiles());
}

/**
 * Names the functions for other nodes, which know functions only by name. A function without a name can be used only by
 * this program, and spawning it elsewhere fails with the reason.
 */
export function nameOffered(): void {
	try {
		nameFunctions();
	} catch (error) {
		if (!isSkeinError(error)) throw error;
	}
}

/**
 * Finds the files of the program itself. Threads load functions from these files as slices, without the top-level
 * statements. For a program, this is the file that it was started with. For a node, these are its entries.
 * Returns URLs.
 */
export function programFiles(entries: readonly string[] = [mainScript() ?? ""]): ReadonlySet<string> {
	return new Set(isMainThread ? entries.flatMap(realUrl) : []);
}

function realUrl(file: string): string[] {
	try {
		return file === "" ? [] : [pathToFileURL(realpathSync(file)).href];
	} catch {
		return [];
	}
}

/** What a thread imports instead of `module`. This is a URL, or a path if the module has `__filename`. */
export function sliced(module: string, program: ReadonlySet<string>): string {
	const url = isAbsolute(module) ? pathToFileURL(module).href : module;
	return program.has(url) ? `${url}${SLICE_QUERY}` : url;
}
