/**
 * Finds which of a program's own modules load each other. The search visits every module at the start of a program, so it
 * builds no syntax trees, and recognises top-level code by its indentation. Only `isLoaded` parses modules.
 */
import { type CompilerOptionsCache, compilerOptionsFor } from "../project/compiler-options.js";
import { isTypeScript } from "../project/nearest-package.js";
import { listedExports } from "../slice/choose-units.js";
import { importSource } from "../slice/slice-unit.js";
import { type FoundImport, importsOf } from "./known-functions.js";
import { type CodeReader, reexportSource } from "./used-code.js";

interface OwnImport extends FoundImport {
	readonly file: string;
}

/** The start of a statement that is neither a declaration nor an export of CommonJS. */
const STATEMENT =
	/(?:^|[;}]|\*\/)\s*(?!(?:import|export|from|as|satisfies|const|let|var|function|async|class|abstract|interface|type|enum|declare|exports|module|Object\.defineProperty)\b)[\p{L}_$({[!]/u;

export class ModuleGraph {
	readonly #reader: CodeReader;
	readonly #configs: CompilerOptionsCache = new Map();
	readonly #imports = new Map<string, readonly OwnImport[]>();

	constructor(reader: CodeReader) {
		this.#reader = reader;
	}

	/** The files and all that they may load, also on demand. The imports of `leaf` are not followed. */
	reachedFrom(files: readonly string[], leaf?: string): string[] {
		return this.#follow(files, (from) => from !== leaf);
	}

	/** The entry and the modules that top-level code loads. */
	loadedAtStart(entry: string): string[] {
		const isAtTopLevel = (from: string, specifier: string): boolean =>
			this.#topLevelLines(from).some((line) =>
				hasString(line.replace(/(?:=>|\bfunction[\s(]|\bif\s*\().*/, ""), specifier),
			);
		return this.#follow([entry], (from, { isOnDemand, specifier }) => !isOnDemand || isAtTopLevel(from, specifier));
	}

	/** The modules that a part of the file's code may load directly. */
	importedIn(file: string, part: string): string[] {
		return this.#importsOf(file).flatMap((one) => (hasString(part, one.specifier) ? [one.file] : []));
	}

	/** False for a module that has only declarations, as most do. */
	mayHaveStatements(file: string): boolean {
		return this.#topLevelLines(file).some((line) => STATEMENT.test(line));
	}

	/** Whether imports still lead from one of `starts` through `modules` to the file, once TypeScript has removed those of types. */
	isLoaded(file: string, starts: readonly string[], modules: readonly string[]): boolean {
		const seen = new Set<string>();
		const visit = (to: string): boolean => {
			if (starts.includes(to)) return true;
			seen.add(to);
			const loads = (from: string): boolean =>
				this.#importsOf(from).some((one) => one.file === to && !this.#isRemoved(from, one));
			return modules.some((from) => !seen.has(from) && loads(from) && visit(from));
		};
		return visit(file);
	}

	#isRemoved(from: string, { specifier, isOnDemand, isForEffect }: OwnImport): boolean {
		if (isOnDemand || isForEffect === true || !isTypeScript(from)) return false;
		if (compilerOptionsFor(from, this.#configs).verbatimModuleSyntax === true) return false;
		const units = this.#reader.read(from)?.units;
		if (units === undefined || units.some((unit) => reexportSource(unit) === specifier)) return false;
		const values = new Set([...listedExports(units), ...units.flatMap(({ needs }) => [...needs])]);
		return !units.some((unit) => importSource(unit) === specifier && [...unit.names].some((name) => values.has(name)));
	}

	#follow(from: readonly string[], isFollowed: (from: string, found: OwnImport) => boolean): string[] {
		const files = new Set(from);
		for (const file of files) {
			for (const one of this.#importsOf(file)) if (!files.has(one.file) && isFollowed(file, one)) files.add(one.file);
		}
		return [...files];
	}

	#importsOf(from: string): readonly OwnImport[] {
		const imports =
			this.#imports.get(from) ??
			importsOf(from, this.#reader.codeOf(from)!).flatMap((one) => {
				const file = this.#reader.resolve(one.specifier, from, one.kind);
				return file === undefined || this.#reader.codeOf(file) === undefined ? [] : [{ ...one, file }];
			});
		this.#imports.set(from, imports);
		return imports;
	}

	/** The lines that are indented no deeper than the module's imports and exports, except for line comments. */
	#topLevelLines(file: string): string[] {
		const code = this.#reader.codeOf(file)!;
		const depth = /^[ \t]+(?=(?:import|export) )/m.exec(code)?.[0].length ?? 0;
		return code.match(new RegExp(`^[ \\t]{0,${depth}}(?!//)\\S.*`, "gm")) ?? [];
	}
}

const hasString = (code: string, value: string): boolean =>
	['"', "'", "`"].some((quote) => code.includes(quote + value + quote));
