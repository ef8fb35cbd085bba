/**
 * For webpack and rspack. The modules in which functions are declared become an additional entry, and the runtime stays
 * out of the bundle.
 *
 * That entry is a layer, which has copies of all its modules. From the program's entries it has only the functions and
 * what they need.
 */
import { readFileSync } from "node:fs";
import { extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { decodeText } from "@skein/kernel";
import type { UnpluginBuildContext, UnpluginOptions } from "unplugin";
import { isTypeScript, isUserFile } from "../project/nearest-package.js";
import { type KnownFunctions, knownFunctions } from "../reach/known-functions.js";
import { createImportResolver, createSourceResolver, type ImportResolver } from "../reach/resolve-import.js";
import type { BundlerMacro } from "./bundler-macro.js";
import { effectImports, fileOf, watchPackage } from "./bundler-macro.js";
import { type Compilation, leadToFunctions, type OutputCompiler } from "./emitted-paths.js";
import { warnOfOtherBuilds } from "./other-builds.js";
import { relocateAll, relocateBuilt, relocateExplicit } from "./own-module.js";

/** The part of the compilers' interface that is used here. */
interface Compiler extends OutputCompiler {
	readonly watchMode?: boolean;
	readonly outputPath: string;
	readonly options: {
		entry: Entries | (() => Entries | Promise<Entries>);
		context?: string;
		resolve?: { extensions?: string[]; extensionAlias?: Record<string, string | string[]> };
		externals?: unknown;
		externalsType?: string;
		output: { module?: boolean };
		experiments?: { outputModule?: boolean; layers?: boolean };
		node?: false | Record<string, unknown>;
		module: { parser?: Record<string, unknown> };
	};
}

type Entries = Readonly<
	Record<string, { readonly import?: readonly string[]; readonly filename?: string; readonly layer?: string }>
>;

/** What a loader can read about the module that it loads. */
interface LoaderView {
	readonly loaderContext?: {
		readonly _module?: { readonly layer?: string | null };
		cacheable(isCacheable: boolean): void;
	};
}

const NAME = "skein-functions";

/** Modules that match `outside` stay out of the bundle. */
export function functionEntry(macro: BundlerMacro, outside: RegExp): Partial<UnpluginOptions> {
	let moduleUrl = "";
	const program: ProgramFiles = { entries: new Set(), effects: new Set(), modules: new Set(), hasClasses: false };
	const withFunctions = new Set<string>();
	// CommonJS has no `import.meta`, also if the output is an ES module.
	const relocate = (own: string): string => moduleUrl.replace("import.meta.url", own);
	const relocateOwn = (given: string, file: string): string => {
		if (program.hasClasses) return relocateAll(given, file, relocate);
		// An explicit module names the program's file, which some programs deploy alone. But in CommonJS output,
		// `import.meta.url` would become the path of the source.
		const code = relocateBuilt(given, file, (own) =>
			ifDeployed(relocate(own), moduleUrl.includes("import.meta.url") ? own : "__filename"),
		);
		if (moduleUrl.includes("import.meta.url")) return code;
		return relocateExplicit(code, file, relocate, "import.meta.url");
	};
	const apply = (compiler: object): void => {
		warnOfMissedModules(compiler as Compiler, withFunctions);
		moduleUrl = keepApart(compiler as Compiler, outside, program);
	};
	return {
		transformInclude: (id) => program.modules.has(fileOf(id)),
		transform(this: UnpluginBuildContext, given, id) {
			const file = fileOf(id);
			const code = program.modules.has(file) ? relocateOwn(given, file) : given;
			const relocated = code === given ? undefined : code;
			if (!isUserFile(file)) return relocated;
			const { loaderContext } = (this.getNativeBuildContext?.() ?? {}) as LoaderView;
			const isApart = loaderContext?._module?.layer === NAME;
			// The imports of the entries decide what a copy runs.
			if (isApart) for (const entry of program.entries) this.addWatchFile(entry);
			if (!isApart) withFunctions.delete(file);
			const transformed = macro(code, file, {
				slice: isApart && program.entries.has(file),
				isForEffect: isApart && program.effects.has(file),
				entries: isApart ? program.entries : undefined,
				moduleUrl(isScript) {
					withFunctions.add(file);
					return isScript ? relocate("__filename") : moduleUrl;
				},
			});
			if (transformed === undefined) return relocated;
			watchPackage(this, file);
			// Whether threads get the program's arguments depends on all the modules that this one imports.
			if (isApart) loaderContext!.cacheable(false);
			return transformed;
		},
		webpack: apply,
		rspack: apply,
	};
}

/** Source text for `url` if that file is deployed, and otherwise for `own`. */
const ifDeployed = (url: string, own: string): string =>
	`[${url}].find((file) => globalThis.process.getBuiltinModule("fs").existsSync(file.startsWith("file:") ? new globalThis.URL(file) : file)) || ${own}`;

interface ProgramFiles {
	readonly entries: Set<string>;
	/** The files that the entries import without using a name from them. */
	readonly effects: Set<string>;
	/** The modules of the entry for threads. Some may be installed. */
	readonly modules: Set<string>;
	/** Whether one of them calls `sendable`. */
	hasClasses: boolean;
}

/**
 * Returns source text for the URL or path of the functions, as code in the output finds it. Fills `program` when a
 * build starts.
 */
function keepApart(compiler: Compiler, outside: RegExp, program: ProgramFiles): string {
	const { options } = compiler;
	const given = options.externals;
	// These bundlers write CommonJS unless they are configured otherwise.
	const isModule = options.output.module ?? options.experiments?.outputModule ?? false;
	options.externals = [...(given === undefined ? [] : [given].flat()), keepOutside(outside, isModule)];
	const filename = `${NAME}.${isModule ? "mjs" : "cjs"}`;
	keepLocation(options, isModule);
	leadToFunctions(compiler, filename);
	compiler.hooks.afterEmit.tap("skein", (compilation) => {
		const written = compilation.getAssets().map(({ name }) => join(compiler.outputPath, fileOf(name)));
		const file = join(compiler.outputPath, filename);
		if (written.includes(file)) warnOfOtherBuilds(file, written);
	});
	options.experiments = { ...options.experiments, layers: true };
	const entries = options.entry;
	const reporting = errorReporter(compiler);
	options.entry = async () => {
		const own = typeof entries === "function" ? await entries() : entries;
		const resolve = resolverLike(options.resolve);
		const files = filesOf(own, options.context ?? "", resolve);
		program.entries.clear();
		program.effects.clear();
		for (const file of files) {
			program.entries.add(file);
			for (const one of effectImports(file, decodeText(readFileSync(file)))) program.effects.add(one);
		}
		const known = reporting(() => knownFunctions(files, resolve));
		const modules = known === undefined ? [] : modulesOf(known);
		program.hasClasses = known !== undefined && known.classModules.length > 0;
		program.modules.clear();
		for (const file of modules) program.modules.add(file);
		return modules.length === 0 ? own : { ...own, [NAME]: { import: modules, filename, layer: NAME } };
	};
	// This is not `new URL(…)`, because the bundlers would copy such a file.
	return `${isModule ? "import.meta.url" : "__filename"}.replace(/[^\\/\\\\]*$/, ${JSON.stringify(filename)})`;
}

/** If an entry throws, a watcher stops watching permanently. So in watch mode, the error becomes one of the compilation. */
function errorReporter(compiler: Compiler): <Result>(run: () => Result) => Result | undefined {
	let current: Compilation;
	compiler.hooks.thisCompilation.tap("skein", (compilation) => {
		current = compilation;
	});
	return (run) => {
		try {
			return run();
		} catch (error) {
			if (compiler.watchMode !== true) throw error;
			current.errors.push(error);
			return undefined;
		}
	};
}

/** The entry for threads is chosen before the bundler resolves imports, by rules that lack its `alias` and its plugins. */
function warnOfMissedModules({ hooks }: Compiler, withFunctions: ReadonlySet<string>): void {
	hooks.thisCompilation.tap("skein", (compilation) => {
		compilation.hooks.finishModules.tap("skein", (modules) => {
			const [inProgram, inThreads] = [new Set<string>(), new Set<string>()];
			for (const { resource = "", layer } of modules) (layer === NAME ? inThreads : inProgram).add(fileOf(resource));
			for (const file of withFunctions) {
				if (!inProgram.has(file) || inThreads.has(file)) continue;
				const message = `${file} has distributed functions that threads cannot load, because only the bundler finds this module; import it by a relative path, or add its alias to \`paths\` in tsconfig.json`;
				compilation.warnings.push(new Error(message));
			}
		});
	});
}

/** The code needs the real location of the output, and not that of the source or an invented one. */
function keepLocation(options: Compiler["options"], isModule: boolean): void {
	if (!isModule) {
		if (options.node !== false) options.node = { __filename: false, ...options.node };
		return;
	}
	const parser = options.module.parser ?? {};
	options.module.parser = {
		...parser,
		javascript: { ...(parser.javascript as object | undefined), importMeta: false },
	};
}

/** If a source has JavaScript next to it, this takes the one that the bundler's options prefer. */
function resolverLike({ extensions = [], extensionAlias = {} }: Compiler["options"]["resolve"] = {}): ImportResolver {
	const [ofSources, ofLoader] = [createSourceResolver(), createImportResolver()];
	return (specifier, from, kind) => {
		const order = /\.[cm]?jsx?$/.test(specifier) ? [extensionAlias[extname(specifier)] ?? []].flat() : extensions;
		const first = order.find((one) => /^\.[cm]?[jt]s$/.test(one)) ?? "";
		return (isTypeScript(first) ? ofSources : ofLoader)(specifier, from, kind);
	};
}

function filesOf(entries: Entries, directory: string, resolve: ImportResolver): string[] {
	const requests = Object.values(entries).flatMap((entry) => entry.import ?? []);
	return requests.flatMap((request) => resolve(request, join(directory, "entry.js")) ?? []).filter(isUserFile);
}

/** The modules in which functions are declared, or which call `sendable`. */
function modulesOf({ functions, classModules }: KnownFunctions): string[] {
	const urls = [...functions.map(({ module }) => module), ...classModules];
	return [...new Set(urls.map((url) => fileURLToPath(url.replace(/\?.*$/, ""))))];
}

interface ExternalRequest {
	readonly request?: string | undefined;
}

const keepOutside =
	(outside: RegExp, isModule: boolean) =>
	({ request }: ExternalRequest, done: (error?: Error, result?: string) => void): void => {
		if (request !== undefined && outside.test(request))
			done(undefined, `${isModule ? "module" : "commonjs"} ${request}`);
		else done();
	};
