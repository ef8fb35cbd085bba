/** Finds out by names what a piece of syntax calls. */
import type { CallExpression, Expression } from "oxc-parser";
import { field, forEachChild, isFunction, isNode, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";

export type CallTest = (called: CalledMember) => boolean;

const LATER = /Function|^Class(?:Declaration|Expression)$/;

/**
 * Whether evaluating a piece of syntax makes a certain call. Calls inside a function that is only defined there do not
 * count.
 */
export function calls(node: SyntaxNode, isIt: CallTest): boolean {
	if (node.type === "CallExpression") {
		const callee = unwrapExpression((node as CallExpression).callee);
		const called = calledMember(callee);
		if (called !== undefined && isIt(called)) return true;
		// This is the form `(async () => { … })()`.
		if (LATER.test(callee.type) && inside(callee, isIt)) return true;
	}
	return !LATER.test(node.type) && inside(node, isIt);
}

/** The same test for what a function does when it is called. */
export function inside(node: SyntaxNode, isIt: CallTest): boolean {
	let found = false;
	forEachChild(node, (child) => {
		found ||= calls(child, isIt);
	});
	return found;
}

/** Finds by name what is called: `dayjs.extend(utc)` calls `extend` of `dayjs`. */
export interface CalledMember {
	/** The variable at the beginning. For `setUp()` it is the function itself. */
	readonly root: string;
	/** The name that is called last. */
	readonly name: string;
}

/** Works only for a statement that is a call and nothing else. */
export function calledBy(statement: SyntaxNode): CalledMember | undefined {
	if (statement.type !== "ExpressionStatement") return undefined;
	const call = unwrapExpression(field(statement, "expression") as Expression);
	return call.type === "CallExpression" ? calledMember(call.callee) : undefined;
}

export interface EffectCall {
	readonly call: CallExpression;
	/** True after `void`, too, with which a program says that it does not wait for a promise. */
	readonly isAwaited: boolean;
}

/** The calls of a statement whose results nobody uses: `a()`, `await a?.()`, `b && a()`, `b ? a() : c()`. */
export const effectCalls = (statement: SyntaxNode): EffectCall[] =>
	statement.type === "ExpressionStatement" ? unusedCalls(field(statement, "expression") as Expression, false) : [];

function unusedCalls(whole: Expression, isAwaited: boolean): EffectCall[] {
	const inner = unwrapExpression(whole);
	const within = (parts: readonly Expression[]): EffectCall[] => parts.flatMap((one) => unusedCalls(one, isAwaited));
	switch (inner.type) {
		case "CallExpression":
			return [{ call: inner, isAwaited }];
		case "AwaitExpression":
		case "UnaryExpression":
			return unusedCalls(inner.argument, true);
		case "ChainExpression":
			return within([inner.expression]);
		case "LogicalExpression":
			return within([inner.right]);
		case "ConditionalExpression":
			return within([inner.consequent, inner.alternate]);
		case "SequenceExpression":
			return within(inner.expressions);
		default:
			return [];
	}
}

/** Also works for chained calls, and for `(0, lib_1.configure)()`, which compilers write. */
export function calledMember(callee: Expression): CalledMember | undefined {
	const inner = unwrapExpression(callee);
	if (inner.type === "Identifier") return { root: inner.name, name: inner.name };
	if (inner.type === "SequenceExpression") return calledMember(inner.expressions.at(-1)!);
	if (inner.type === "CallExpression") return calledMember(inner.callee);
	if (inner.type !== "MemberExpression") return undefined;
	const root = calledMember(inner.object as Expression)?.root;
	if (root === undefined) return undefined;
	return { root, name: inner.property.type === "Identifier" && !inner.computed ? inner.property.name : "" };
}

/** The `A` of `A.prototype.code = 1`, `A.prototype = …`, `Object.assign(A.prototype, …)` and `inherits(A, Error)`. */
export function prototypeOwner(node: SyntaxNode): string | undefined {
	if (node.type === "AssignmentExpression") return beforePrototype(field(node, "left") as Expression);
	if (node.type !== "CallExpression") return undefined;
	const { callee, arguments: given } = node as CallExpression;
	const [called, first] = [calledMember(callee), given[0] as Expression | undefined];
	if (called === undefined || first === undefined) return undefined;
	if (called.name === "inherits") return calledMember(first)?.root;
	return called.root === "Object" && /^(?:assign|define|set)/.test(called.name) ? beforePrototype(first) : undefined;
}

function beforePrototype(expression: Expression): string | undefined {
	const member = unwrapExpression(expression);
	if (member.type !== "MemberExpression") return undefined;
	const { root, name } = calledMember(member) ?? {};
	return name === "prototype" ? root : beforePrototype(member.object as Expression);
}

const ONCE =
	/^(?:fetch|set(?:Timeout|Interval|Immediate)|(?:append|write)File(?:Sync)?|createWriteStream|post|put|patch|schedule|(?:send|publish)(?![a-z]).*)$/;

export const isOnce: CallTest = ({ root, name }) => root === "console" || ONCE.test(name);

/**
 * Recognises work that a program does once, and that no function needs in its own thread: printing, writing files,
 * sending something, or setting a timer.
 * For a declared function, this is about what it does when the program calls it.
 */
export function isOnceOnly(node: SyntaxNode): boolean {
	const value = node.type === "VariableDeclarator" ? field(node, "init") : node;
	if (!isNode(value)) return false;
	return isFunction(value) ? inside(value, isOnce) : calls(value, isOnce);
}
