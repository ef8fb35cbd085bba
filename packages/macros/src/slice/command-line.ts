/** Recognises the statements of commander, yargs and cac that run a program's commands. Threads have its arguments, and would run them too. */
import type { CallExpression } from "oxc-parser";
import { field, forEachChild, type SyntaxNode } from "../source/syntax-node.js";
import { inside } from "./calls.js";
import { importSource, type SliceUnit } from "./slice-unit.js";

export const PARSER_SOURCES = /["'](?:commander|@commander-js\/extra-typings|yargs|cac)["'/]/;

const PARSES = /^parse(?:Async|Sync)?$/;

export interface CommandLine {
	/** The variables that hold a parser, or make one. */
	readonly parsers: ReadonlySet<string>;
	/** The statements and functions that parse, and thereby call handlers. */
	readonly parses: ReadonlySet<SliceUnit>;
}

/** Undefined unless the module gives handlers to a parser. */
export function findCommandLine(units: readonly SliceUnit[]): CommandLine | undefined {
	const imports = units.filter((unit) => PARSER_SOURCES.test(`"${importSource(unit)}"`));
	const parsers = new Set(imports.flatMap(({ names }) => [...names]));
	if (parsers.size === 0) return undefined;
	for (const { node, names, needs } of units) {
		if (node.type !== "VariableDeclarator" || ![...needs].some((name) => parsers.has(name))) continue;
		if (!callsMethod(node, /^(?:parse|opts)/)) for (const name of names) parsers.add(name);
	}
	const calling = (method: RegExp): SliceUnit[] =>
		units.filter(({ node, needs }) => [...needs].some((name) => parsers.has(name)) && callsMethod(node, method));
	if (calling(/^(?:action|command|commandDir|addCommand)$/).length === 0) return undefined;
	const statements = calling(PARSES).filter(({ kind }) => kind === "statement");
	const functions = units.filter(({ node }) => {
		const value = (node.type === "VariableDeclarator" ? field(node, "init") : node) as SyntaxNode | null;
		if (value === null || !/Function/.test(value.type)) return false;
		return inside(value, ({ root, name }) => parsers.has(root) && PARSES.test(name));
	});
	return { parsers, parses: new Set([...statements, ...functions]) };
}

/** Calls inside of functions that are only defined there do not count. */
function callsMethod(node: SyntaxNode, method: RegExp): boolean {
	if (/Function|^Class/.test(node.type)) return false;
	const callee = node.type === "CallExpression" ? (node as CallExpression).callee : undefined;
	let found = callee?.type === "MemberExpression" && method.test(String(field(callee.property, "name")));
	forEachChild(node, (child) => {
		found ||= callsMethod(child, method);
	});
	return found;
}
