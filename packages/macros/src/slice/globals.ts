/** Recognises global variables that a program sets for its functions: `globalThis.dryRun = true`. */
import type { CallExpression, Expression } from "oxc-parser";
import { field, forEachChild, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";
import { calledMember } from "./calls.js";
import { keyOf } from "./process-reads.js";
import type { SliceUnit } from "./slice-unit.js";

/** The globals that the units use, by their names or as members of the global object. */
export function usedGlobals(
	used: Iterable<Pick<SliceUnit, "node" | "needs">>,
	all: readonly SliceUnit[],
): ReadonlySet<string> {
	const declared = new Set(all.flatMap(({ names }) => [...names]));
	const globals = new Set<string>();
	const visit = (node: SyntaxNode): void => {
		const name = globalMember(node);
		if (name !== undefined) globals.add(name);
		forEachChild(node, visit);
	};
	for (const { node, needs } of used) {
		for (const name of needs) if (!declared.has(name)) globals.add(name);
		if (needs.has("globalThis") || needs.has("global")) visit(node);
	}
	return globals;
}

/** The globals that an assignment or a call of `Object.assign` sets. */
export function assignedGlobals(node: SyntaxNode): string[] {
	if (node.type === "AssignmentExpression") {
		const name = globalMember(field(node, "left") as SyntaxNode);
		return name === undefined ? [] : [name];
	}
	if (node.type !== "CallExpression") return [];
	const { callee, arguments: given } = node as CallExpression;
	const { root, name } = calledMember(callee) ?? {};
	if (root !== "Object" || name !== "assign" || given[0] === undefined || !isGlobalObject(given[0])) return [];
	const properties = given.flatMap((one) => (one.type === "ObjectExpression" ? one.properties : []));
	return properties.flatMap((one) => keyOf(one) ?? []);
}

const globalMember = (node: SyntaxNode): string | undefined =>
	node.type === "MemberExpression" && isGlobalObject(field(node, "object") as SyntaxNode) ? keyOf(node) : undefined;

function isGlobalObject(node: SyntaxNode): boolean {
	const inner = unwrapExpression(node as Expression);
	return inner.type === "Identifier" && /^global(?:This)?$/.test(inner.name);
}
