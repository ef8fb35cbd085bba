/**
 * Rewrites registrations that name their own module. In a bundle, that would be the program's file, all of which threads
 * would run, or a path on the machine that has built it. Lines keep their numbers.
 */
import { readFileSync } from "node:fs";
import { decodeText } from "@skein/kernel";
import MagicString from "magic-string";
import { runCheck } from "../diagnose/run-check.js";
import { topLevel } from "../find/top-level.js";
import { type FoundImport, importsOf, knownFunctions } from "../reach/known-functions.js";
import { createImportResolver, type ImportKind } from "../reach/resolve-import.js";
import { type ScannedSource, scanSource } from "../scan-source.js";
import type { ParsedModule } from "../source/parse-module.js";
import type { Span } from "../source/position.js";
import { statementStart, unwrapExpression } from "../source/syntax-node.js";
import { withClassNames } from "../transform-source.js";

/** Returns source text for the file for threads. `own` is `import.meta.url` or `__filename`. */
type Relocate = (own: string) => string;

/** Where the registrations that `skein build` has written name their own module. */
const OWN_MODULE =
	/(?<=, module: )(?:import\.meta\.url|__filename)(?=, line: \d)|(?<=registerClasses\)?\(\{ module: )(?:import\.meta\.url|__filename)/g;

/** The expressions for the URL or path of the module in which they are. */
const OWN_LOCATION = /^(?:import\.meta\.(?:url|filename)|__filename|(?:[\w$]+\.)?fileURLToPath\(import\.meta\.url\))$/;

export const mayNameItself = (code: string): boolean =>
	/\bmodule["']?\s*[:,}]/.test(code) && /import\.meta\.(?:url|filename)|__filename/.test(code);

export function relocateAll(given: string, file: string, relocate: Relocate): string {
	const code = withClassNames(given, file).replace(OWN_MODULE, relocate);
	const scanned = scan(code, file);
	if (scanned === undefined) return code;
	const text = new MagicString(code);
	for (const { start, end } of explicitModules(scanned)) {
		const isShorthand = code.slice(start, end) === "module" && !code.slice(0, start).trimEnd().endsWith(":");
		const value = relocate(scanned.module.isScript ? "__filename" : "import.meta.url");
		text.update(start, end, isShorthand ? `module: ${value}` : value);
	}
	return text.toString();
}

const scan = (code: string, file: string): ScannedSource | undefined =>
	mayNameItself(code)
		? runCheck(file, () => scanSource({ code, file, packageName: "", leavesStrays: true, always: true }))
		: undefined;

/** The values of `module` in the registrations that a slice of this code would keep. */
export const statedModules = (code: string, file: string): Span[] => modulesIn(scan(code, file));

const modulesIn = (scanned: ScannedSource | undefined): Span[] =>
	(scanned?.found ?? []).flatMap(({ registration }) => (registration.how === "itself" ? [registration.module] : []));

/** Those that name the module itself, directly or through a top-level constant. */
function explicitModules(scanned: ScannedSource): Span[] {
	const { code, program } = scanned.module;
	const constants = new Set<string>();
	const isOwn = ({ start, end }: Span): boolean =>
		OWN_LOCATION.test(code.slice(start, end)) || constants.has(code.slice(start, end));
	for (const { declaration } of topLevel(program)) {
		if (declaration.type !== "VariableDeclaration" || declaration.kind !== "const") continue;
		for (const { id, init } of declaration.declarations)
			if (id.type === "Identifier" && init !== null && isOwn(unwrapExpression(init))) constants.add(id.name);
	}
	return modulesIn(scanned).filter(isOwn);
}

const namesItself = (scanned: ScannedSource | undefined): scanned is ScannedSource =>
	scanned !== undefined && (scanned.module.code.search(OWN_MODULE) >= 0 || explicitModules(scanned).length > 0);

/** Whether the span is in a class declaration or in a statement such as `actor(Room, …)`. */
const dependsOnClass = ({ program }: ParsedModule, { start }: Span): boolean =>
	topLevel(program).some(
		({ statement, declaration }) =>
			/^(?:ClassDeclaration|ExpressionStatement)$/.test(declaration.type) &&
			statementStart(statement) <= start &&
			start < statement.end,
	);

/** What a bundler does to the code of a program. Every bundler wraps an imported CommonJS module in a function. */
export interface BundledProgram {
	/** The absolute paths from which the program is searched. */
	readonly entries: Iterable<string>;
	/** True if it turns class declarations into variables, which may get their members by later statements. */
	readonly rewritesClasses: boolean;
	/** True if it also wraps an entry that is CommonJS. */
	readonly wrapsEntry: boolean;
	/** True if `import.meta.url` is undefined in its output. Only a function is then found by the place of its call. */
	readonly lacksUrl?: boolean;
	/** The kinds of on-demand imports whose modules it wraps, with all that these import. */
	readonly wrapsImports: readonly ImportKind[];
}

/**
 * Decides for one build where threads load the modules that name themselves. These stay in the program's file, which
 * some programs deploy alone. They move if the program calls `sendable`, or if the slice of that file would lack one of
 * them. Then all of them move, because a thread that loads both files would get classes and functions twice.
 */
export class OwnModules {
	readonly #needsFile = new Map<string, boolean>();
	readonly #staying = new Set<string>();

	moves(code: string, file: string, program: BundledProgram): boolean {
		if (!namesItself(scan(code, file))) return false;
		if ([...program.entries].some((entry) => this.#needsFileForThreads(entry, program))) return true;
		this.#staying.add(file);
		return false;
	}

	/**
	 * The search lacks the bundler's aliases and plugins, so it can miss a class.
	 * @param classModules the bundled modules that call `sendable`
	 */
	warnOfStaying([classes]: readonly string[]): void {
		if (classes === undefined) return;
		for (const file of this.#staying) {
			console.warn(
				`skein: threads may fail to load the functions of ${file}, which state their own \`module\`, because only the bundler finds the call of sendable in ${classes}; remove \`module\` from their options, or import the second file by a relative path from an entry that is a file`,
			);
		}
	}

	#needsFileForThreads(entry: string, program: BundledProgram): boolean {
		if (!this.#needsFile.has(entry)) {
			const needs = runCheck(entry, () => {
				const { classModules, reached } = knownFunctions([entry]);
				return classModules.length > 0 || hidesRegistration(entry, reached, program);
			});
			this.#needsFile.set(entry, needs === true);
		}
		return this.#needsFile.get(entry)!;
	}
}

/** Whether the bundler takes a registration from the top level, where a slice would find it. */
function hidesRegistration(entry: string, files: readonly string[], program: BundledProgram): boolean {
	const sources = new Map(files.map((file) => [file, decodeText(readFileSync(file))]));
	const resolve = createImportResolver();
	const importedBy = (file: string, isFollowed: (one: FoundImport) => boolean): string[] =>
		importsOf(file, sources.get(file) ?? "")
			.filter(isFollowed)
			.flatMap(({ specifier, kind }) => resolve(specifier, file, kind) ?? []);
	const isWrapping = ({ isOnDemand, kind }: FoundImport): boolean => isOnDemand && program.wrapsImports.includes(kind);
	const wrapped = new Set(files.flatMap((file) => importedBy(file, isWrapping)));
	for (const file of wrapped) for (const one of importedBy(file, () => true)) wrapped.add(one);
	return [...sources].some(([file, code]) => {
		const scanned = scan(code, file);
		if (!namesItself(scanned)) return false;
		if (wrapped.has(file)) return true;
		const { module } = scanned;
		if (module.isScript) return file !== entry || program.wrapsEntry;
		const actors = scanned.found.filter(({ kind, registration }) => kind === "actor" && registration.how === "itself");
		if (program.lacksUrl === true && actors.length > 0 && code.includes("import.meta.")) return true;
		return program.rewritesClasses && explicitModules(scanned).some((one) => dependsOnClass(module, one));
	});
}

/** Whether the macro has registered calls of `sendable` in this code. */
export const registersClasses = (code: string): boolean => code.includes("__skein_registerClasses(");
