/** Recognises syntax that reads the command line, or another member of `process`. */
import type { CallExpression, Expression } from "oxc-parser";
import { field, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";
import { calledMember } from "./calls.js";
import { importSource, type SliceUnit } from "./slice-unit.js";

/** Libraries that read `process.argv` by themselves. */
const PARSERS = /^(?:commander|@commander-js\/extra-typings|yargs|meow|cac|arg|argparse|command-line-args)(?:\/|$)/;

/** Returns a test that says whether a node itself reads the command line. */
export function readsArguments(units: readonly SliceUnit[]): (node: SyntaxNode, parent?: SyntaxNode) => boolean {
	const parsers = namesFrom(units, PARSERS);
	const importsArgv = namesFrom(units, /^(?:node:)?process$/).has("argv");
	const hasParseMethod = units.some((unit) => /commander|^cac$|^argparse$/.test(importSource(unit) ?? ""));
	return (node, parent) => {
		if (isOfProcess(node, "argv") || (importsArgv && nameOf(node) === "argv" && !isKeyOf(node, parent))) {
			// The first two are the paths of Node.js and of the main module.
			return !(parent?.type === "MemberExpression" && /^[01]$/.test(keyOf(parent) ?? ""));
		}
		if (node.type === "VariableDeclarator" && nameOf(field(node, "init")) === "process")
			return patternKeys(node).includes("argv");
		if (node.type === "MemberExpression") return keyOf(node) === "argv" && parsers.has(rootOf(node));
		if (node.type !== "CallExpression") return false;
		const { callee, arguments: given } = node as CallExpression;
		const { root = "", name = "" } = calledMember(callee) ?? {};
		// With `args`, the line counts at which these come from `process.argv`.
		if (name === "parseArgs") return !propertyKeys(given[0]).includes("args") && given[0]?.type !== "MemberExpression";
		if (hasParseMethod) return /^parse(?:Async|_args)?$/.test(name) && given.length === 0;
		return parsers.has(root);
	};
}

export const namesFrom = (units: readonly SliceUnit[], source: RegExp): ReadonlySet<string> =>
	new Set(units.filter((unit) => source.test(importSource(unit) ?? "")).flatMap(({ names }) => [...names]));

export function isOfProcess(value: unknown, key: string): boolean {
	const node = value === null ? undefined : unwrapExpression(value as Expression);
	return node?.type === "MemberExpression" && nameOf(node.object) === "process" && keyOf(node) === key;
}

const nameOf = (node: unknown): string | undefined =>
	(node as SyntaxNode | null)?.type === "Identifier" ? (node as { name: string }).name : undefined;

const rootOf = (node: SyntaxNode): string => calledMember(node as Expression)?.root ?? "";

/** The name in `a.name`, `a["name"]`, `a[0]` and `{ name: … }`. Undefined if it is computed. */
export function keyOf(node: SyntaxNode): string | undefined {
	const key = (field(node, "property") ?? field(node, "key")) as SyntaxNode | undefined;
	if (key?.type === "Literal") return String(field(key, "value"));
	return field(node, "computed") === true ? undefined : nameOf(key);
}

const isKeyOf = (node: SyntaxNode, parent: SyntaxNode | undefined): boolean =>
	parent?.type === "MemberExpression" && field(parent, "property") === node;

const propertyKeys = (object: unknown): string[] =>
	((object as { properties?: SyntaxNode[] } | undefined)?.properties ?? []).flatMap((one) => keyOf(one) ?? []);

export const patternKeys = (declarator: SyntaxNode): string[] => propertyKeys(field(declarator, "id"));
