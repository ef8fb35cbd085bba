/** Finds the code that distributed functions use, in their own modules and in the program's modules that they import. */
import { readFileSync, statSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { decodeText, isSkeinError } from "@skein/kernel";
import type { ImportDeclaration } from "oxc-parser";
import { isRuntimeBuild, isUserFile, nearestPackage, type PackageCache } from "../project/nearest-package.js";
import { type ScannedSource, scanSource } from "../scan-source.js";
import { listedExports, neededUnits } from "../slice/choose-units.js";
import { closureNeeds, rootTest } from "../slice/slice-module.js";
import { importSource, type SliceUnit, sliceUnits } from "../slice/slice-unit.js";
import type { ParsedModule } from "../source/parse-module.js";
import type { SyntaxNode } from "../source/syntax-node.js";
import { createImportResolver, type ImportResolver } from "./resolve-import.js";

export interface UsedCode {
	readonly module: ParsedModule;
	/** All parts of the module. */
	readonly units: readonly SliceUnit[];
	/** The declarations, statements and closures that the functions use. */
	readonly nodes: readonly SyntaxNode[];
}

export const pathOf = (module: string): string =>
	module.startsWith("file:") ? fileURLToPath(module.replace(/[?#].*$/, "")) : module;

/** Larger files are bundles, and take too long to parse. */
const MAX_FILE_BYTES = 500_000;

export interface ReadModule {
	readonly scanned: ScannedSource;
	readonly units: readonly SliceUnit[];
}

export class CodeReader {
	readonly #entries: ReadonlySet<string>;
	readonly #modules = new Map<string, ReadModule | undefined>();
	readonly #sources = new Map<string, string | undefined>();
	readonly #packages: PackageCache = new Map();
	readonly resolve: ImportResolver;

	/** @param entries the paths of the files whose statements no thread runs */
	constructor(entries: ReadonlySet<string>, resolve: ImportResolver = createImportResolver()) {
		this.#entries = entries;
		this.resolve = resolve;
	}

	/**
	 * @param id one function of the file. Default: all of them
	 * @param hasStatements whether the statements that prepare a used variable count, too
	 */
	usedBy(file: string, id?: string, hasStatements = true): UsedCode[] {
		const read = this.read(file);
		if (read === undefined) return [];
		const { functions, found, registering } = read.scanned;
		const named = functions.filter((one) => id !== undefined && (one.id === id || one.fullId === id));
		const roots = named.length > 0 ? named : found;
		const closures = roots.flatMap(({ registration }) => (registration.how === "lift" ? [registration] : []));
		const offsets = roots.filter(({ kind }) => kind !== "closure").map(({ start }) => start);
		const isRoot = rootTest({ offsets, registering: named.length > 0 ? new Set() : registering });
		const used = new Map<string, UsedCode>();
		this.#follow(file, neededUnits(read.units, { isRoot, needs: closureNeeds(closures) }), {
			used,
			hasStatements,
			closures: closures.map(({ node }) => node),
			needs: closureNeeds(closures),
		});
		return [...used.values()];
	}

	/** Undefined for a file that is not the program's, or cannot be parsed. That is reported when it is loaded. */
	read(file: string): ReadModule | undefined {
		if (!this.#modules.has(file)) this.#modules.set(file, this.#parse(file));
		return this.#modules.get(file);
	}

	/** The source of a file, which this does not parse. Undefined for a file that is not the program's. */
	codeOf(file: string): string | undefined {
		if (!this.#sources.has(file))
			this.#sources.set(file, this.#isOwn(file) ? decodeText(readFileSync(file)) : undefined);
		return this.#sources.get(file);
	}

	#isOwn(file: string): boolean {
		if (!isUserFile(file) || isRuntimeBuild(file, nearestPackage(file, this.#packages).name)) return false;
		return (statSync(file, { throwIfNoEntry: false })?.size ?? Infinity) <= MAX_FILE_BYTES;
	}

	#parse(file: string): ReadModule | undefined {
		const code = this.codeOf(file);
		if (code === undefined) return undefined;
		const { name: packageName, folder: packageDirectory } = nearestPackage(file, this.#packages);
		try {
			const scanned = scanSource({ code, file, packageName, packageDirectory, always: true, leavesStrays: true })!;
			return { scanned, units: sliceUnits(scanned.module.program) };
		} catch (error) {
			if (!isSkeinError(error)) throw error;
			return undefined;
		}
	}

	#follow(file: string, needed: ReadonlySet<SliceUnit>, { used, hasStatements, closures, needs }: Walk): void {
		const { scanned, units } = this.read(file)!;
		const kept = this.#entries.has(file) || !hasStatements ? needed : withPreparing(units, needed, scanned);
		const before = new Set(used.get(file)?.nodes);
		const added = [...kept].filter(({ node }) => !before.has(node));
		const nodes = [...before, ...closures, ...added.map(({ node }) => node)];
		used.set(file, { module: scanned.module, units, nodes });
		if (added.length === 0) return;
		const names = new Set([...needs, ...[...kept].flatMap((unit) => [...unit.needs])]);
		for (const unit of kept) {
			const source = importSource(unit) ?? reexportSource(unit);
			const kind = unit.node.type === "VariableDeclarator" ? "require" : "import";
			const imported = source === undefined ? undefined : this.resolve(source, file, kind);
			const read = imported === undefined ? undefined : this.read(imported);
			if (read === undefined) continue;
			const requested = exportedUnits(read.units, importedNames(unit, names));
			this.#follow(imported!, requested, { used, hasStatements, closures: [], needs: new Set() });
		}
	}
}

interface Walk {
	readonly used: Map<string, UsedCode>;
	readonly hasStatements: boolean;
	readonly closures: readonly SyntaxNode[];
	/** The names that the closures need. */
	readonly needs: ReadonlySet<string>;
}

/** Adds the statements that use a needed variable, as `program.parse()` does. Those that use a distributed function are the program's work. */
function withPreparing(units: readonly SliceUnit[], needed: ReadonlySet<SliceUnit>, scanned: ScannedSource) {
	const isFunction = rootTest({ offsets: scanned.found.map(({ start }) => start), registering: scanned.registering });
	const namesOf = (some: readonly SliceUnit[]): Set<string> => new Set(some.flatMap(({ names }) => [...names]));
	const functions = namesOf(units.filter(isFunction));
	const isVariable = (unit: SliceUnit): boolean =>
		importSource(unit) === undefined ? unit.node.type === "VariableDeclarator" : importSource(unit) === "commander";
	const variables = namesOf([...needed].filter(isVariable));
	const prepares = ({ kind, needs }: SliceUnit): boolean =>
		kind === "statement" &&
		[...needs].some((name) => variables.has(name)) &&
		![...needs].some((name) => functions.has(name));
	return neededUnits(units, { isRoot: (unit) => needed.has(unit) || prepares(unit), needs: new Set() });
}

/** The exports that the used names of an import stand for. Undefined if they may be any. */
function importedNames({ node }: SliceUnit, used: ReadonlySet<string>): string[] | undefined {
	if (node.type !== "ImportDeclaration") return undefined;
	const specifiers = (node as ImportDeclaration).specifiers.filter(({ local }) => used.has(local.name));
	const names = specifiers.flatMap((one) =>
		one.type === "ImportSpecifier" && one.imported.type === "Identifier" ? [one.imported.name] : [],
	);
	return names.length === specifiers.length ? names : undefined;
}

/** What these exports need. If one of them is not simply an exported declaration, all exports count. */
function exportedUnits(units: readonly SliceUnit[], names: readonly string[] | undefined): Set<SliceUnit> {
	const listed = listedExports(units);
	const isDeclared = (name: string): boolean =>
		listed.has(name) || units.some((unit) => unit.isExported && unit.names.has(name));
	if (names?.every(isDeclared)) return neededUnits(units, { isRoot: () => false, needs: new Set(names) });
	return neededUnits(units, {
		isRoot: (unit) => unit.isExported || reexportSource(unit) !== undefined,
		needs: listed,
	});
}

export function reexportSource({ statement }: SliceUnit): string | undefined {
	if (statement.type !== "ExportAllDeclaration" && statement.type !== "ExportNamedDeclaration") return undefined;
	return statement.source?.value;
}
