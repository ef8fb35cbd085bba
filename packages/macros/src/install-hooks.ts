/** Adds the macro to this thread's module loader, in the way that this version of Node offers. */

import nodeModule, { createRequire } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import { findGlobalFlag, platform, setGlobalFlag } from "@skein/kernel";
import { logFile, logLink } from "./load-log.js";
import { readSource, recordSources } from "./loaded-sources.js";
import type { LoadedSource, SourceLoader } from "./loader/load-source.js";
import type { HookOptions, LoaderHooks } from "./loader/loader-hooks.js";
import type * as Names from "./names.js";
import { isTypeScript, isUserFile } from "./project/nearest-package.js";
import { createSpecifierRules } from "./reach/resolve-import.js";
import { MAY_READ_ARGUMENTS } from "./slice-query.js";

export interface InstallOptions {
	/** The URLs of the program's own entry files, in a thread that must not run them. */
	readonly slicedEntries?: readonly string[];
}

/** Since Node 22 there are hooks that run on the importing thread. Node 26 deprecates the other kind. */
type RegisterHooks = (hooks: LoaderHooks) => void;

export async function installHooks({ slicedEntries = [] }: InstallOptions = {}): Promise<void> {
	const options: HookOptions = {
		slicedEntries,
		runtimeParents: [pathToFileURL(`${process.cwd()}/`).href, import.meta.url],
	};
	recordSources();
	if (platform.isBun) return (await import("./loader/bun-plugin.js")).installBunPlugin(slicedEntries);
	if (slicedEntries.length > 0 && process.argv.length > 2) guardScripts();
	const { registerHooks } = nodeModule as { registerHooks?: RegisterHooks };
	if (registerHooks === undefined) {
		hookRequire({ inThread: slicedEntries.length > 0 });
		nodeModule.register(new URL("./loader-thread.js", import.meta.url), { data: options });
		return;
	}
	if (platform.isDeno) loadNative();
	const { createLoaderHooks } = await import("./loader/loader-hooks.js");
	registerHooks(createLoaderHooks(options));
}

/** As soon as there are hooks, Deno 2.9 takes native modules for text. So those that the hooks need are loaded before. */
function loadNative(): void {
	for (const name of ["oxc-parser", "oxc-resolver", "oxc-transform"]) require(name);
}

/** The part of CommonJS modules that loaders use, although Node's documentation does not describe it. */
interface ScriptModule extends NodeJS.Module {
	_compile(source: string, file: string, format: string): void;
}
interface ScriptLoader {
	readonly _extensions: Record<string, (module: ScriptModule, file: string) => void>;
	_resolveFilename(request: string, parent: NodeJS.Module | undefined, ...more: unknown[]): string;
}

const Script = nodeModule as unknown as ScriptLoader;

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
 * Applies the macro to files that are loaded with `require`, and makes TypeScript work there, on a version of Node whose
 * hooks see only `import`. It uses Node's mechanism for other file types.
 */
function hookRequire(options: { readonly inThread: boolean }): void {
	let loader: SourceLoader | undefined;
	const load = (file: string, known: "commonjs" | undefined): LoadedSource | undefined => {
		// This is loaded with the first such file, because most programs never need it.
		loader ??= (require("@skein/macros/names") as typeof Names).createSourceLoader(options);
		return loader(pathToFileURL(file).href, { format: known, isForEffect: false, isEntry: false });
	};
	for (const extension of [".ts", ".tsx", ".mts", ".cts"]) {
		Script._extensions[extension] = (module, file) => {
			const { source, format } = load(file, undefined)!;
			module._compile(source, file, format);
		};
	}
	const loadScript = Script._extensions[".js"]!;
	Script._extensions[".js"] = (module, file) => {
		const isOurs = isUserFile(file) && /skein|@distributed|@actor/.test(readSource(file).toString("latin1"));
		const loaded = isOurs ? load(file, "commonjs") : undefined;
		if (loaded?.format === "commonjs") module._compile(loaded.source, file, "commonjs");
		else loadScript(module, file);
	};
	const rules = createSpecifierRules();
	const resolve = Script._resolveFilename;
	Script._resolveFilename = (request, parent, ...more) => {
		const from = parent?.filename == null ? undefined : pathToFileURL(parent.filename).href;
		const find = (specifier: string): string => {
			const file = resolve(specifier.startsWith("file:") ? fileURLToPath(specifier) : specifier, parent, ...more);
			logFile(file);
			logLink(request, from, file);
			return file;
		};
		try {
			return find(rules.before(request, from, "require"));
		} catch (error) {
			const found = rules.after(request, from, "require");
			if (found === undefined) throw error;
			return find(found);
		}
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
