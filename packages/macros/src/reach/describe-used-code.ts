/** Describes the code on which the results of a function may depend. In doubt, code counts. */
import { existsSync, readFileSync, statSync } from "node:fs";
import { realDate } from "@skein/kernel";
import type { Expression } from "oxc-parser";
import { findDatasetUses } from "../find/find-datasets.js";
import { findSpawnCalls } from "../find/imported-names.js";
import { isAsLoaded } from "../loaded-sources.js";
import { isRuntimeBuild, isUserFile, nearestPackage } from "../project/nearest-package.js";
import { chooseUnits, neededUnits } from "../slice/choose-units.js";
import { findSetUps } from "../slice/set-up.js";
import { closureNeeds, rootTest } from "../slice/slice-module.js";
import { importSource, isEvaluated, type SliceUnit } from "../slice/slice-unit.js";
import { evaluateLiteral } from "../source/literals.js";
import { field, forEachChild, isNode, type SyntaxNode, syntaxText } from "../source/syntax-node.js";
import { importsOf } from "./known-functions.js";
import { createImportResolver, type ImportKind } from "./resolve-import.js";
import { CodeReader, pathOf, type ReadModule } from "./used-code.js";

const inodes = new Map<string, number | undefined>();
const inodeOf = (file: string): number | undefined => statSync(file, { throwIfNoEntry: false })?.ino;

/** For code that runs without the loader: a directory that is swapped for another changes no file's times. */
export function rememberFiles(files: readonly string[]): void {
	for (const file of files) if (!inodes.has(file)) inodes.set(file, inodeOf(file));
}

export interface ProcessStart {
	readonly time: number;
	/** Whether the directory of the program was swapped for another since. */
	readonly isSwapped: boolean;
}

/**
 * Returns a string that changes with the function, with what it uses of its module, and with the program's modules and
 * JSON files that these parts import, directly or not. Formatting, comments and types do not count. Undefined if the
 * module is not one of the program's own.
 * @param start asks for the code that this process runs. If a file may differ from what the process has loaded, the
 * string matches that of no other process
 */
export function describeUsedCode(module: string, id: string, start?: ProcessStart): string | undefined {
	const reader = new CodeReader(new Set());
	const resolve = createImportResolver();
	const imported = new Set<string>();
	const follow = (specifier: string, file: string, kind: ImportKind): void => {
		const found = resolve(specifier, file, kind);
		if (found !== undefined && isOwn(found)) imported.add(found);
	};
	const describe = (root: SyntaxNode, file: string): string => {
		const made = reader.read(file)!.scanned.module.code.matchAll(/(?<![\w$])([\w$]+)\s*=\s*[\w.]*createRequire\(/g);
		const requires = ["require", ...Array.from(made, (match) => match[1]!)];
		const visit = (node: SyntaxNode): void => {
			const specifier = specifierOf(node, requires);
			const kind = node.type === "CallExpression" ? "require" : "import";
			if (typeof specifier === "string") follow(specifier, file, kind);
			forEachChild(node, visit);
		};
		visit(root);
		return syntaxText(root);
	};
	const describeFile = (file: string): string => {
		const program = reader.read(file)?.scanned.module.program;
		if (program !== undefined) return describe(program, file);
		const text = readFileSync(file, "utf8");
		if (isUserFile(file)) for (const { specifier, kind } of importsOf(file, text)) follow(specifier, file, kind);
		return text;
	};
	const path = pathOf(module);
	if (!isOwn(path)) return undefined;
	const own = reader.read(path);
	const texts = own === undefined ? [describeFile(path)] : usedNodes(own, id).map((node) => describe(node, path));
	for (const file of imported) texts.push(describeFile(file));
	if (start !== undefined && ![path, ...imported].every((file) => isAsLoaded(file) ?? isUntouched(file, start)))
		texts.push(String(start.time));
	return texts.filter((text) => text !== "").join("\n");
}

function isUntouched(file: string, { time, isSwapped }: ProcessStart): boolean {
	// Tools such as rsync and tar preserve the modification time.
	const { ino, ctimeMs } = statSync(file);
	const changedAt = Math.floor(ctimeMs);
	return !isSwapped && (inodes.get(file) ?? ino) === ino && (changedAt <= time || changedAt > realDate());
}

function isOwn(file: string): boolean {
	if (!isUserFile(file.replace(/\.json$/, ".js")) || !existsSync(file)) return false;
	return !isRuntimeBuild(file, nearestPackage(file, new Map()).name);
}

/**
 * A statement, or a declaration that runs code, counts if it can reach something that the function uses, unless it is the
 * program's work with functions. Putting a function into a used variable is not such work.
 */
function usedNodes({ scanned, units }: ReadModule, id: string): SyntaxNode[] {
	const { module, functions, found, registering } = scanned;
	const named = functions.filter((one) => one.id === id || one.fullId === id);
	const roots = named.length > 0 ? named : found;
	const closures = roots.flatMap(({ registration }) => (registration.how === "lift" ? [registration] : []));
	const offsets = roots.filter(({ kind }) => kind !== "closure").map(({ start }) => start);
	const isRoot = rootTest({ offsets, registering: named.length > 0 ? new Set() : registering });
	const choice = { isRoot, needs: closureNeeds(closures) };
	const needed = neededUnits(units, choice);
	const isWork = rootTest({ offsets: found.map(({ start }) => start), registering });
	const hasState = (unit: SliceUnit): boolean => !/^(?:node:|skein(?:\/|$))/.test(importSource(unit) ?? "");
	const used = chooseUnits(units, choice);
	const datasets = findDatasetUses(module);
	const spawning = [...findSpawnCalls(module.program), ...datasets.functions].map(({ call }) => call.start);
	const spawns = rootTest({ offsets: [...spawning, ...datasets.runs], registering: new Set() });
	const state = new Set([...needed].filter(hasState).flatMap(({ names }) => [...names]));
	const fills = ({ node }: SliceUnit): boolean => findSetUps([node], units).some(({ path }) => state.has(path[0]!));
	for (const unit of units) {
		if (unit.isInert || !isEvaluated(unit)) continue;
		const reached = [...neededUnits(units, { isRoot: (one) => one === unit, needs: new Set() })];
		const counts = reached.some(isWork)
			? !reached.some(spawns) && fills(unit)
			: reached.some((one) => needed.has(one) && hasState(one));
		if (counts) for (const one of reached) used.add(one);
	}
	return [...closures, ...units.filter((unit) => unit.kind === "always" || used.has(unit))].map(({ node }) => node);
}

/** For static and dynamic imports, re-exports and `require`, which has these names. */
function specifierOf(node: SyntaxNode, requires: readonly unknown[]): unknown {
	if (field(node, "importKind") === "type" || field(node, "exportKind") === "type") return undefined;
	if (node.type === "TSExternalModuleReference") return evaluateLiteral(field(node, "expression") as Expression);
	const callee = calleeOf(node);
	const maker = callee && calleeOf(callee);
	const isRequire = maker
		? field(maker, "name") === "createRequire"
		: callee && requires.includes(field(callee, "name"));
	const source = isRequire ? (field(node, "arguments") as unknown[])[0] : field(node, "source");
	return isNode(source) ? evaluateLiteral(source as Expression) : undefined;
}

const calleeOf = (node: SyntaxNode): SyntaxNode | undefined =>
	node.type === "CallExpression" ? (field(node, "callee") as SyntaxNode) : undefined;
