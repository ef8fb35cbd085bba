/**
 * Finds the distributed functions that a node can run, by the syntax of its entries and of all modules that these
 * import.
 *
 * Q1  this runs no module.
 * Q2  a module that cannot be read is an error if an entry loads it at once. If it may never be loaded, it is only
 *     reported as a problem.
 */
import { existsSync, readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { decodeText } from "@skein/kernel";
import { type ParserOptions, parseSync } from "oxc-parser";
import { DATA_ENTRY } from "../find/find-datasets.js";
import { createIdIndex } from "../id-index.js";
import { isRuntimeBuild, isUserFile, nearestPackage, type PackageCache } from "../project/nearest-package.js";
import { DEFAULT_REGISTER_IMPORT, registeringNames, scanSource } from "../scan-source.js";
import { SLICE_QUERY } from "../slice-query.js";
import { parseModule } from "../source/parse-module.js";
import { transformSource } from "../transform-source.js";
import {
	type KnownTypes,
	type RegisteredInText,
	registeredClasses,
	registeredFunctions,
	statedOptions,
} from "./registered-functions.js";
import { createImportResolver, type ImportKind, type ImportResolver } from "./resolve-import.js";
import { isBuilt, isPlainImport } from "./runs-as-built.js";

export interface KnownFunction extends KnownTypes {
	readonly id: string;
	readonly fullId?: string;
	/** The URL that a thread imports. */
	readonly module: string;
	readonly line?: number;
	/** The options, as far as the syntax shows them. */
	readonly options: Readonly<Record<string, unknown>>;
}

export interface KnownFunctions {
	readonly functions: readonly KnownFunction[];
	/** The URLs that threads import to know the classes for which the program calls `sendable`. */
	readonly classModules: readonly string[];
	readonly problems: readonly Error[];
	/** The modules of these functions that a thread can import without the loader. Empty unless the whole program is built. */
	readonly built: readonly string[];
	/** The paths of the entries, and of the modules that were searched. */
	readonly reached: readonly string[];
	/** The path of `skein/data`, if the program imports it. */
	readonly dataEntry: string | undefined;
}

interface Reached {
	readonly file: string;
	readonly isEntry: boolean;
	readonly isOnDemand: boolean;
}

/**
 * `entries` must be absolute paths.
 * @throws SKEIN_MACRO_SYNTAX, SKEIN_MACRO_CLASH and the other errors of the syntactic pass
 */
export function knownFunctions(
	entries: readonly string[],
	resolve: ImportResolver = createImportResolver(),
): KnownFunctions {
	const functions: KnownFunction[] = [];
	const classModules = new Set<string>();
	const problems: Error[] = [];
	const packages: PackageCache = new Map();
	const scan = createScan(packages);
	const onDemand: Reached[] = [];
	const seen = new Set<string>();
	const built: string[] = [];
	let needsLoader = false;
	let dataEntry: string | undefined;
	const visit = (from: Iterable<Reached>): void => {
		const waiting = [...from];
		for (const one of waiting) {
			if (seen.has(one.file)) continue;
			seen.add(one.file);
			const code = decodeText(readFileSync(one.file));
			try {
				const found = scan(one, code);
				for (const known of found.functions) functions.push(known);
				for (const module of found.classModules) classModules.add(module);
				needsLoader ||= !found.isBuilt;
				const isLoaded = found.functions.length + found.classModules.length > 0;
				if (!needsLoader && isLoaded && (!one.isEntry || isOwnSlice(one.file, code))) built.push(found.module);
			} catch (error) {
				if (!one.isOnDemand) throw error;
				needsLoader = true;
				problems.push(error as Error);
			}
			for (const { specifier, kind, isOnDemand } of importsOf(one.file, code)) {
				const file = resolve(specifier, one.file, kind);
				if (specifier === DATA_ENTRY) dataEntry ??= resolve(specifier, one.file, "import");
				// Only the loader keeps an entry from running when another module imports it.
				needsLoader ||= isUserFile(one.file) && !isPlainImport(specifier, kind, file);
				needsLoader ||= file !== undefined && entries.includes(file);
				if (file === undefined || !mayHoldFunctions(file)) continue;
				// This runtime's own functions are known without a search, and its modules import none of the user's.
				if (isRuntimeBuild(file, nearestPackage(file, packages).name)) continue;
				const reached = { file, isEntry: false, isOnDemand: one.isOnDemand || isOnDemand };
				(reached.isOnDemand ? onDemand : waiting).push(reached);
			}
		}
	};
	visit(entries.map((file) => ({ file, isEntry: true, isOnDemand: false })));
	// Modules that are loaded at once come first. So if two ids conflict, the problem is reported for the module that
	// may never be loaded.
	while (onDemand.length > 0) visit(onDemand.splice(0));
	return {
		functions,
		classModules: [...classModules],
		problems,
		built: needsLoader ? [] : built,
		reached: [...seen],
		dataEntry,
	};
}

/** Whether a built entry has nothing but its functions and what they need. */
const isOwnSlice = (file: string, code: string): boolean =>
	transformSource({ code, file, packageName: "", slice: true })?.code === code;

interface ReadModule {
	/** The URL that a thread imports. */
	readonly module: string;
	readonly functions: readonly KnownFunction[];
	readonly classModules: readonly string[];
	/** True also for a file of an installed package, which the loader leaves as it is. */
	readonly isBuilt: boolean;
}

function createScan(packages: PackageCache): (reached: Reached, code: string) => ReadModule {
	const index = createIdIndex();
	return ({ file, isEntry }, code) => {
		const { name: packageName, folder: packageDirectory } = nearestPackage(file, packages);
		const url = pathToFileURL(file).href;
		const module = `${url}${isEntry ? SLICE_QUERY : ""}`;
		const scanned = scanSource({ code, file, packageName, packageDirectory });
		// Installed packages register their functions themselves, or were built with the macro.
		const found = isUserFile(file) ? (scanned?.functions ?? []) : [];
		index.record(file, found);
		const functions = [
			...registrations(file, code).map(({ place, hasFallback, ...one }) => {
				const isHere = place === undefined || (hasFallback === true && !existsSync(new URL(place, url)));
				return { ...one, module: isHere ? module : new URL(place, url).href };
			}),
			...found
				.filter(({ registration }) => registration.how !== "itself")
				.map(({ id, fullId, line, options }) => ({
					id,
					...(fullId === undefined ? {} : { fullId }),
					module,
					line,
					options: statedOptions(options),
				})),
		];
		const places = classPlaces(file, code);
		if (places.length === 0 && (scanned?.sendables.length ?? 0) > 0) places.push(undefined);
		const classModules = places.map((place) => (place === undefined ? module : new URL(place, url).href));
		return { module, functions, classModules, isBuilt: !isUserFile(file) || isBuilt(file, code, scanned) };
	};
}

/** The global that a bundler's plugin sets in each file of the program that has functions. */
export const TRACED = "__skeinTraced";

/** A chunk of webpack or rspack may get its imports from another file. */
const hasMacroOutput = (code: string): boolean => code.includes(DEFAULT_REGISTER_IMPORT) || code.includes(TRACED);

function registrations(file: string, code: string): RegisteredInText[] {
	const isTransformed = hasMacroOutput(code);
	if (!isTransformed && !/\b(?:distributed|actor)\b/.test(code)) return [];
	const module = parseModule({ file, code });
	return registeredFunctions(module, isTransformed ? registeringNames(module) : new Set());
}

function classPlaces(file: string, code: string): (string | undefined)[] {
	if (!hasMacroOutput(code) || !code.includes("registerClasses")) return [];
	const module = parseModule({ file, code });
	return registeredClasses(module, registeringNames(module));
}

const PACKAGE = /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+[\\/]/;
const SCRIPT = /\.[cm]?jsx?$/;
const RUNTIME = /^(?:skein|@skein\/.*)$/;
const FIELDS = ["dependencies", "peerDependencies", "optionalDependencies"] as const;

const byDirectory = new Map<string, boolean>();

/**
 * Whether a file can have distributed functions. These are the user's own files, and those of installed packages that
 * depend on the runtime.
 */
export function mayHoldFunctions(file: string): boolean {
	if (isUserFile(file)) return true;
	const directory = SCRIPT.test(file) ? PACKAGE.exec(file)?.[0] : undefined;
	if (directory === undefined) return false;
	const known = byDirectory.get(directory) ?? dependsOnRuntime(directory);
	byDirectory.set(directory, known);
	return known;
}

function dependsOnRuntime(directory: string): boolean {
	let manifest: Readonly<Record<string, unknown>>;
	try {
		manifest = JSON.parse(readFileSync(`${directory}package.json`, "utf8"));
	} catch {
		// Node reads this file, too, and reports the problem when the package is loaded.
		return false;
	}
	if (RUNTIME.test(String(manifest.name))) return false;
	return FIELDS.some((name) =>
		Object.keys((manifest[name] as object | undefined) ?? {}).some((one) => RUNTIME.test(one)),
	);
}

export interface FoundImport {
	readonly specifier: string;
	readonly kind: ImportKind;
	/** True for `import()` and `require()`, because the module may never be loaded. */
	readonly isOnDemand: boolean;
	/** True if the import uses no name from the module. */
	readonly isForEffect?: boolean;
}

/** This also matches in comments. The only effect is that a file is read without need. */
const REQUIRE = /\brequire\s*\(\s*(["'`])([^"'`$\n]+)\1\s*\)/g;
const TEXT = /^(["'`])([^"'`$\n]+)\1$/;

/**
 * Finds what a file loads, by its syntax: imports, exports from other modules, and `import()` and `require()` with a
 * literal text.
 */
export function importsOf(file: string, code: string): FoundImport[] {
	const found: FoundImport[] = [];
	const add = (specifier: string, kind: ImportKind, isOnDemand: boolean): void =>
		void found.push({ specifier, kind, isOnDemand });
	const part = partWithImports(code);
	if (/\b(?:import|export)\b/.test(part)) {
		const { module } = parseSync(file, part, { lang: languageOf(file), sourceType: "module" });
		for (const { moduleRequest, entries } of module.staticImports) {
			const isForEffect = entries.length === 0;
			if (!isForEffect && entries.every(({ isType }) => isType)) continue;
			found.push({ specifier: moduleRequest.value, kind: "import", isOnDemand: false, isForEffect });
		}
		for (const { entries } of module.staticExports) {
			for (const { moduleRequest, isType } of entries) {
				if (moduleRequest !== null && !isType) add(moduleRequest.value, "import", false);
			}
		}
		for (const { moduleRequest } of module.dynamicImports) {
			const text = TEXT.exec(code.slice(moduleRequest.start, moduleRequest.end))?.[2];
			if (text !== undefined) add(text, "import", true);
		}
	}
	if (code.includes("require")) for (const match of code.matchAll(REQUIRE)) add(match[2]!, "require", true);
	return found;
}

/** Blank space, comments and plain import statements at the start of a module. Without a limit, the match could overflow the stack. */
const HEADER = /^(?:[\s;]+|\/\/.*|\/\*[\s\S]*?\*\/|import\b[\w$\s,*{}]*(?:"[^"\\\n]+"|'[^'\\\n]+')){0,100000}/;
/** Every import has one of these forms. A slash may begin a comment, and a dot `import.source(…)`. */
const MAY_IMPORT = /\bfrom\s*["'/]|\bimport\s*(?:["'(/]|\.(?!meta\b))/;

/** Most modules have all their imports at the top, and then the parser can be spared the rest. */
function partWithImports(code: string): string {
	const [header] = HEADER.exec(code)!;
	return MAY_IMPORT.test(code.slice(header.length)) ? code : header;
}

function languageOf(file: string): NonNullable<ParserOptions["lang"]> {
	if (/\.[cm]?ts$/.test(file)) return "ts";
	return file.endsWith(".tsx") ? "tsx" : "jsx";
}
