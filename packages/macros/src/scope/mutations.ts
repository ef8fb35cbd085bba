/** Recognizes the syntax that may mutate a value. Each check decides for itself which methods and variables count. */
import { field, type SyntaxNode } from "../source/syntax-node.js";

export interface Mutation {
	/** What is assigned, incremented or called: `a.b` in `a.b = 1`, and `a.push` in `a.push(1)`. */
	readonly target: SyntaxNode;
	/** Undefined unless it is a call. */
	readonly method?: string;
}

/** @param methods matches the names of the methods that count as mutations */
export function mutationAt(node: SyntaxNode, methods: RegExp): Mutation | undefined {
	if (node.type === "AssignmentExpression") return { target: field(node, "left") as SyntaxNode };
	if (node.type === "UpdateExpression") return { target: field(node, "argument") as SyntaxNode };
	if (node.type !== "CallExpression") return undefined;
	const target = field(node, "callee") as SyntaxNode;
	const method = memberOf(target);
	return methods.test(method) ? { target, method } : undefined;
}

/** `b` for `a.b`. Empty for other syntax. */
export const memberOf = (node: SyntaxNode | undefined): string =>
	node?.type === "MemberExpression" ? nameOf(field(node, "property")) : "";

/** `Map` for `new Map()`. Empty for other syntax. */
export const constructorOf = (node: SyntaxNode | null | undefined): string =>
	node?.type === "NewExpression" ? nameOf(field(node, "callee")) : "";

const nameOf = (node: unknown): string => String(field(node as SyntaxNode, "name") ?? "");
