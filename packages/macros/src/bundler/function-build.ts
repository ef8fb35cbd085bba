/**
 * For esbuild. When the program is built, a second build writes the file `skein-functions` next to it. That file has the
 * modules in which functions are declared. From the program's entries it has only the functions and what they need,
 * wherever the entries are imported.
 */
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { decodeText } from "@skein/kernel";
import type { EsbuildPlugin, UnpluginBuildContext, UnpluginOptions } from "unplugin";
import { runCheck } from "../diagnose/run-check.js";
import { isUserFile } from "../project/nearest-package.js";
import { importsOf, mayHoldFunctions } from "../reach/known-functions.js";
import { createImportResolver } from "../reach/resolve-import.js";
import { scanSource } from "../scan-source.js";
import type { BundlerMacro } from "./bundler-macro.js";
import { effectImports, fileOf, tracerMark } from "./bundler-macro.js";
import { warnOfOtherBuilds } from "./other-builds.js";
import { OwnModules, registersClasses, relocateAll, relocateExplicit } from "./own-module.js";

type Build = Parameters<EsbuildPlugin["setup"]>[0];
type BuildOptions = Build["initialOptions"];

/** What the macro needs to know in the second build. */
interface Entries {
	readonly files: ReadonlySet<string>;
	/** The files that the entries import without using a name from them. */
	readonly effects: ReadonlySet<string>;
	/** The options of the first build. */
	readonly program: BuildOptions;
}

/** Stands for `import.meta.url`, which would make esbuild read a CommonJS file as an ES module. */
const OUTPUT_URL = "__skein_output_url";

/** Modules that match `outside` stay out of the bundle. */
export function functionBuild(macro: BundlerMacro, outside: RegExp): Partial<UnpluginOptions> {
	const secondBuilds = new WeakMap<object, Entries>();
	const withFunctions = new Set<string>();
	const withClasses = new Set<string>();
	/** For each running build of a program. */
	const ownModules = new WeakMap<BuildOptions, OwnModules>();
	const fileForThreads = (file: string, { initialOptions }: Build): string => {
		withFunctions.add(file);
		return functionsUrl(initialOptions);
	};
	/** Returns undefined unless the module names itself and moves to the file for threads. */
	const relocate = (code: string, file: string, build: Build): string | undefined => {
		const options = secondBuilds.get(build)?.program ?? build.initialOptions;
		if (ownModules.get(options)?.moves(code, file, searchedEntries(options)) !== true) return undefined;
		return relocateAll(code, file, () => fileForThreads(file, build));
	};
	/** Loads the installed modules that move. The macro does not run for them. */
	const loadLibraries = (build: Build): void =>
		build.onLoad({ filter: /node_modules/, namespace: "file" }, ({ path }) => {
			if (isUserFile(path) || !mayHoldFunctions(path) || !existsSync(path)) return undefined;
			const code = decodeText(readFileSync(path));
			if (registersClasses(code)) withClasses.add(path);
			const moved = relocate(code, path, build);
			return moved === undefined ? undefined : { contents: moved + markOf(build.initialOptions), loader: "default" };
		});
	const again = ({ name, setup }: EsbuildPlugin, entries: Entries): EsbuildPlugin => ({
		name,
		setup(build) {
			// Other plugins have already run their steps before and after the build for the program. One of them might
			// empty the output directory, for example.
			const quiet = { ...build, onStart() {}, onEnd() {}, onDispose() {} };
			secondBuilds.set(quiet, entries);
			return setup(quiet);
		},
	});
	return {
		resolveId: (id) => (outside.test(id) ? { id, external: true } : undefined),
		transform(this: UnpluginBuildContext, given, id) {
			const { build } = this.getNativeBuildContext!() as unknown as { build: Build };
			const file = fileOf(id);
			const entries = secondBuilds.get(build);
			const isAlone = build.initialOptions.bundle !== true;
			const moved = relocate(given, file, build);
			const code = moved ?? withOwnPath(given, file, build.initialOptions);
			const transformed = macro(code, file, {
				slice: entries?.files.has(file),
				isForEffect: entries?.effects.has(file),
				entries: entries?.files,
				isAlone,
				moduleUrl() {
					// Without a bundle there is no second build, and threads load the module itself.
					if (isAlone) return build.initialOptions.format === "cjs" ? "__filename" : "import.meta.url";
					return fileForThreads(file, build);
				},
			});
			if (registersClasses(transformed?.code ?? given)) withClasses.add(file);
			else withClasses.delete(file);
			if (transformed === undefined && moved !== undefined) return moved + markOf(build.initialOptions);
			if (transformed === undefined) return code === given ? undefined : code;
			// esbuild reads a source as a URL, in which `#` begins a fragment. It resolves a name against the file's directory.
			transformed.map.sources = [basename(file).replace(/[%#]/g, encodeURIComponent)];
			if (isAlone || !withFunctions.has(file)) return transformed;
			return { ...transformed, code: transformed.code + markOf(build.initialOptions) };
		},
		esbuild: {
			setup(build) {
				const { initialOptions: options } = build;
				if (!secondBuilds.has(build)) build.onStart(() => ({ warnings: checkStdin(options) }));
				if (options.bundle !== true) return;
				loadLibraries(build);
				if (secondBuilds.has(build)) return;
				options.metafile = true;
				build.onStart(() => void ownModules.set(options, new OwnModules()));
				const url = options.define?.["import.meta.url"] ?? "import.meta.url";
				if (fileName(options).endsWith(".mjs")) options.define = { ...options.define, [OUTPUT_URL]: url };
				build.onEnd(async ({ metafile, outputFiles }) => {
					// The build has failed.
					if (metafile === undefined) return;
					// esbuild gives paths relative to the real directory.
					const root = realpathSync(resolve(options.absWorkingDir ?? ""));
					const absolute = (file: string): string => resolve(root, file);
					const inputs = Object.keys(metafile.inputs).map(absolute);
					const modules = inputs.filter((file) => withFunctions.has(file));
					if (modules.length === 0) return;
					ownModules.get(options)!.warnOfStaying(inputs.filter((file) => withClasses.has(file)));
					const outputs = Object.entries(metafile.outputs).filter(
						([file, { entryPoint }]) =>
							/\.[cm]?js$/.test(file) || (entryPoint !== undefined && isUserFile(absolute(entryPoint))),
					);
					const starts = outputs.flatMap(([, { entryPoint }]) => entryPoint ?? []);
					// `stdin` and the virtual modules of plugins are not files.
					const onDisk = starts.map(absolute).filter((file) => existsSync(file));
					const files = options.splitting === true ? onlyConfigured(options, root, onDisk) : onDisk;
					const effects = files.flatMap((file) => effectImports(file, decodeText(readFileSync(file))));
					const entries = { files: new Set(files), effects: new Set(effects), program: options };
					const plugins = (options.plugins ?? []).map((plugin) => again(plugin, entries));
					for (const directory of new Set(outputs.map(([file]) => dirname(file)))) {
						const transformed = await build.esbuild.build(secondBuild({ ...options, plugins }, modules, directory));
						outputFiles?.push(...(transformed.outputFiles ?? []));
						const own = Object.keys(metafile.outputs).map(absolute);
						warnOfOtherBuilds(absolute(join(directory, fileName(options))), own);
					}
				});
			},
		},
	};
}

/**
 * With `splitting`, esbuild also reports the modules that are imported on demand as entries. This removes them, unless
 * the options have an entry that does not lead to one file, such as a pattern.
 */
function onlyConfigured(options: BuildOptions, root: string, files: string[]): string[] {
	const configured = configuredEntries(options, root);
	return configured.every((file) => files.includes(file)) ? configured : files;
}

/** An entry that does not lead to one file gives an empty string. */
function configuredEntries({ entryPoints = [] }: BuildOptions, root: string): string[] {
	const find = createImportResolver();
	return Object.values<string | { in: string }>(entryPoints).map(
		(one) => find(resolve(root, typeof one === "string" ? one : one.in), join(root, "entry.js")) ?? "",
	);
}

/** In CommonJS output, `import.meta.url` is undefined, and an actor with that as its `module` would not be registered. */
function withOwnPath(code: string, file: string, options: BuildOptions): string {
	const isDefined = Object.keys(options.define ?? {}).some((one) => one.startsWith("import.meta"));
	if (options.bundle !== true || isDefined || !fileName(options).endsWith(".cjs")) return code;
	return relocateExplicit(code, file, () => "__filename", "import.meta.url");
}

/** The files from which the program is searched. This finds them only when it is iterated. */
function* searchedEntries(options: BuildOptions): Iterable<string> {
	const root = resolve(options.absWorkingDir ?? "");
	yield* configuredEntries(options, root).filter((file) => file !== "");
	if (options.stdin === undefined) return;
	const { code, file } = stdinOf(options.stdin, root);
	const find = createImportResolver();
	const imported = importsOf(file, code).flatMap(({ specifier, kind }) => find(specifier, file, kind) ?? []);
	yield* imported.filter(mayHoldFunctions);
}

/** esbuild shows the text of `stdin` to no plugin, and the second build could not import it. */
function checkStdin(options: BuildOptions): { text: string }[] {
	if (options.stdin === undefined) return [];
	const { code, file } = stdinOf(options.stdin, resolve(options.absWorkingDir ?? ""));
	const scanned = runCheck(file, () => scanSource({ code, file, packageName: "", leavesStrays: true }));
	if (scanned === undefined) return [];
	const isPlain =
		scanned.sendables.length === 0 && scanned.found.every(({ registration }) => registration.how === "itself");
	if (isPlain && !new OwnModules().moves(code, file, searchedEntries(options))) return [];
	const text =
		"the text of `stdin` has distributed functions, actors or sendable classes, which threads may not find, because esbuild lets no plugin transform that text; move them to a file, and import it";
	return [{ text }];
}

/** The text of `stdin`, and a path from which its imports are resolved. */
function stdinOf({ contents, resolveDir = "", loader }: NonNullable<BuildOptions["stdin"]>, root: string) {
	const extension = loader === "ts" || loader === "tsx" || loader === "jsx" ? loader : "js";
	const code = typeof contents === "string" ? contents : decodeText(contents);
	return { code, file: resolve(root, resolveDir, `stdin.${extension}`) };
}

const fileName = ({ format, platform }: BuildOptions): string =>
	`skein-functions.${format === "cjs" || (format === undefined && platform === "node") ? "cjs" : "mjs"}`;

/** Source text of an expression for the URL or path of that file. */
function functionsUrl(options: BuildOptions): string {
	const name = fileName(options);
	const own = name.endsWith(".cjs") ? "__filename" : OUTPUT_URL;
	return `${own}.replace(/[^\\/\\\\]*$/, ${JSON.stringify(name)})`;
}

function markOf(options: BuildOptions): string {
	const name = fileName(options);
	return tracerMark(name, name.endsWith(".mjs")).replace("import.meta.url", OUTPUT_URL);
}

function secondBuild(options: BuildOptions, modules: readonly string[], directory: string): BuildOptions {
	const { entryPoints: _, outdir: _1, outExtension: _2, entryNames: _3, splitting: _4, ...others } = options;
	return {
		...others,
		stdin: {
			// As exports, modules stay whole even if their package says that they have no side effects. They register functions.
			contents: modules.map((file, at) => `export * as module${at} from ${JSON.stringify(file)};`).join("\n"),
			sourcefile: "skein-functions-entry.js",
			resolveDir: resolve(options.absWorkingDir ?? ""),
		},
		outfile: join(directory, fileName(options)),
	};
}
