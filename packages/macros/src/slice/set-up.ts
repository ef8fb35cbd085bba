/** Lists the assignments and calls with which statements may set something up. It does not know what their names stand for. */
import type { Expression } from "oxc-parser";
import type { Span } from "../source/position.js";
import { field, isFunction, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";
import { effectCalls } from "./calls.js";
import { assignedGlobals } from "./globals.js";
import { createChangeFinder } from "./left-out.js";
import { keyOf } from "./process-reads.js";
import type { SliceUnit } from "./slice-unit.js";

export interface SetUp extends Span {
	/** `global` sets a global variable, and `assign` anything else. The result of a `call` is not used. */
	readonly kind: "global" | "assign" | "call";
	/** `["dayjs", "tz", "setDefault"]`. It begins with a top-level name of the module, except for a global. */
	readonly path: readonly string[];
}

/**
 * @param nodes statements, or functions that are called
 * @param units all parts of their module. The search continues in its functions that are called
 */
export function findSetUps(nodes: readonly SyntaxNode[], units: readonly SliceUnit[]): SetUp[] {
	const found: SetUp[] = [];
	const none = new Set<string>();
	const state = new Set(units.flatMap(({ names }) => [...names]));
	const all = { state, libraries: none, fixed: none, mentioned: none, declared: none, globals: none };
	const search = createChangeFinder(all, units, (node, visible) => {
		const { start, end } = node;
		for (const name of assignedGlobals(node)) found.push({ kind: "global", path: [name], start, end });
		for (const { kind, path } of readSetUps(node))
			if (visible.state.has(path[0] ?? "")) found.push({ kind, path, start, end });
		return undefined;
	});
	for (const node of nodes) search(isFunction(node) ? callOf(node) : node);
	return found;
}

const callOf = (callee: SyntaxNode): SyntaxNode =>
	({ type: "CallExpression", callee, arguments: [], start: callee.start, end: callee.end }) as SyntaxNode;

function readSetUps(node: SyntaxNode): Pick<SetUp, "kind" | "path">[] {
	if (node.type === "AssignmentExpression") return [{ kind: "assign", path: pathOf(field(node, "left")) }];
	return effectCalls(node).map(({ call }) => {
		const path = pathOf(call.callee);
		if (path.join() !== "Object,assign") return { kind: "call", path };
		return { kind: "assign", path: [...pathOf(call.arguments[0]), ""] };
	});
}

/** Empty unless the expression is a chain of members that begins with a name. */
function pathOf(expression: unknown): string[] {
	const inner = expression === undefined ? undefined : unwrapExpression(expression as Expression);
	if (inner?.type === "Identifier") return [inner.name];
	if (inner?.type === "SequenceExpression") return pathOf(inner.expressions.at(-1));
	const before = inner?.type === "MemberExpression" ? pathOf(inner.object) : [];
	return before.length === 0 ? [] : [...before, keyOf(inner!) ?? ""];
}
