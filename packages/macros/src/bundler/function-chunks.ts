/**
 * For Rollup, rolldown and vite. For each module in which functions are declared, the bundle gets one more file, which
 * threads load.
 *
 * That file has copies of the program's own modules. From an entry it has only the functions and what they need, so no
 * thread runs the program, whatever imports the entry. Libraries stay whole, and all these files share them.
 */
import { readFileSync } from "node:fs";
import { basename, extname, isAbsolute, normalize } from "node:path";
import { decodeText } from "@skein/kernel";
import MagicString from "magic-string";
import type { UnpluginOptions } from "unplugin";
import { warnOfSkippedStartUp } from "../diagnose/find-skipped-set-up.js";
import { CODEC_DIRECTORY } from "../emit/shared-codecs.js";
import { isUserFile } from "../project/nearest-package.js";
import { importsOf, mayHoldFunctions } from "../reach/known-functions.js";
import { DEFAULT_REGISTER_IMPORT } from "../scan-source.js";
import { type ServerModules, serveModules, threadEnvironment, type ViteServer } from "../served/serve-modules.js";
import { type BundledModule, findStartUpCode } from "./bundle-start-up.js";
import type { BundlerMacro } from "./bundler-macro.js";
import { effectImports, fileOf, watchPackage } from "./bundler-macro.js";
import { type InputOptions, inputFiles, isExternal, withFunctionFiles } from "./chunk-options.js";
import { urlPlaceholder, writeUrls } from "./chunk-urls.js";
import { isNitroStorage, refuseUnmountedKeys } from "./nitro-storage.js";
import { mayNameItself, OwnModules, registersClasses, relocateAll } from "./own-module.js";

/** The part of `this` in a bundler's hook that is used here. */
interface Bundler {
	addWatchFile(file: string): void;
	emitFile(chunk: { readonly type: "chunk"; readonly id: string; readonly name: string }): string;
	getFileName(reference: string): string;
	getModuleIds(): Iterable<string>;
	getModuleInfo(id: string): (BundledModule & { readonly meta: { skeinSource?: string } }) | null;
	load(module: { readonly id: string }): Promise<{ moduleSideEffects: unknown }>;
	resolve(
		source: string,
		importer: string,
		options: { readonly skipSelf: true },
	): Promise<{ readonly id: string; readonly external: unknown } | null>;
}

/**
 * The name of a copy that only this plugin knows. It keeps the extension of the original, because tools decide by it
 * how to treat a file.
 */
const COPY = /\.skein-functions(?=\.[cm]?[jt]sx?$)/;
const copyOf = (file: string): string => file.replace(/(?:\.skein-functions)?(?=\.[cm]?[jt]sx?$)/, ".skein-functions");
const originalOf = (id: string): string => id.replace(COPY, "");

/**
 * Ends the name of a module that only imports a library. The chunk of the library itself would not do for threads, because
 * it does not run CommonJS until that is required.
 */
const LIBRARY_ENTRY = ".skein-library.mjs";
const isVirtual = (id: string): boolean => COPY.test(id) || id.endsWith(LIBRARY_ENTRY);

/** While a version of vite that cannot serve threads serves the program, they load the user's files as they are. */
const UNSERVED = "?skein=module";

/** The module that Rollup's plugin for CommonJS puts in place of a `require` of an external module. */
const REQUIRED = /^\0(.+)\?commonjs-external$/;

/** A CommonJS entry with such a check stays whole in threads, as in 0.3. Its functions may rely on its other statements. */
const GUARDED = /\bisMainThread\b|\brequire\.main\b/;

const NITRO_PLUGINS = ["node-externals", "import-meta"];

/**
 * @param outside modules that match stay out of the bundle
 * @param printed the source locations of the set-up that this build has warned of
 */
export function functionChunks(macro: BundlerMacro, outside: RegExp, printed: Set<string>): Partial<UnpluginOptions> {
	/** These paths are normalized, as those of the resolver are. On Windows, the ids of vite have slashes instead. */
	const entries = new Set<string>();
	/** The entries, and those that stay whole. */
	const inputs = new Set<string>();
	/** For each entry, the files that it imports without using a name from them. */
	const effects = new Map<string, readonly string[]>();
	/** Nitro keeps packages external by itself, and copies only those into its output that its own plugin has seen. */
	let isNitro = false;
	let isBundledAgain = false;
	let isBuild = true;
	let isAlone = false;
	let server: ViteServer | undefined;
	let query: string | undefined;
	const withClasses = new Set<string>();
	/** Threads get a server of modules when the first function is found. */
	const servedUrl = (): string => {
		query ??= (server && serveModules(server)) ?? UNSERVED;
		return `import.meta.url + ${JSON.stringify(query)}`;
	};
	/** Returns source text for the URL or path of the file that threads load. */
	const urlOf = (file: string, bundler: Bundler): string => {
		const name = `${basename(file, extname(file))}-functions`;
		// A bundler makes one file of a module, however often it is asked. Several builds can use this plugin at once, and
		// each needs its own.
		return urlPlaceholder(bundler.emitFile({ type: "chunk", id: copyOf(file), name }));
	};
	let own = new OwnModules();
	const relocate = (code: string, file: string, bundler: Bundler): string =>
		own.moves(code, file, inputs) ? relocateAll(code, file, () => urlOf(file, bundler)) : code;
	/** A library has no copy. Threads load it through an entry that imports it. */
	const separateLibrary = (code: string, id: string, bundler: Bundler) => {
		if (!own.moves(code, id, inputs)) return undefined;
		const name = `${basename(id, extname(id))}-functions`;
		const url = urlPlaceholder(bundler.emitFile({ type: "chunk", id: id + LIBRARY_ENTRY, name }));
		return { code: relocateAll(code, id, () => url), map: null };
	};
	/** Without `esmExternals`, the plugin for CommonJS imports a default export, which the runtime does not have. */
	const requireRuntime = (code: string, specifier: string) => {
		if (!outside.test(specifier) || !code.startsWith("export { default } from")) return undefined;
		return { code: `import * as all from ${JSON.stringify(specifier)}; export default all;`, map: null };
	};
	const hooks = {
		async moduleParsed(this: unknown, { id }: { readonly id: string }): Promise<void> {
			if (!isNitro || !COPY.test(id)) return;
			const file = originalOf(id);
			await keepEffects(this as Bundler, file, sourceOf(this as Bundler, file));
		},
		buildEnd(this: unknown, error?: Error): void {
			const bundler = this as Bundler;
			if (isBuild && !error) {
				checkStartUp(bundler, isBundledAgain, printed);
				own.warnOfStaying([...withClasses].filter((id) => bundler.getModuleInfo(id) !== null));
			}
			own = new OwnModules();
		},
		renderChunk: {
			order: "post" as const,
			handler(this: unknown, code: string, { fileName }: { fileName: string }, { format }: { format: string }) {
				const fileNameOf = (reference: string): string => (this as Bundler).getFileName(reference);
				return writeUrls(code, { fileName, format, isBundledAgain, fileNameOf }) as never;
			},
		},
		options({ external, plugins }: { readonly external?: unknown; readonly plugins?: unknown }): undefined {
			const names = [plugins].flat().map((one) => (one as { name?: string } | undefined)?.name);
			isNitro = NITRO_PLUGINS.every((name) => names.includes(name));
			isAlone = isExternal(external, `./${CODEC_DIRECTORY}/0000000000000000.js`);
		},
		// Nitro would put its helpers into one chunk with the server, which a thread would then start again.
		outputOptions: (options: object) =>
			({ ...withFunctionFiles(options), ...(isNitro && { manualChunks: undefined }) }) as never,
	};
	const addEntry = (file: string, code: string): void => {
		entries.add(file);
		inputs.add(file);
		effects.set(file, effectImports(file, code));
	};
	return {
		// The bundler reads entries in any order, and the plugin for CommonJS puts modules of its own in their place.
		buildStart(options?: InputOptions) {
			for (const file of isBuild ? inputFiles(options) : []) {
				const code = decodeText(readFileSync(file));
				if (GUARDED.test(code)) inputs.add(file);
				else addEntry(file, code);
			}
		},
		async resolveId(this: unknown, id, importer) {
			if (outside.test(id)) return isBuild && !isNitro ? { id, external: true } : undefined;
			if (isVirtual(id)) return id;
			if (importer === undefined || !COPY.test(importer)) return undefined;
			const found = await (this as Bundler).resolve(id, importer, { skipSelf: true });
			return found === null || found.external || !isUserFile(found.id) ? (found as never) : copyOf(found.id);
		},
		loadInclude: isVirtual,
		async load(this: unknown, id) {
			// As an export, the library stays whole even if its package says that it has no side effects.
			if (!COPY.test(id)) return `export * as library from ${JSON.stringify(id.slice(0, -LIBRARY_ENTRY.length))};`;
			const bundler = this as Bundler;
			const file = originalOf(id);
			await bundler.load({ id: file });
			const code = relocate(sourceOf(bundler, file), file, bundler);
			const path = normalize(file);
			const transformed = macro(code, path, {
				isAlone,
				entries,
				slice: entries.has(path),
				isForEffect: [...effects.values()].some((files) => files.includes(path)),
				moduleUrl: () => urlOf(file, bundler),
			});
			return (
				transformed ?? {
					code,
					map: new MagicString(code).generateMap({ source: file, includeContent: true, hires: true }),
				}
			);
		},
		transformInclude: (id) =>
			isBuild && (REQUIRED.test(id) || isNitroStorage(id) || (isAbsolute(id) && mayHoldFunctions(id))),
		transform(this: unknown, code, id) {
			if (isVirtual(id)) return undefined;
			if (isNitroStorage(id)) return { code: refuseUnmountedKeys(code), map: null };
			if (REQUIRED.test(id)) return requireRuntime(code, id.replace(REQUIRED, "$1"));
			const file = fileOf(id);
			if (!isUserFile(file)) return separateLibrary(code, id, this as Bundler);
			if (!isBuild) return macro(code, file, { moduleUrl: servedUrl, isAlone: true });
			const path = normalize(file);
			if (id !== file) return macro(code, path, { isAlone });
			const bundler = this as Bundler;
			const module = bundler.getModuleInfo(id);
			if (module !== null) module.meta.skeinSource = code;
			if (module?.isEntry === true) addEntry(path, code);
			const moved = relocate(code, file, bundler);
			const transformed = macro(moved, path, { moduleUrl: () => urlOf(file, bundler), isAlone });
			if (registersClasses(transformed?.code ?? "")) withClasses.add(file);
			else withClasses.delete(file);
			if (transformed !== undefined) watchPackage(bundler, file);
			return transformed ?? (moved === code ? undefined : { code: moved, map: null });
		},
		rollup: {
			...hooks,
			// Entries are recognised in `transform`, and a cache may come from any earlier build, also with another instance of this plugin.
			// A module must also register the same ids as its copy, which is never cached.
			// Whether a module that names itself moves depends on other modules.
			shouldTransformCachedModule({ id, code, meta }) {
				const isEntry = this.getModuleInfo(id)?.isEntry === true;
				return isEntry || code.includes(DEFAULT_REGISTER_IMPORT) || mayNameItself(meta.skeinSource ?? code) || null;
			},
		},
		rolldown: hooks as never,
		vite: {
			...(hooks as object),
			config: (given, { command }) => (command === "serve" ? threadEnvironment(given as ServerModules) : undefined),
			configResolved({ command, plugins }) {
				isBundledAgain = plugins.some(({ name }) => name.startsWith("vite-plugin-sveltekit"));
				isBuild = command === "build";
			},
			configureServer(started) {
				server = started as ViteServer;
				query = undefined;
			},
		},
	};
}

/**
 * The source of a loaded module, as `transform` got it. It is stored with the module, because the bundler may take that from the
 * cache of a build before the last one.
 */
const sourceOf = (bundler: Bundler, file: string): string =>
	bundler.getModuleInfo(file)?.meta.skeinSource ?? decodeText(readFileSync(file));

function checkStartUp(bundler: Bundler, isSvelteKit: boolean, printed: Set<string>): void {
	const ids = [...bundler.getModuleIds()];
	if (!ids.some((id) => COPY.test(id))) return;
	const modules = new Map(
		ids.flatMap((id): [string, BundledModule][] => {
			const module = bundler.getModuleInfo(id);
			return module === null ? [] : [[id, module]];
		}),
	);
	const starts = ids.filter((id) => COPY.test(id) && modules.get(id)?.isEntry);
	const functions = new Map(starts.map((id) => [originalOf(id), id]));
	for (const code of findStartUpCode({ modules, functions, isSvelteKit, originalOf }))
		warnOfSkippedStartUp(code, printed);
}

/** Nitro removes `import "./set-up"`, which is the way to get set-up into threads. This keeps it, also for the main thread. */
async function keepEffects(bundler: Bundler, file: string, code: string): Promise<void> {
	for (const { specifier, isForEffect } of importsOf(file, code)) {
		const found = isForEffect === true ? await bundler.resolve(specifier, file, { skipSelf: true }) : null;
		if (found === null || found.external || !isUserFile(found.id)) continue;
		for (const id of [found.id, copyOf(found.id)]) (await bundler.load({ id })).moduleSideEffects = true;
	}
}
