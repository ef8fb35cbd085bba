/** The code that a framework runs when its server starts. No thread runs it, and no entry of the project leads to it. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { SliceUnit } from "../slice/slice-unit.js";
import type { Span } from "../source/position.js";
import { field, forEachChild, isFunction, isNode, type SyntaxNode } from "../source/syntax-node.js";

/** All paths are absolute. */
export interface StartUpCode {
	/** The project's modules that the framework loads at its start. */
	readonly modules: readonly string[];
	/** For some of these, the name of the export that the framework calls then. */
	readonly hooks: ReadonlyMap<string, string>;
	/** The modules from which the distributed functions are reached. */
	readonly functions: readonly string[];
	/** What threads load with a module. A bundler knows more than the sources say, such as aliases and automatic imports. */
	readonly loadedWith?: (file: string) => readonly string[];
}

/** @param directory the directory of a project of Next.js */
export function startUpOfNext(directory: string, functions: readonly string[]): StartUpCode {
	const names = ["instrumentation.ts", "instrumentation.js", "src/instrumentation.ts", "src/instrumentation.js"];
	const modules = names.map((name) => join(directory, name)).filter((file) => existsSync(file));
	return { modules, hooks: new Map(modules.map((file) => [file, "register"])), functions };
}

/** The function that is exported under the name, also if it is wrapped, as in `defineNitroPlugin(() => { … })`. */
export function findHook(units: readonly SliceUnit[], name: string | undefined): SyntaxNode[] {
	const unit = units.find(({ statement, isExported, names }) =>
		name === "default" ? statement.type === "ExportDefaultDeclaration" : isExported && names.has(name ?? ""),
	);
	return unit === undefined ? [] : outermostFunctions(unit.node).slice(0, 1);
}

function outermostFunctions(node: SyntaxNode): SyntaxNode[] {
	if (isFunction(node)) return isNode(field(node, "body")) ? [node] : [];
	const found: SyntaxNode[] = [];
	forEachChild(node, (child) => void found.push(...outermostFunctions(child)));
	return found;
}

export interface Mount extends Span {
	/** The first part of the keys that the driver stores. */
	readonly base: string;
}

/** Finds where a module mounts a driver in the storage of Nitro. */
export function findMounts(code: string): Mount[] {
	if (!code.includes("useStorage(")) return [];
	const found = code.matchAll(/^(?![ \t]*(?:\/\/|\/?\*)).*?(\bmount\(\s*["'`]\/?([\w-]+)[^"'`]*["'`])/gm);
	return [...found].map(({ 0: line, 1: call = "", 2: base = "", index }) => {
		const end = index + line.length;
		return { base, start: end - call.length, end };
	});
}

/** Whether the code uses the storage of Nitro, and names a key below the mount. */
export const usesMount = (code: string, { base }: Mount): boolean =>
	code.includes("useStorage") && new RegExp(`["'\`]/?${base}["'\`:/]`).test(code);
