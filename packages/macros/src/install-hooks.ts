/** Adds the macro to this thread's module loader. */

import nodeModule, { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import { findGlobalFlag, platform, setGlobalFlag } from "@skein/kernel";
import { recordSources } from "./loaded-sources.js";
import type * as Names from "./names.js";
import { isTypeScript, isUserFile } from "./project/nearest-package.js";
import { MAY_READ_ARGUMENTS } from "./slice-query.js";

export interface InstallOptions {
	/** The URLs of the program's own entry files, in a thread that must not run them. */
	readonly slicedEntries?: readonly string[];
}

export async function installHooks({ slicedEntries = [] }: InstallOptions = {}): Promise<void> {
	const runtimeParents = [pathToFileURL(`${process.cwd()}/`).href, import.meta.url];
	recordSources();
	if (platform.isBun) return (await import("./loader/bun-plugin.js")).installBunPlugin(slicedEntries);
	if (slicedEntries.length > 0 && process.argv.length > 2) guardScripts();
	if (platform.isDeno) loadNative();
	const { createLoaderHooks } = await import("./loader/loader-hooks.js");
	nodeModule.registerHooks(createLoaderHooks({ slicedEntries, runtimeParents }));
}

/** As soon as there are hooks, Deno 2.9 takes native modules for text. So those that the hooks need are loaded before. */
function loadNative(): void {
	for (const name of ["oxc-parser", "oxc-resolver", "oxc-transform"]) require(name);
}

/** The part of CommonJS modules that loaders use, although Node's documentation does not describe it. */
interface ScriptModule extends NodeJS.Module {
	_compile(source: string, file: string, format: string): void;
}

const require = createRequire(import.meta.url);

/** Makes a thread skip what CommonJS does because of the program's arguments. A hook that returned source for it would change its `require`. */
function guardScripts(): void {
	const prototype = nodeModule.prototype as ScriptModule;
	const { _compile: compile } = prototype;
	prototype._compile = function (source, file, format) {
		const isExamined = isUserFile(file) && !isTypeScript(file) && MAY_READ_ARGUMENTS.test(source);
		const guarded = isExamined ? (require("@skein/macros/names") as typeof Names).guardScript(source, file) : source;
		return compile.call(this, guarded, file, format);
	};
}

/**
 * `skein run` passes settings for this process alone, such as its name, in an environment variable. They are moved to
 * where the configuration reads them, so that programs which this process starts do not inherit them.
 */
export function takeRunSettings(): void {
	const runSettings = findGlobalFlag("skein.orders") ?? process.env.SKEIN_ORDERS;
	if (runSettings !== undefined) setGlobalFlag("skein.orders", runSettings);
	delete process.env.SKEIN_ORDERS;
}
