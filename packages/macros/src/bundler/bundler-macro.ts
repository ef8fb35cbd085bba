/** What the plugins of all bundlers share: their options, the macro as they call it, and the imports of an entry. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import type { UnpluginBuildContext } from "unplugin";
import { nearestPackage } from "../project/nearest-package.js";
import { importsOf, TRACED } from "../reach/known-functions.js";
import { createSourceResolver } from "../reach/resolve-import.js";
import type { TransformInput, TransformResult } from "../transform-source.js";

/** What the plugin of a bundler says about a file: where threads find its functions, and which part of it they need. */
export type Placing = Pick<TransformInput, "slice" | "isForEffect" | "moduleUrl"> & {
	/** True if the imports of the file stay as they are, so that it needs codecs of its own. Default false. */
	readonly isAlone?: boolean;
	/** The entries of the program, if only threads get the result. */
	readonly entries?: ReadonlySet<string> | undefined;
};

/** `file` is an absolute path. */
export type BundlerMacro = (code: string, file: string, placing: Placing) => TransformResult | undefined;

/** The options of the bundler plugins. */
export interface BundlerOptions {
	/**
	 * Path of the `tsconfig.json` to read types from. With it, functions have contracts and generated codecs, and
	 * mistakes in their types are reported. It takes about a second. By default no types are read, and values are sent
	 * in the generic encoding.
	 */
	readonly types?: string;
}

/** A statement from which tracers such as `@vercel/nft` learn of a file for threads. `path` is relative to the output that gets it. */
export function tracerMark(path: string, isModule: boolean): string {
	const file = isModule
		? `new URL(${JSON.stringify(path)}, import.meta.url)`
		: `__dirname + ${JSON.stringify(`/${path}`)}`;
	return `\n;globalThis.${TRACED} = function () { return ${file}; };\n`;
}

/** Removes the query and the fragment from the id of a module. The name of a directory may contain `#`, which rspack 2 escapes. */
export const fileOf = (id: string): string => id.replace(/\?.*$|#[^/\\]*$/, "").replaceAll("\0#", "#");

/** Ids begin with the name of the package, so a module that the macro has changed is outdated when its `package.json` changes. */
export function watchPackage(bundler: Pick<UnpluginBuildContext, "addWatchFile">, file: string): void {
	const manifest = join(nearestPackage(file).folder, "package.json");
	if (existsSync(manifest)) bundler.addWatchFile(manifest);
}

/** Finds the program's own files that an entry imports without using a name from them. */
export function effectImports(entry: string, code: string): string[] {
	// A resolver caches which files exist, so it must not outlive a build.
	const resolve = createSourceResolver();
	const own = importsOf(entry, code).filter(({ specifier, isForEffect }) => isForEffect && specifier.startsWith("."));
	const found = own.flatMap(({ specifier }) => resolve(specifier, entry) ?? []);
	// Bundlers differ in whether they prefer a source or the JavaScript next to it.
	return found.flatMap((file) => [...new Set([file, file.replace(/tsx?$/, "js")])].filter(existsSync));
}
