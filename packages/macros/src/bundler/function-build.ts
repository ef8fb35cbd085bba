/**
 * For esbuild. When the program is built, a second build writes the file `skein-functions` next to it. That file has the
 * modules in which functions are declared. From the program's entries it has only the functions and what they need,
 * wherever the entries are imported.
 */
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { decodeText } from "@skein/kernel";
import type { EsbuildPlugin, UnpluginBuildContext, UnpluginOptions } from "unplugin";
import { isUserFile } from "../project/nearest-package.js";
import { knownFunctions, mayHoldFunctions } from "../reach/known-functions.js";
import { createImportResolver } from "../reach/resolve-import.js";
import type { BundlerMacro } from "./bundler-macro.js";
import { effectImports, fileOf, tracerMark } from "./bundler-macro.js";
import { warnOfOtherBuilds } from "./other-builds.js";
import { namesOwnModule, relocateBuilt } from "./own-module.js";

type Build = Parameters<EsbuildPlugin["setup"]>[0];
type BuildOptions = Build["initialOptions"];

/** What the macro needs to know in the second build. */
interface Entries {
	readonly files: ReadonlySet<string>;
	/** The files that the entries import without using a name from them. */
	readonly effects: ReadonlySet<string>;
}

/** Stands for `import.meta.url`, which would make esbuild read a CommonJS file as an ES module. */
const OUTPUT_URL = "__skein_output_url";

/** Modules that match `outside` stay out of the bundle. */
export function functionBuild(macro: BundlerMacro, outside: RegExp): Partial<UnpluginOptions> {
	const secondBuilds = new WeakMap<object, Entries>();
	const withFunctions = new Set<string>();
	/** Whether the program of each running build calls `sendable`. */
	const withClasses = new WeakMap<BuildOptions, boolean>();
	const hasClasses = (options: BuildOptions): boolean => {
		if (!withClasses.has(options)) {
			const entries = configuredEntries(options, resolve(options.absWorkingDir ?? "")).filter((file) => file !== "");
			withClasses.set(options, knownFunctions(entries).classModules.length > 0);
		}
		return withClasses.get(options)!;
	};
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
		// Other plugins do not get to load a file that is included.
		transformInclude(id) {
			const file = fileOf(id);
			return mayHoldFunctions(file) && existsSync(file) && namesOwnModule(decodeText(readFileSync(file)));
		},
		transform(this: UnpluginBuildContext, given, id) {
			const { build } = this.getNativeBuildContext!() as unknown as { build: Build };
			const file = fileOf(id);
			const entries = secondBuilds.get(build);
			const isAlone = build.initialOptions.bundle !== true;
			const fileForThreads = (): string => {
				withFunctions.add(file);
				return functionsUrl(build.initialOptions);
			};
			// Without sendable classes, threads can load a built module from the program's file, which some programs deploy alone.
			const isMoved = !isAlone && namesOwnModule(given) && (entries !== undefined || hasClasses(build.initialOptions));
			const code = isMoved ? relocateBuilt(given, file, fileForThreads) : given;
			const relocated = code === given ? undefined : code + markOf(build.initialOptions);
			if (!isUserFile(file)) return relocated;
			const made = macro(code, file, {
				slice: entries?.files.has(file),
				isForEffect: entries?.effects.has(file),
				entries: entries?.files,
				isAlone,
				moduleUrl() {
					// Without a bundle there is no second build, and threads load the module itself.
					if (isAlone) return build.initialOptions.format === "cjs" ? "__filename" : "import.meta.url";
					return fileForThreads();
				},
			});
			if (made === undefined) return relocated;
			// esbuild reads a source as a URL, in which `#` begins a fragment. It resolves a name against the file's directory.
			made.map.sources = [basename(file).replace(/[%#]/g, encodeURIComponent)];
			if (isAlone || !withFunctions.has(file)) return made;
			return { ...made, code: made.code + markOf(build.initialOptions) };
		},
		esbuild: {
			setup(build) {
				const { initialOptions: options } = build;
				if (options.bundle !== true || secondBuilds.has(build)) return;
				options.metafile = true;
				build.onStart(() => void withClasses.delete(options));
				const url = options.define?.["import.meta.url"] ?? "import.meta.url";
				if (fileName(options).endsWith(".mjs")) options.define = { ...options.define, [OUTPUT_URL]: url };
				build.onEnd(async ({ metafile, outputFiles }) => {
					// The build has failed.
					if (metafile === undefined) return;
					// esbuild gives paths relative to the real directory.
					const root = realpathSync(resolve(options.absWorkingDir ?? ""));
					const absolute = (file: string): string => resolve(root, file);
					const modules = Object.keys(metafile.inputs)
						.map(absolute)
						.filter((file) => withFunctions.has(file));
					if (modules.length === 0) return;
					const outputs = Object.entries(metafile.outputs).filter(
						([file, { entryPoint }]) =>
							/\.[cm]?js$/.test(file) || (entryPoint !== undefined && isUserFile(absolute(entryPoint))),
					);
					const starts = outputs.flatMap(([, { entryPoint }]) => entryPoint ?? []);
					// `stdin` and the virtual modules of plugins are not files.
					const onDisk = starts.map(absolute).filter((file) => existsSync(file));
					const files = options.splitting === true ? onlyConfigured(options, root, onDisk) : onDisk;
					const effects = files.flatMap((file) => effectImports(file, decodeText(readFileSync(file))));
					const entries = { files: new Set(files), effects: new Set(effects) };
					const plugins = (options.plugins ?? []).map((plugin) => again(plugin, entries));
					for (const directory of new Set(outputs.map(([file]) => dirname(file)))) {
						const made = await build.esbuild.build(secondBuild({ ...options, plugins }, modules, directory));
						outputFiles?.push(...(made.outputFiles ?? []));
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
