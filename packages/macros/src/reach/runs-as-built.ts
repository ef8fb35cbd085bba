/**
 * Decides whether Node can run a module without Skein's loader, with the same result as with it. In doubt it says no,
 * because that costs only time.
 */
import { existsSync } from "node:fs";
import { isBuiltin } from "node:module";
import { basename, dirname, join } from "node:path";
import type { ScannedSource } from "../scan-source.js";
import type { ImportKind } from "./resolve-import.js";

const JAVASCRIPT = /\.[cm]?js$/;
/** Such an import may name any file, also one in TypeScript. */
export const COMPUTED_IMPORT = /\b(?:import|require)\s*\((?!\s*"[^"]*"\s*\)|\s*'[^']*'\s*\))/;
/** A package as a whole, or an entry of Skein. */
const PACKAGE = /^(?:(?:@[^/]+\/)?[^./#@][^/]*|skein\/.*)$/;

/** Whether `skein build` has written the file, and has left nothing for the macro to do. */
export function isBuilt(file: string, code: string, scanned: ScannedSource | undefined): boolean {
	const isDone = scanned === undefined || scanned.registering.size > 0;
	return isDone && JAVASCRIPT.test(file) && !COMPUTED_IMPORT.test(code) && isInOutput(dirname(file));
}

const isInOutput = (directory: string): boolean =>
	existsSync(join(directory, "skein.manifest.json")) ||
	(directory !== dirname(directory) && isInOutput(dirname(directory)));

/**
 * Whether Node finds and loads an import by its own rules. The loader also adds extensions, and reads JSON and TypeScript.
 * @param file where the loader would find it
 */
export function isPlainImport(specifier: string, kind: ImportKind, file: string | undefined): boolean {
	if (file === undefined) return isBuiltin(specifier);
	return (
		JAVASCRIPT.test(file) && (kind === "require" || PACKAGE.test(specifier) || basename(specifier) === basename(file))
	);
}
