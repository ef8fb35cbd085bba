/** Finds the files that imports name: for passes that read a program, and for the loader where Node has no rule. */

import { existsSync, statSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { NapiResolveOptions, ResolverFactory } from "oxc-resolver";
import { type CompilerOptionsCache, compilerOptionsFor, findConfigFile } from "../project/compiler-options.js";
import { isTypeScript, isUserFile } from "../project/nearest-package.js";
import { SLICE_QUERY } from "../slice-query.js";

/** `import` and `require` may find different files of a package. */
export type ImportKind = "import" | "require";

/** Undefined for modules of Node itself, and if nothing is found. */
export type ImportResolver = (specifier: string, from: string, kind?: ImportKind) => string | undefined;

/** An import names the file that the compiler would write. */
const WRITTEN_AS = {
	".js": [".ts", ".tsx", ".js", ".jsx"],
	".jsx": [".tsx", ".jsx"],
	".mjs": [".mts", ".mjs"],
	".cjs": [".cts", ".cjs"],
};

/** Those of `node --conditions`. Without them, the loader would take another file in place of a missing one. */
function ownConditions(): string[] {
	const flags = [process.env.NODE_OPTIONS, ...process.execArgv].join(" ");
	return [...flags.matchAll(/(?:^| )(?:-C|--conditions)[= ]+"?([^\s"]+)/g)].map(([, name]) => name!);
}

const optionsFor = (kind: ImportKind): NapiResolveOptions => ({
	conditionNames: ["node", kind, "module-sync", ...ownConditions()],
	extensions: [".ts", ".tsx", ".js", ".jsx", ".mts", ".cts", ".mjs", ".cjs", ".json"],
	extensionAlias: WRITTEN_AS,
	builtinModules: true,
});

/** This is loaded at the first use, because most threads never need it. */
function createFactory(options: NapiResolveOptions): ResolverFactory {
	const { ResolverFactory } = createRequire(import.meta.url)("oxc-resolver") as typeof import("oxc-resolver");
	return new ResolverFactory(options);
}

/**
 * Finds the file that the loader loads for an import (L1 to L3). If a source has JavaScript next to it, that is the
 * JavaScript whenever Node finds it by its own rules.
 */
export function createImportResolver(): ImportResolver {
	const resolveSource = createSourceResolver();
	const configs: CompilerOptionsCache = new Map();
	const ofNode: Partial<Record<ImportKind, ResolverFactory>> = {};
	return (specifier, from, kind = "import") => {
		const found = resolveSource(specifier, from, kind);
		if (found === undefined || !isTypeScript(found)) return found;
		if (!existsSync(found.replace(/tsx?$/, "js")) || isInPaths(specifier, from, configs)) return found;
		const rules = { extensions: [".js"], extensionAlias: {}, fullySpecified: kind === "import" };
		ofNode[kind] ??= createFactory({ ...optionsFor(kind), ...rules });
		return ofNode[kind].sync(dirname(from), specifier).path ?? found;
	};
}

/**
 * Finds the file that an import names, by the rules of TypeScript's compiler and of Node: extensions, directories, `paths`,
 * `#imports` and packages. Like the compiler, it prefers a source to the JavaScript next to it.
 */
export function createSourceResolver(): ImportResolver {
	const resolvers = new Map<string, ResolverFactory>();
	const resolverFor = (kind: ImportKind, configFile?: string): ResolverFactory => {
		const key = configFile === undefined ? kind : `${kind} ${configFile}`;
		const known = resolvers.get(key);
		if (known !== undefined) return known;
		const tsconfig = configFile === undefined ? "auto" : ({ configFile, references: "auto" } as const);
		const created = createFactory({ ...optionsFor(kind), tsconfig });
		resolvers.set(key, created);
		return created;
	};
	return (specifier, from, kind = "import") => {
		// When oxc-resolver searches for the `tsconfig.json` itself, it takes a `#` in the path for a URL fragment.
		const configFile = from.includes("#") && isUserFile(from) ? findConfigFile(from) : undefined;
		const found = configFile && resolverFor(kind, configFile).resolveFileSync(from, specifier).path;
		return found ?? resolverFor(kind).resolveFileSync(from, specifier).path;
	};
}

const TYPESCRIPT_OF: Readonly<Record<string, readonly string[]>> = {
	".js": [".ts", ".tsx"],
	".jsx": [".tsx"],
	".mjs": [".mts"],
	".cjs": [".cts"],
};

export interface SpecifierRules {
	/** What Node should resolve in place of a specifier: the specifier itself or a URL. */
	before(specifier: string, parentUrl: string | undefined, kind: ImportKind): string;
	/** What to try if Node finds nothing. Undefined if there is nothing else. */
	after(specifier: string, parentUrl: string | undefined, kind: ImportKind): string | undefined;
}

/**
 * Resolves imports by the rules of TypeScript's compiler where Node has no rule.
 *
 * L1  `./x.js` stands for `./x.ts` if only that exists, because an import names the file that the compiler would write.
 * L2  names that are listed in `paths` of the `tsconfig.json` are looked for there first.
 * L3  Node resolves everything else. If it finds nothing, an extension may be missing, or the import may name a directory.
 */
export function createSpecifierRules(): SpecifierRules {
	const resolve = createSourceResolver();
	const configs: CompilerOptionsCache = new Map();
	const after: SpecifierRules["after"] = (specifier, parentUrl, kind) => {
		const parent = userFile(parentUrl);
		if (parent === undefined) return undefined;
		const [, path = "", query = ""] = /^([^?]*)(\?.*)?$/s.exec(specifier) ?? [];
		const found = resolve(path, parent, kind);
		return found === undefined ? undefined : pathToFileURL(found).href + query;
	};
	return {
		after,
		before(specifier, parentUrl, kind) {
			if (PATH.test(specifier)) return typescriptSpecifier(specifier, parentUrl);
			const parent = userFile(parentUrl);
			if (parent === undefined || specifier.startsWith("node:")) return specifier;
			return isInPaths(specifier, parent, configs) ? (after(specifier, parentUrl, kind) ?? specifier) : specifier;
		},
	};
}

/** The importing file, if it is the user's own. */
function userFile(url: string | undefined): string | undefined {
	const file = url?.startsWith("file:") === true ? fileURLToPath(url) : undefined;
	return file !== undefined && isUserFile(file) ? file : undefined;
}

const PATH = /^(?:\.{0,2}\/|file:)/;

const isInPaths = (specifier: string, from: string, configs: CompilerOptionsCache): boolean =>
	!PATH.test(specifier) &&
	isUserFile(from) &&
	matches(specifier, Object.keys(compilerOptionsFor(from, configs).paths ?? {}));

const matches = (specifier: string, patterns: readonly string[]): boolean =>
	patterns.some((pattern) => {
		const [before = "", after] = pattern.split("*");
		if (after === undefined) return specifier === pattern;
		return specifier.length >= pattern.length - 1 && specifier.startsWith(before) && specifier.endsWith(after);
	});

function typescriptSpecifier(specifier: string, parentUrl: string | undefined): string {
	const [, stem, extension, query] = /^([^?#]*)(\.[cm]?jsx?)([?#].*)?$/.exec(specifier) ?? [];
	if (stem === undefined || extension === undefined) return specifier;
	const exists = (name: string): boolean => {
		const url = URL.canParse(name, parentUrl) ? new URL(name, parentUrl) : undefined;
		return url?.protocol === "file:" && statSync(fileURLToPath(url), { throwIfNoEntry: false })?.isFile() === true;
	};
	if (exists(stem + extension)) return specifier;
	const written = TYPESCRIPT_OF[extension]?.find((candidate) => exists(stem + candidate));
	return written === undefined ? specifier : stem + written + (query ?? "");
}

/**
 * If a worker thread reaches the program's entry again through circular imports, it gets the entry's functions and does
 * not run it.
 */
export const sliceOfEntry = (url: string, slicedEntries: ReadonlySet<string>): string =>
	slicedEntries.has(url) ? url + SLICE_QUERY : url;
