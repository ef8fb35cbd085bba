/**
 * Finds the top-level actions of a program that its threads would repeat if they had its arguments. `slice/argument-actions.ts`
 * does this for one module. This file follows values through imports, and knows which modules threads load.
 */
import { readFileSync, statSync } from "node:fs";
import { basename, relative } from "node:path";
import { decodeText, isSkeinError } from "@skein/kernel";
import type { ImportDeclaration } from "oxc-parser";
import { isRuntimeBuild, isUserFile, nearestPackage, type PackageCache } from "../project/nearest-package.js";
import { rootOffsets } from "../scan-source.js";
import { type ArgumentNames, findArgumentActions } from "../slice/argument-actions.js";
import { chooseUnits, listedExports } from "../slice/choose-units.js";
import { findHandlers, findParsing } from "../slice/command-line.js";
import { findProgramWork } from "../slice/guard-program.js";
import { closureNeeds, rootTest } from "../slice/slice-module.js";
import { importSource, type SliceUnit } from "../slice/slice-unit.js";
import { findingsOfMarks, MAY_READ_ARGUMENTS, readArgumentsMarks } from "../slice-query.js";
import { positionAt } from "../source/position.js";
import type { SyntaxNode } from "../source/syntax-node.js";
import { importsOf, knownFunctions } from "./known-functions.js";
import { createImportResolver, type ImportResolver } from "./resolve-import.js";
import { findUnparsedReads, MAY_HAVE_PARSER } from "./unparsed-reads.js";
import { CodeReader, pathOf, type ReadModule, reexportSource } from "./used-code.js";

export interface ArgumentFindings {
	/** The actions that threads cannot skip, as `file:line:column`. */
	readonly repeated: readonly string[];
	/** The source locations at which functions read a parser that no thread has run. */
	readonly unparsed: readonly string[];
	/** The same if threads get a copy of commander's options. Absent if that cannot help. */
	readonly uncopied?: readonly string[];
	/** True if there are actions that threads skip only with the loader. */
	readonly needsLoader: boolean;
}

const NOTHING: ArgumentFindings = { repeated: [], unparsed: [], needsLoader: false };

interface Examined extends Omit<ArgumentFindings, "unparsed"> {
	/** The units that threads run. */
	readonly run: readonly SliceUnit[];
	readonly exported: ArgumentNames;
	readonly parsing: { readonly addsHandlers: boolean; readonly parses: readonly string[] };
}

export class ArgumentCheck {
	readonly #entries: ReadonlySet<string>;
	readonly #reader: CodeReader;
	readonly #resolve: ImportResolver;
	readonly #packages: PackageCache = new Map();
	readonly #files = new Map<string, { readonly code: string; readonly imports: readonly string[] }>();
	readonly #examined = new Map<string, Examined | undefined>();

	/** @param entries the paths or URLs of the files whose statements no thread runs */
	constructor(entries: readonly string[], resolve: ImportResolver = createImportResolver()) {
		this.#resolve = resolve;
		this.#entries = new Set(entries.map(pathOf));
		this.#reader = new CodeReader(this.#entries, resolve);
	}

	/** @param modules paths or URLs that threads load, besides the modules with functions that the entries import */
	inProgram(modules: readonly string[]): ArgumentFindings {
		if (!this.#mayRead([...this.#entries, ...modules.map(pathOf)])) return NOTHING;
		return this.inModules([...modules, ...this.#modulesWithFunctions()]);
	}

	/** Examines these modules, and all that threads load with them. */
	inModules(modules: readonly string[]): ArgumentFindings {
		const roots = modules.map(pathOf);
		if (!this.#mayRead(roots)) return NOTHING;
		const files = this.#reach(roots, (file) => this.#importsInThread(file));
		const marks = files.flatMap((file) => readArgumentsMarks(this.#file(file).code));
		if (marks.length > 0) return { ...findingsOfMarks(marks), needsLoader: false };
		const examined = files.flatMap((file) => this.#examine(file) ?? []);
		const isOpaque = (file: string): boolean =>
			MAY_READ_ARGUMENTS.test(this.#file(file).code) &&
			(this.#examine(file) === undefined || basename(file).startsWith("skein-functions."));
		// A parser calls the handlers that other modules have given to it.
		const parsing = examined.flatMap((one) =>
			examined.some((other) => other !== one && other.parsing.addsHandlers) ? one.parsing.parses : [],
		);
		const reading = files.some((file) => MAY_HAVE_PARSER.test(this.#file(file).code)) ? [...new Set(roots)] : [];
		const findReads = (hasOptions: boolean): string[] => [
			...new Set(reading.flatMap((root) => this.#unparsedIn(root, hasOptions))),
		];
		const opaque = files.filter(isOpaque).map((file) => `${relative("", file)} (a bundle that cannot be examined)`);
		return {
			repeated: [...examined.flatMap(({ repeated }) => repeated), ...parsing, ...opaque],
			unparsed: findReads(false),
			uncopied: findReads(true),
			needsLoader: examined.some(({ needsLoader }) => needsLoader),
		};
	}

	/** Each module is examined alone, because a thread may load no other. */
	#unparsedIn(root: string, hasOptions: boolean): string[] {
		const files = this.#reach([root], (file) => this.#importsInThread(file));
		const run = files.flatMap((file) => this.#examine(file)?.run ?? []);
		const reads = findUnparsedReads(this.#reader.usedBy(root, undefined, false), run, hasOptions);
		return reads.map(({ code: { module }, node }) => placeIn(module.file, module.code, node));
	}

	#mayRead(roots: readonly string[]): boolean {
		const files = this.#reach(roots, (file) => this.#file(file).imports);
		return files.some((file) => MAY_READ_ARGUMENTS.test(this.#file(file).code));
	}

	#modulesWithFunctions(): readonly string[] {
		try {
			const { functions, classModules } = knownFunctions([...this.#entries].filter(isUserFile), this.#resolve);
			return [...functions.map(({ module }) => module), ...classModules];
		} catch (error) {
			// The error is reported when the module is loaded.
			if (!isSkeinError(error)) throw error;
			return [];
		}
	}

	#reach(roots: readonly string[], importsOfFile: (file: string) => readonly string[]): string[] {
		const files = new Set(roots.filter((file) => this.#isOwn(file)));
		for (const file of files) for (const one of importsOfFile(file)) files.add(one);
		return [...files];
	}

	#isOwn(file: string | undefined): file is string {
		if (file === undefined || !isUserFile(file) || statSync(file, { throwIfNoEntry: false }) === undefined)
			return false;
		return !isRuntimeBuild(file, nearestPackage(file, this.#packages).name);
	}

	#file(file: string) {
		if (!this.#files.has(file)) {
			const code = decodeText(readFileSync(file));
			this.#files.set(file, { code, imports: this.#importsIn(file, code) });
		}
		return this.#files.get(file)!;
	}

	#importsIn(file: string, code: string): string[] {
		const found = importsOf(file, code).map(({ specifier, kind }) => this.#resolve(specifier, file, kind));
		return found.filter((one) => this.#isOwn(one));
	}

	#importsInThread(file: string): readonly string[] {
		const read = this.#entries.has(file) ? this.#reader.read(file) : undefined;
		if (read === undefined) return this.#file(file).imports;
		const { run } = this.#threadUnits(file, read);
		const kept = read.units.filter((unit) => unit.kind === "always" || run.includes(unit));
		const closures = read.scanned.found.flatMap(({ registration: one }) => (one.how === "lift" ? [one.node] : []));
		const spans = [
			...new Set(kept.map(({ statement, node }) => (node.type === "VariableDeclarator" ? node : statement))),
		];
		const texts = [...spans, ...closures].map(({ start, end }) => read.scanned.module.code.slice(start, end));
		return texts.flatMap((text) => this.#importsIn(file, text));
	}

	#threadUnits(file: string, { scanned, units }: ReadModule) {
		const closures = scanned.found.flatMap(({ registration: one }) => (one.how === "lift" ? [one] : []));
		const isRoot = rootTest({ offsets: rootOffsets(scanned), registering: scanned.registering });
		const choice = { isRoot, needs: closureNeeds(closures) };
		if (this.#entries.has(file)) return { isRoot, run: [...chooseUnits(units, choice)], skips: false };
		const isImported = !units.some(isRoot) && closures.length === 0;
		const work = findProgramWork(scanned.module, units, { ...choice, isForEffect: false, isImported });
		const isGuarded = ({ start, end }: SliceUnit): boolean =>
			scanned.module.code.slice(start, end).includes("skein.thread");
		return { isRoot, run: units.filter((unit) => !work.has(unit)), skips: ![...work].every(isGuarded) };
	}

	#examine(file: string): Examined | undefined {
		if (this.#examined.has(file)) return this.#examined.get(file);
		// In an import cycle, a module gets nothing from the one that is being examined.
		this.#examined.set(file, undefined);
		const read = this.#reader.read(file);
		if (read === undefined) return undefined;
		const { units } = read;
		const { code } = read.scanned.module;
		const { isRoot, run, skips } = this.#threadUnits(file, read);
		const imported = this.#importedNames(file, units);
		const others = run.filter((unit) => !isRoot(unit));
		const actions = findArgumentActions({ units, run: others, code, imported });
		const { handlers, modules, unknown } = findHandlers(units, run, isRoot);
		const placeOf = (node: SyntaxNode): string => placeIn(file, code, node);
		const { addsHandlers, parses, runsHandlers } = findParsing(units, others);
		const isSkipping = actions.skipped.length + handlers.length + modules.length > 0;
		this.#examined.set(file, {
			run,
			repeated: [...actions.repeated, ...unknown, ...runsHandlers].map(placeOf),
			needsLoader: isSkipping || (skips && MAY_READ_ARGUMENTS.test(code)),
			exported: {
				dependent: exportedNames(units, actions.names.dependent),
				acting: exportedNames(units, actions.names.acting),
			},
			parsing: { addsHandlers, parses: parses.map(placeOf) },
		});
		return this.#examined.get(file);
	}

	#importedNames(file: string, units: readonly SliceUnit[]): ArgumentNames {
		const names = { dependent: new Set<string>(), acting: new Set<string>() };
		for (const unit of units) {
			const source = importSource(unit) ?? reexportSource(unit);
			const kind = unit.node.type === "VariableDeclarator" ? "require" : "import";
			const from = source === undefined ? undefined : this.#resolve(source, file, kind);
			const exported = this.#isOwn(from) ? this.#examine(from)?.exported : undefined;
			if (exported === undefined) continue;
			for (const [local, name] of bindingsOf(unit)) {
				for (const key of ["dependent", "acting"] as const) {
					const set = exported[key];
					if (name === undefined ? set.size > 0 : set.has(name) || set.has(ANY)) names[key].add(local);
				}
			}
		}
		return names;
	}
}

function placeIn(file: string, code: string, { start }: SyntaxNode): string {
	const { line, column } = positionAt(code, start);
	return `${relative("", file)}:${line}:${column}`;
}

/** Stands for the exports whose names are not followed. */
const ANY = "*";

/** Each local name of an import, with the export that it stands for. That is undefined if it may be any. */
function bindingsOf({ node, names }: SliceUnit): (readonly [string, string | undefined])[] {
	if (node.type !== "ImportDeclaration") return (names.size === 0 ? [ANY] : [...names]).map((one) => [one, undefined]);
	return (node as ImportDeclaration).specifiers.map((one) => [
		one.local.name,
		one.type === "ImportSpecifier" && one.imported.type === "Identifier" ? one.imported.name : undefined,
	]);
}

function exportedNames(units: readonly SliceUnit[], names: ReadonlySet<string>): Set<string> {
	const declared = units.filter(({ isExported }) => isExported).flatMap((unit) => [...unit.names]);
	const exported = new Set(declared.filter((name) => names.has(name)));
	const isOther = (name: string): boolean => name === ANY || /^exports\b/.test(name);
	if ([...names].some(isOther) || [...listedExports(units)].some((name) => names.has(name))) exported.add(ANY);
	return exported;
}
