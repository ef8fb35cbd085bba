/**
 * Finds what a top-level expression in CommonJS declares, so that a slice can keep or drop it like an `export`.
 *
 * An export is named `exports.f`, because the rest of a compiled module uses that name.
 */
import type { CallExpression, Expression, ExpressionStatement } from "oxc-parser";
import { finalValue } from "../find/top-level.js";
import { forEachFreeReference, type Reference } from "../scope/free-references.js";
import type { SyntaxNode } from "../source/syntax-node.js";
import { unwrapExpression } from "../source/syntax-node.js";
import { calledMember } from "./calls.js";

export interface ScriptUnit {
	readonly kind: "always" | "declaration";
	readonly names: ReadonlySet<string>;
	/** The expression that is evaluated for it. */
	readonly value: SyntaxNode;
}

/** Undefined for an expression that declares nothing. */
export function scriptUnit(statement: ExpressionStatement): ScriptUnit | undefined {
	const expression = unwrapExpression(statement.expression);
	const decorated = decoratedNames(expression);
	if (decorated.size > 0) return { kind: "declaration", names: decorated, value: expression };
	if (expression.type === "AssignmentExpression") return exportUnit(expression);
	if (expression.type !== "CallExpression") return undefined;
	const [first, second] = expression.arguments;
	if (loadsPackage(expression)) return { kind: "always", names: new Set(), value: expression };
	if (second?.type === "Literal" && second.value === "__esModule" && memberName(first as Expression) === "exports") {
		return { kind: "always", names: new Set(), value: expression };
	}
	const filled = filledNames(first as Expression | undefined);
	return filled.size === 0 ? undefined : { kind: "declaration", names: filled, value: expression };
}

/** Example: `require("reflect-metadata");`, which is an import without names. The program's own files may do its work. */
const loadsPackage = ({ callee, arguments: [source] }: CallExpression): boolean =>
	callee.type === "Identifier" &&
	callee.name === "require" &&
	source?.type === "Literal" &&
	/^[^./]/.test(String(source.value));

/** The name for a module that is required without a name of its own. */
export const requiredName = (source: string): string => `require(${JSON.stringify(source)})`;

/** The names under which a slice knows what a reference refers to. */
export function referredNames({ name, ancestors }: Pick<Reference, "name" | "ancestors">): readonly string[] {
	if (name === "require") {
		const [source] = (ancestors.at(-1) as Partial<CallExpression> | undefined)?.arguments ?? [];
		return source?.type === "Literal" ? [name, requiredName(String(source.value))] : [name];
	}
	if (name !== "exports" && name !== "module") return [name];
	let referred = name;
	for (const around of [...ancestors].reverse()) {
		const longer = memberName(around as Expression);
		if (longer === undefined || !longer.startsWith("exports")) break;
		referred = longer.split(".").slice(0, 2).join(".");
	}
	return [referred];
}

/**
 * `exports.f = …` declares an export. `exports.f = exports.g = void 0` only announces the names. It is always retained,
 * as are other unary expressions that need nothing of the module, such as `!!process.env.DEBUG`.
 */
function exportUnit(assignment: Expression): ScriptUnit | undefined {
	const names = assignedExports(assignment);
	if (names.size === 0) return undefined;
	const value = finalValue(assignment);
	return value.type === "UnaryExpression" && usesOnlyGlobals(value)
		? { kind: "always", names: new Set(), value }
		: { kind: "declaration", names, value };
}

function usesOnlyGlobals(value: SyntaxNode): boolean {
	const names: string[] = [];
	forEachFreeReference(value, ({ name }) => names.push(name));
	return names.every((name) => name in globalThis);
}

function assignedExports(expression: Expression, names: Set<string> = new Set()): Set<string> {
	const inner = unwrapExpression(expression);
	if (inner.type !== "AssignmentExpression") return names;
	const name = memberName(inner.left as Expression);
	if (name?.startsWith("exports")) names.add(name);
	return assignedExports(inner.right, names);
}

/** `exports`, also for `module.exports`, or `exports.f`. */
function memberName(expression: Expression | undefined): string | undefined {
	if (expression?.type === "Identifier") return expression.name;
	if (expression?.type !== "MemberExpression" || expression.computed) return undefined;
	const object = memberName(expression.object);
	return object === undefined
		? undefined
		: `${object}.${expression.property.name}`.replace(/^module\.exports/, "exports");
}

/** `exports.f` for a chain of members that begins with it. */
export const leadingExport = (chain: Expression): string | undefined =>
	/^exports\.[^.]+/.exec(memberName(unwrapExpression(chain)) ?? "")?.[0];

const DECORATE = /^_+(?:ts_)?decorate(?:Class)?$/;

/** Compilers write `Cart = __decorate([…], Cart)`, and `__decorate([…], Cart.prototype, "add", null)` for a method. */
function decoratedNames(expression: Expression): Set<string> {
	const call = finalValue(expression) as Expression;
	if (call.type !== "CallExpression" || !DECORATE.test(calledMember(call.callee)?.name ?? "")) return new Set();
	const decorated = call.arguments[1] && calledMember(call.arguments[1] as Expression);
	return decorated === undefined ? new Set() : assignedExports(expression, new Set([decorated.root]));
}

/** Compilers fill an enum or a namespace with `(function (Color) { … })(Color || (exports.Color = Color = {}))`. */
function filledNames(argument: Expression | undefined): Set<string> {
	if (argument?.type !== "LogicalExpression" || argument.left.type !== "Identifier") return new Set();
	const right = unwrapExpression(argument.right);
	if (right.type !== "AssignmentExpression" || finalValue(right).type !== "ObjectExpression") return new Set();
	return assignedExports(right, new Set([argument.left.name]));
}
