/**
 * Finds all that a program needs on another machine: its own modules by their imports, the files that decide how they load, and whole
 * packages. It runs no module.
 */
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { createRequire, isBuiltin } from "node:module";
import { basename, dirname, isAbsolute, join, relative, resolve } from "node:path";
import { decodeText, isInside, SkeinError, withoutStack } from "@skein/kernel";
import { compilerOptionsFor, configFilesOf } from "../project/compiler-options.js";
import { isTypeScript, isUserFile } from "../project/nearest-package.js";
import { type FoundImport, importsOf } from "../reach/known-functions.js";
import { createImportResolver } from "../reach/resolve-import.js";
import { COMPUTED_IMPORT } from "../reach/runs-as-built.js";
import { dependenciesOf, FileSet, findPackage, readPackage } from "./file-set.js";
import { findNamedPaths } from "./named-paths.js";

export interface CollectedProgram {
	/** Real paths. */
	readonly files: ReadonlySet<string>;
	/** The real target of each symbolic link. */
	readonly links: ReadonlyMap<string, string>;
	/** The real directories that are included whole, with those below them. */
	readonly directories: ReadonlySet<string>;
	/** The real directory of the installed Skein. */
	readonly skein: string;
	/** The program's modules that load something by a computed name. */
	readonly computing: readonly string[];
	/** The directories that a module names and of which files are left out, each with that module. They may hold data or secrets. */
	readonly omitted: ReadonlyMap<string, string>;
}

const PACKAGE_NAME = /^(?:@[^/]+\/)?[^./#@][^/]*/;
const STRING = /(["'`])([\w@./ -]+)\1/g;
/** A module that is named and not imported: that of a worker, or a transport of pino. */
const RESOLVED =
	/\b(?:(require)\.resolve\(|import\.meta\.resolve\(|target:(?=\s*["'`]\.\.?\/))\s*["'`]([^"'`$\n]+)["'`]/g;
/** The part of a path from the first name with a wildcard on. */
const GLOB = /[^\\/]*[*{].*/;
const ADDON_PATH = /^\.\.?\/.+\.node$/;
/** Where webpack, rspack and esbuild put the code for threads. */
const FUNCTIONS_FILE = /(?:^|\/)skein-functions\.[cm]js$/;
/** A decorator that the macro does not remove. */
const DECORATOR = /^\s*(?:export\s+)?@(?!distributed\b|actor\b)\w/m;

/**
 * @param entries real paths; the first one must be able to import Skein
 * @param included the absolute paths of further files, directories and installed packages
 * @throws SKEIN_MACRO_PROJECT if something that the program needs is missing
 */
export function collectProgram(entries: readonly string[], included: readonly string[] = []): CollectedProgram {
	const skein = findPackage("skein", dirname(entries[0]!));
	if (skein === undefined) throw refusal(entries[0]!, "has no node_modules with Skein; install it in this project");
	const walk = new ProgramWalk();
	walk.packages.add(skein);
	for (const path of [...entries, ...included]) walk.add(path);
	return { ...walk.finish(), skein: realpathSync(skein) };
}

class ProgramWalk {
	readonly packages = new Set<string>();
	readonly #set = new FileSet();
	readonly #modules = new Set<string>();
	readonly #computing: string[] = [];
	/** The addons that each module names. One of them is enough, because a loader names one for each system. */
	readonly #addons = new Map<string, readonly string[]>();
	readonly #directories = new Map<string, string>();
	readonly #resolve = createImportResolver();
	/** For each directory with modules, the dependencies of its package. */
	readonly #declared = new Map<string, readonly string[]>();

	add(path: string): void {
		const installed = /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/.exec(path)?.[0];
		if (installed !== undefined) this.packages.add(installed);
		else for (const file of this.#set.add(path)) if (isUserFile(file)) this.#modules.add(file);
	}

	finish(): Omit<CollectedProgram, "skein"> {
		// The set grows during the loop.
		for (const file of this.#modules) this.#read(file);
		const declared = new Set([...this.#declared.values()].flat());
		for (const path of this.packages) this.#set.addPackage(path, declared);
		const names = new Set([...this.#set.files, ...this.#set.links.keys()].map((file) => basename(file)));
		for (const [file, addons] of this.#addons)
			if (!addons.some((addon) => names.has(basename(addon))))
				throw refusal(
					file,
					`loads the native addon ${addons[0]}, which is missing; build it, or add it with --include`,
				);
		const omitted = new Map([...this.#directories].filter(([directory]) => !this.#set.covers(directory)));
		const { files, links, directories } = this.#set;
		return { files, links, directories, computing: this.#computing, omitted };
	}

	#read(file: string): void {
		const code = decodeText(readFileSync(file));
		const directory = dirname(file);
		const declared = this.#addSettings(directory);
		this.#set.add(`${file}.map`);
		for (const one of importsOf(file, code)) this.#addImport(file, code, one);
		for (const [, isRequire, specifier] of code.matchAll(RESOLVED))
			this.#addImport(file, code, { specifier: specifier!, kind: isRequire ? "require" : "import", isOnDemand: true });
		const strings = stringsIn(code);
		this.#addNamed(file, [
			...findNamedPaths(code),
			...strings.filter((one) => ADDON_PATH.test(one) || FUNCTIONS_FILE.test(one)),
		]);
		// Libraries load plugins by their names, as pino does with `target: "pino-pretty"`.
		const mentioned = new Set(strings.map((one) => PACKAGE_NAME.exec(one)?.[0]));
		const isComputing = COMPUTED_IMPORT.test(code);
		if (isComputing) this.#computing.push(file);
		for (const name of declared) if (isComputing || mentioned.has(name)) this.#addPackage(name, file);
		if (isTypeScript(file)) this.#addForLoader(file, code);
	}

	#addNamed(file: string, names: readonly string[]): void {
		for (const name of names) {
			const isGlob = GLOB.test(name) && !existsSync(join(dirname(file), name));
			const path = resolve(join(dirname(file), isGlob ? name.replace(GLOB, "") : name));
			if (isFile(path)) this.add(path);
			// Most modules that name a directory above them only build other paths from it.
			else if (isDirectory(path) && (isGlob || !isInside(file, path))) this.#directories.set(path, file);
		}
		const addons = names.filter((name) => name.endsWith(".node"));
		if (addons.length > 0) this.#addons.set(file, addons);
	}

	#addImport(
		file: string,
		code: string,
		{ specifier, kind, isOnDemand }: Pick<FoundImport, "specifier" | "kind" | "isOnDemand">,
	): void {
		if (isBuiltin(specifier) || /^(?:node|data):/.test(specifier)) return;
		const path = specifier.replace(/\?.*/, "");
		const name = PACKAGE_NAME.exec(path)?.[0];
		if (name !== undefined && this.#addPackage(name, file) && name === "skein") return;
		if (path.startsWith(".")) {
			// The resolver hides links.
			const literal = resolve(dirname(file), path);
			if (isFile(literal)) this.add(literal);
			else for (const one of [literal, dirname(literal)].filter(existsSync)) this.#set.follow(one);
		}
		const found = this.#resolve(path, file, kind);
		if (found !== undefined) this.add(found);
		else if (!isOnDemand && isLoaded(file, code, specifier))
			throw refusal(file, `imports "${specifier}", which cannot be found; install or build it`);
	}

	/** Returns false if it is not installed. */
	#addPackage(name: string, from: string): boolean {
		const path = findPackage(name, dirname(from));
		if (path === undefined) return false;
		const real = this.#set.follow(path);
		// A package of the workspace is followed like the program, because its directory also has tests and secrets.
		if (name === "skein" || !isUserFile(join(real, "index.js"))) this.packages.add(path);
		else {
			this.#addSettings(real);
			const main = this.#resolve(name, from);
			if (main !== undefined) this.add(main);
		}
		return true;
	}

	#addForLoader(file: string, code: string): void {
		const { experimentalDecorators, jsxImportSource = "react" } = compilerOptionsFor(file);
		if (file.endsWith(".tsx")) this.#addPackage(PACKAGE_NAME.exec(jsxImportSource)?.[0] ?? "react", file);
		if (experimentalDecorators !== true && DECORATOR.test(code) && !this.#addPackage("@swc/core", file))
			this.#addPackage("typescript", file);
	}

	/** Adds the manifests up to the one that names the package, which decide formats and ids. Returns their dependencies. */
	#addSettings(directory: string): readonly string[] {
		const known = this.#declared.get(directory);
		if (known !== undefined) return known;
		for (const name of ["package.json", "skein.manifest.json"]) this.#set.add(join(directory, name));
		for (const { path, name, from } of configFilesOf(join(directory, "package.json"))) {
			if (isAbsolute(path)) this.#set.add(path);
			const installed = findPackage(PACKAGE_NAME.exec(name)?.[0] ?? name, dirname(from));
			if (installed !== undefined && !name.startsWith(".")) this.#set.add(join(installed, "package.json"));
		}
		// Loaders such as `bindings` and `node-gyp-build` search these directories.
		if (existsSync(join(directory, "binding.gyp")))
			for (const name of ["build/Release", "prebuilds"]) this.#set.add(join(directory, name));
		const manifest = readPackage(directory);
		const isLast = manifest.name !== undefined || dirname(directory) === directory;
		const declared = [...dependenciesOf(manifest), ...(isLast ? [] : this.#addSettings(dirname(directory)))];
		this.#declared.set(directory, declared);
		return declared;
	}
}

const stringsIn = (code: string): string[] => [...code.matchAll(STRING)].map((match) => match[2]!);

const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

const isDirectory = (path: string): boolean => existsSync(path) && statSync(path).isDirectory();

/** TypeScript drops an import of which only types are used. */
function isLoaded(file: string, code: string, specifier: string): boolean {
	if (!isTypeScript(file)) return true;
	const { transformSync } = createRequire(import.meta.url)("oxc-transform") as typeof import("oxc-transform");
	return importsOf(file, transformSync(file, code).code).some((one) => one.specifier === specifier);
}

const refusal = (file: string, what: string): SkeinError =>
	withoutStack(new SkeinError("SKEIN_MACRO_PROJECT", `${relative("", file)} ${what}`, { details: { file } }));
