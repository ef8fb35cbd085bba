/**
 * The files of a TypeScript project as a program. After an edit a new program is created, which takes everything except
 * the edited file from the one before: syntax trees, resolved imports, and the packages of files.
 *
 * It knows files but not types.
 */
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { decodeText } from "@skein/kernel";
import { Project, ts } from "ts-morph";

export interface ProjectProgram {
	/** Created at the first use after an edit. */
	get(): ts.Program;
	/** The files that a file imports, refers to in types, or re-exports from. */
	imports(file: string): readonly string[];
	/** The file that a specifier names. Symbolic links are followed. */
	resolve(file: string, specifier: string): string | undefined;
	/** Reads one file again from the disk, whether it was changed, added or deleted. */
	refresh(file: string): void;
}

export function createProjectProgram(
	config: string,
	{ fileNames, options, projectReferences = [] }: ts.ParsedCommandLine,
): ProjectProgram {
	const roots = new Set(fileNames);
	const sources = new Map<string, ts.SourceFile>();
	const imported = new Map<string, readonly string[]>();
	const host = ts.createCompilerHost(options);
	readReferredSources(host);
	readLibraries(host);
	const resolutions = ts.createModuleResolutionCache(dirname(config), host.getCanonicalFileName, options);
	const { getSourceFile } = host;
	const settings = ts.createDocumentRegistry().getKeyForCompilationSettings(options);
	host.getSourceFile = (name, how, ...more) => {
		const known = sources.get(name);
		if (known !== undefined) return known;
		const parse = (): ts.SourceFile | undefined => getSourceFile(name, parsing(name, how), ...more);
		const source = dirname(name) === LIBRARIES ? sharedLibrary(`${settings} ${name}`, parse) : parse();
		if (source !== undefined) sources.set(name, source);
		return source;
	};
	const resolve = (file: string, specifier: string): string | undefined => {
		const mode = sources.get(file)?.impliedNodeFormat;
		const { resolvedModule } = ts.resolveModuleName(specifier, file, options, host, resolutions, undefined, mode);
		return resolvedModule?.resolvedFileName;
	};
	host.getModuleResolutionCache = () => resolutions;
	host.resolveModuleNameLiterals = (literals, file, redirected, given, source) =>
		literals.map((literal) => {
			const mode = ts.getModeForUsageLocation(source, literal, given);
			return ts.resolveModuleName(literal.text, file, given, host, resolutions, redirected, mode);
		});
	let program: ts.Program | undefined;
	let before: ts.Program | undefined;
	const importsOf = (file: string): string[] => {
		const source = sources.get(file);
		if (source === undefined) return [];
		const { importedFiles, referencedFiles } = ts.preProcessFile(source.text, true, true);
		// Only this list has the imports in comments of JavaScript. The compiler's declarations do not have it.
		const { imports = [] } = source as { imports?: readonly ts.StringLiteralLike[] };
		const specifiers = [...importedFiles.map(({ fileName }) => fileName), ...imports.map(({ text }) => text)];
		const found = [...new Set(specifiers)].map((specifier) => resolve(file, specifier));
		const named = referencedFiles.map(({ fileName }) => ts.resolveTripleslashReference(fileName, file));
		return [...new Set([...found, ...named])].filter((one): one is string => one !== undefined);
	};
	return {
		resolve,
		get() {
			program ??= ts.createProgram({
				rootNames: [...roots],
				options,
				host,
				projectReferences,
				...(before === undefined ? {} : { oldProgram: before }),
			});
			return program;
		},
		imports(file) {
			let known = imported.get(file);
			if (known === undefined) {
				known = importsOf(file);
				imported.set(file, known);
			}
			return known;
		},
		refresh(file) {
			const exists = existsSync(file);
			const source = sources.get(file);
			if (exists && source?.text === decodeText(readFileSync(file))) return;
			before = program ?? before;
			program = undefined;
			sources.delete(file);
			imported.delete(file);
			if (exists && source !== undefined) return;
			// If a file was added or deleted, the imports of any other file may lead elsewhere.
			if (exists) roots.add(file);
			else roots.delete(file);
			resolutions.clear();
			imported.clear();
			before = undefined;
		},
	};
}

/**
 * Reads the sources of projects that this one refers to, in place of their output, which may not exist yet. The compiler
 * does this for editors, and its declarations do not have the option.
 */
export function readReferredSources(host: ts.CompilerHost): void {
	Object.assign(host, { useSourceOfProjectReferenceRedirect: () => true });
}

/** Where ts-morph has the declarations of the standard library. It is a virtual directory. */
const LIBRARIES = "/node_modules/typescript/lib";

/** The syntax trees of the standard library. As in an editor, programs with the same settings share them. */
const libraries = new Map<string, ts.SourceFile | undefined>();

function sharedLibrary(key: string, parse: () => ts.SourceFile | undefined): ts.SourceFile | undefined {
	if (!libraries.has(key)) libraries.set(key, parse());
	return libraries.get(key);
}

/** The declarations of the language and of Node. Their comments are most of their text. */
const PLATFORM = /[\\/]node_modules[\\/](?:typescript[\\/]lib|@types[\\/]node)[\\/]/;

/** Reads the declarations of the language from the memory of ts-morph. */
export function readLibraries(host: ts.CompilerHost): void {
	const memory = new Project({ useInMemoryFileSystem: true }).getModuleResolutionHost();
	const { readFile } = host;
	host.readFile = (name) =>
		dirname(name) === LIBRARIES && memory.fileExists(name) ? memory.readFile!(name) : readFile(name);
	host.getDefaultLibLocation = () => LIBRARIES;
	host.getDefaultLibFileName = (given) => `${LIBRARIES}/${ts.getDefaultLibFileName(given)}`;
}

/** Like tsc, this does not parse the comments of the platform. Those of other files can be the documentation of functions. */
function parsing(name: string, how: ts.ScriptTarget | ts.CreateSourceFileOptions): typeof how {
	if (typeof how !== "object" || !PLATFORM.test(name)) return how;
	return { ...how, jsDocParsingMode: ts.JSDocParsingMode.ParseNone };
}

/**
 * Makes the compiler in ts-morph, TypeScript 6, treat a project as the project's own compiler does. TypeScript 5 has other
 * defaults, and accepts options that 6 refuses.
 * `config` is the path of the `tsconfig.json` from which the options come.
 */
export function asInstalled(config: string, options: ts.CompilerOptions): ts.CompilerOptions {
	const accepted = { ...options, ignoreDeprecations: "6.0" };
	return installedMajor(config) < 6 ? { ...defaultsOf5(accepted), ...withoutPlace(config, accepted) } : accepted;
}

function installedMajor(config: string): number {
	try {
		const path = createRequire(config).resolve("typescript/package.json");
		return Number.parseInt(JSON.parse(readFileSync(path, "utf8")).version, 10);
	} catch {
		return 6;
	}
}

function defaultsOf5({ target = ts.ScriptTarget.ES5, ...options }: ts.CompilerOptions): ts.CompilerOptions {
	const older = target >= ts.ScriptTarget.ES2015 ? ts.ModuleKind.ES2015 : ts.ModuleKind.CommonJS;
	const { module = older } = options;
	return {
		target,
		module,
		...(module === ts.ModuleKind.CommonJS ? { moduleResolution: ts.ModuleResolutionKind.Node10 } : {}),
		esModuleInterop: module >= ts.ModuleKind.Node16,
		strict: false,
		types: ["*"],
		noUncheckedSideEffectImports: false,
	};
}

/**
 * Without `rootDir`, TypeScript 5 writes the output from the directory that all files have in common, and 6 from that of the
 * `tsconfig.json`, if it knows that.
 */
function withoutPlace(config: string, options: ts.CompilerOptions): ts.CompilerOptions {
	if (options.composite === true) return options;
	// Without the path of its `tsconfig.json`, the compiler rejects an incremental project. Nothing here needs to be incremental.
	const { configFilePath: _, tsBuildInfoFile: _1, ...others } = options;
	const host = { getCurrentDirectory: () => dirname(config) };
	return { ...others, incremental: false, typeRoots: ts.getEffectiveTypeRoots(others, host) ?? [] };
}
