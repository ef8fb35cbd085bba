/** What all passes do with nodes of the syntax, whatever their kind. */
import { type Expression, type Statement, visitorKeys } from "oxc-parser";

export interface SyntaxNode {
	readonly type: string;
	readonly start: number;
	readonly end: number;
}

/** The value of a field that only some kinds of nodes have. */
export const field = (node: SyntaxNode, name: string): unknown => (node as unknown as Record<string, unknown>)[name];

export const isNode = (value: unknown): value is SyntaxNode =>
	typeof value === "object" && value !== null && typeof (value as SyntaxNode).type === "string";

/** True for a function with a body. */
export const isFunction = ({ type }: SyntaxNode): boolean =>
	type === "FunctionDeclaration" || type === "FunctionExpression" || type === "ArrowFunctionExpression";

/** True for an overload and for `declare function`. These have a name, but no body. */
export const isSignature = ({ type }: SyntaxNode): boolean => type === "TSDeclareFunction";

/** Visits the nodes directly inside this one, except those in the fields to skip. */
export function forEachChild(node: SyntaxNode, visit: (child: SyntaxNode) => void, skip: readonly string[] = []): void {
	for (const key of visitorKeys[node.type] ?? []) {
		if (skip.includes(key)) continue;
		const value = field(node, key);
		if (Array.isArray(value)) {
			for (const item of value) if (isNode(item)) visit(item);
		} else if (isNode(value)) visit(value);
	}
}

/** The expression inside parentheses and type assertions: `(f as F)!` is `f`. */
export function unwrapExpression(expression: Expression): Expression {
	switch (expression.type) {
		case "ParenthesizedExpression":
		case "TSAsExpression":
		case "TSSatisfiesExpression":
		case "TSNonNullExpression":
		case "TSTypeAssertion":
			return unwrapExpression(expression.expression);
		default:
			return expression;
	}
}

/** Finds the first character of a statement. A decorator before `export class` is outside of the statement's own range. */
export function statementStart(statement: Statement): number {
	const declaration =
		statement.type === "ExportNamedDeclaration" || statement.type === "ExportDefaultDeclaration"
			? statement.declaration
			: statement;
	if (declaration?.type !== "ClassDeclaration") return statement.start;
	return Math.min(statement.start, declaration.decorators[0]?.start ?? statement.start);
}

/** The properties that describe a node, besides its kind and the nodes inside it. */
const FACTS = [
	"name",
	"operator",
	"kind",
	"async",
	"generator",
	"computed",
	"static",
	"optional",
	"prefix",
	"await",
	"delegate",
	"method",
	"value",
] as const;

const WRAPPING = new Set([
	"ParenthesizedExpression",
	"TSAsExpression",
	"TSSatisfiesExpression",
	"TSNonNullExpression",
	"TSTypeAssertion",
	"TSInstantiationExpression",
]);
/** TypeScript syntax that exists at run time. All other nodes whose names begin with `TS` are types. */
const RUNNING = /^TS(?:Enum|Module|ParameterProperty|ImportEquals|ExportAssignment|QualifiedName)/;

/**
 * Writes a piece of syntax as text that shows only its meaning, without white space, comments, parentheses, quotes and
 * types.
 */
export function syntaxText(node: SyntaxNode): string {
	if (WRAPPING.has(node.type)) return syntaxText(field(node, "expression") as SyntaxNode);
	if (node.type.startsWith("TS") && !RUNNING.test(node.type)) return "";
	if (node.type === "EmptyStatement") return "";
	const facts =
		node.type === "Literal" ? literalText(node) : FACTS.map((name) => factText(field(node, name))).join(",");
	const parts = (visitorKeys[node.type] ?? []).map((key) => partText(field(node, key)));
	return `${node.type}(${facts};${parts.join(";")})`;
}

const factText = (value: unknown): string =>
	value === undefined || value === null || value === false || isNode(value) ? "" : JSON.stringify(value);

/** Quotes, and the different ways to write a number, do not change the meaning. */
function literalText(node: SyntaxNode): string {
	const value = field(node, "value");
	const isPlain = typeof value === "string" || typeof value === "number";
	return isPlain ? JSON.stringify(value) : String(field(node, "raw"));
}

function partText(value: unknown): string {
	if (Array.isArray(value)) return `[${value.map(partText).filter((text, i) => text !== "" || value[i] === null)}]`;
	return isNode(value) ? syntaxText(value) : "";
}
