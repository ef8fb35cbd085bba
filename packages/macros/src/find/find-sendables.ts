/** Finds the calls of `sendable` that run when a module is loaded. Threads must run them, too. */
import type { CallExpression, Expression, Program } from "oxc-parser";
import { field, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";
import { isCalled, type NamesOf, namesOf } from "./imported-names.js";
import { declaredClass, topLevel } from "./top-level.js";

/**
 * A call counts if it is a statement at the top level or in a class's static block, or the only work of a `for … of` or
 * `forEach` there. Any other statement with such a call may do the program's own work, which threads must not repeat.
 */
export function findSendables(program: Program): CallExpression[] {
	const names = namesOf(program, "sendable");
	if (names.direct.size + names.namespaces.size === 0) return [];
	return topLevel(program).flatMap((item) => {
		const members = declaredClass(item)?.body.body;
		const statements = members?.flatMap((one) => (one.type === "StaticBlock" ? one.body : [])) ?? [item.statement];
		return statements.flatMap((one) => callsOf(one, names) ?? []);
	});
}

/** Undefined if the syntax does anything but call `sendable`. */
function callsOf(node: SyntaxNode, names: NamesOf): CallExpression[] | undefined {
	switch (node.type) {
		case "ExpressionStatement":
			return callsOf(unwrapExpression(field(node, "expression") as Expression), names);
		case "ForOfStatement":
		case "ArrowFunctionExpression":
			return callsOf(field(node, "body") as SyntaxNode, names);
		case "BlockStatement":
		case "SequenceExpression": {
			const parts = (field(node, "body") ?? field(node, "expressions")) as SyntaxNode[];
			const calls = parts.map((one) => callsOf(one, names));
			return calls.includes(undefined) ? undefined : calls.flatMap((one) => one ?? []);
		}
		case "CallExpression": {
			const call = node as CallExpression;
			if (isCalled(call.callee, names)) return [call];
			const { callee, arguments: given } = call;
			const isEach = callee.type === "MemberExpression" && field(callee.property, "name") === "forEach";
			return isEach && given[0] !== undefined ? callsOf(given[0], names) : undefined;
		}
		default:
			return undefined;
	}
}

/** The name of a call's class in the source. Undefined if it cannot be known here, as for the variable of a loop. */
export function sourceNameOf({ arguments: [first] }: CallExpression, program: Program): string | undefined {
	if (first?.type !== "Identifier") return undefined;
	if (topLevel(program).some((item) => declaredClass(item)?.id?.name === first.name)) return first.name;
	const specifiers = program.body.flatMap((one) => (one.type === "ImportDeclaration" ? one.specifiers : []));
	const found = specifiers.find(({ local }) => local.name === first.name);
	if (found?.type !== "ImportSpecifier") return found?.local.name;
	return found.imported.type === "Identifier" && found.imported.name !== "default" ? found.imported.name : first.name;
}
