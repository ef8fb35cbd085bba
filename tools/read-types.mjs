// @ts-check
/** Opens the published types of one or more releases of `skein` in one compiler, and lists what each entry exports. */
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import ts from "typescript";

/**
 * The exports of each entry by their names. An entry is named after its file: `index`, `sync`, `extend-tests`.
 * @typedef {Map<string, Map<string, ts.Symbol>>} Entries
 */

/**
 * @param {string[]} directories each one is the `dist/types` of a release
 * @returns {{ checker: ts.TypeChecker, releases: Entries[], isOurs: (node: ts.Node) => boolean }}
 */
export function readTypes(...directories) {
	const files = directories.map((directory) =>
		readdirSync(directory).flatMap((file) => (file.endsWith(".d.ts") ? [join(directory, file)] : [])),
	);
	const program = ts.createProgram(files.flat(), {
		strict: true,
		module: ts.ModuleKind.NodeNext,
		lib: ["lib.esnext.d.ts"],
		types: ["node"],
		typeRoots: [fileURLToPath(new URL("../node_modules/@types", import.meta.url))],
	});
	const checker = program.getTypeChecker();
	const exportsOf = (/** @type {string} */ file) => {
		const module = checker.getSymbolAtLocation(/** @type {ts.SourceFile} */ (program.getSourceFile(file)));
		if (module === undefined) throw new Error(`${file} is not a module`);
		return new Map(checker.getExportsOfModule(module).map((symbol) => [symbol.name, targetOf(checker, symbol)]));
	};
	const prefixes = directories.map((directory) => `${directory.replaceAll("\\", "/")}/`);
	return {
		checker,
		releases: files.map((entries) => new Map(entries.map((file) => [basename(file, ".d.ts"), exportsOf(file)]))),
		isOurs: (node) => prefixes.some((prefix) => node.getSourceFile().fileName.startsWith(prefix)),
	};
}

/**
 * Follows imports and re-exports.
 * @param {ts.TypeChecker} checker
 * @param {ts.Symbol} symbol
 */
export const targetOf = (checker, symbol) =>
	checker.getMergedSymbol(symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol);

/** Returns what users import: `skein/extend/tests` for `extend-tests`. @param {string} entry */
export const specifierOf = (entry) =>
	entry === "index" ? "skein" : `skein/${entry.replace("extend-tests", "extend/tests")}`;
