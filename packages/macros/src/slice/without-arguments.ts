/** Finds out by the syntax which values of a module depend on the program's arguments, and what they are if it has none. */
import type { CallExpression, Expression } from "oxc-parser";
import { assignedNames } from "../scope/find-assignments.js";
import { forEachFreeReference } from "../scope/free-references.js";
import { field, forEachChild, isNode, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";
import { calledMember } from "./calls.js";
import { keyOf, readsArguments } from "./process-reads.js";
import { isEvaluated, isInert, type SliceUnit } from "./slice-unit.js";

/** Undefined where this is used if the syntax does not tell the value. */
type Known = { readonly value: unknown } | undefined;

/** Stands for the result of a parser that has no defaults, in which every option is undefined. */
const NO_OPTIONS = Object.freeze({});

export class ArgumentValues {
	readonly #units: readonly SliceUnit[];
	readonly #reads: (node: SyntaxNode, parent?: SyntaxNode) => boolean;
	/** The variables and functions that depend on the arguments. `exports` also stands for a default export without a name. */
	readonly names: Set<string>;
	readonly #hasDefaults: boolean;

	/** @param imported the imports that depend on the arguments */
	constructor(units: readonly SliceUnit[], code: string, imported: Iterable<string>) {
		this.#units = units;
		const reads = readsArguments(units);
		const hasCommander = code.includes("commander");
		this.#reads = (node, parent) => reads(node, parent) || readsParsed(node, hasCommander);
		this.#hasDefaults = hasCommander || /\bdefaults?\s*[:(]|["']cac["']/.test(code);
		this.names = new Set(imported);
		for (let before = -1; before !== this.names.size;) {
			before = this.names.size;
			for (const { kind, node, names, needs } of units.filter(isEvaluated)) {
				if (!this.dependsOn(node)) continue;
				for (const name of kind === "default" ? ["exports"] : names) this.names.add(name);
				if (!isInert(node) && !node.type.startsWith("Class"))
					for (const name of changedBy(node, needs)) this.names.add(name);
			}
		}
	}

	dependsOn(root: SyntaxNode): boolean {
		let found = false;
		const visit = (node: SyntaxNode, parent?: SyntaxNode): void => {
			found ||= this.#reads(node, parent);
			if (!found) forEachChild(node, (child) => visit(child, node));
		};
		visit(root);
		forEachFreeReference(root, ({ name }) => {
			found ||= this.names.has(name);
		});
		return found;
	}

	/** The value of an expression in a program that was started without arguments. */
	evaluate(expression: unknown, depth = 0): Known {
		const node = unwrapExpression(expression as Expression);
		if (depth > 50) return undefined;
		const of = (part: unknown): Known => this.evaluate(part, depth + 1);
		if (this.#reads(node)) return this.#read(node);
		switch (node.type) {
			case "Literal":
				return { value: node.value };
			case "Identifier":
				return node.name === "undefined" ? { value: undefined } : this.#variable(node.name, of);
			case "ChainExpression":
				return of(node.expression);
			case "MemberExpression":
				return member(of(node.object), node.computed ? of(node.property) : { value: field(node.property, "name") });
			case "UnaryExpression": {
				const operand = of(node.argument);
				if (operand === undefined || !/^[!-]$/.test(node.operator)) return undefined;
				return { value: node.operator === "!" ? !operand.value : -Number(operand.value) };
			}
			case "LogicalExpression": {
				const left = of(node.left);
				if (left === undefined) return undefined;
				const evaluatesRight =
					node.operator === "??" ? (left.value ?? null) === null : !left.value === (node.operator === "||");
				return evaluatesRight ? of(node.right) : left;
			}
			case "BinaryExpression": {
				const [left, right, compare] = [of(node.left), of(node.right), COMPARISONS[node.operator]];
				return left && right && compare && { value: compare(left.value as number, right.value as number) };
			}
			case "CallExpression":
				return listMethod(node, of);
			default:
				return undefined;
		}
	}

	#read(node: SyntaxNode): Known {
		const isList = node.type === "Identifier" || (node.type === "MemberExpression" && rootOf(node) === "process");
		if (isList) return { value: ["node", "thread"] };
		if (this.#hasDefaults) return undefined;
		const isOfNode = calledMember(node as Expression)?.name === "parseArgs";
		if (isOfNode) return { value: { values: NO_OPTIONS, positionals: [] } };
		return rootOf(node) === "yargs" ? { value: NO_OPTIONS } : undefined;
	}

	#variable(name: string, of: (part: unknown) => Known): Known {
		const unit = this.#units.find(({ names }) => names.has(name));
		if (unit?.node.type !== "VariableDeclarator") return undefined;
		const declaration = (field(unit.statement, "declaration") ?? unit.statement) as SyntaxNode;
		const [id, init] = [field(unit.node, "id") as SyntaxNode, field(unit.node, "init")];
		return field(declaration, "kind") === "const" && init !== null ? bound(id, name, of(init)) : undefined;
	}
}

/** Commander keeps what a statement has parsed. */
const readsParsed = (node: SyntaxNode, hasCommander: boolean): boolean =>
	node.type === "CallExpression"
		? /^opts(?:WithGlobals)?$/.test(calledMember((node as CallExpression).callee)?.name ?? "")
		: hasCommander && node.type === "MemberExpression" && keyOf(node) === "args";

/** Methods that change a collection. */
export const FILLS = /^(?:set|add|push|unshift|shift|pop|splice|delete|clear|sort)$/;

/**
 * The variables that the node assigns or fills, also in functions that it defines.
 * @param free the names that the unit does not declare itself
 */
function changedBy(node: SyntaxNode, free: ReadonlySet<string>, names: string[] = []): string[] {
	const { callee, arguments: given } = node as CallExpression;
	const called = node.type === "CallExpression" ? calledMember(callee) : undefined;
	const filled =
		called?.root === "Object" && called.name === "assign" ? given[0] : FILLS.test(called?.name ?? "") && callee;
	const target = node.type === "AssignmentExpression" ? field(node, "left") : filled;
	const name = isNode(target) ? rootOf(target) : undefined;
	if (name !== undefined && !/^(?:process|globalThis|module)$/.test(name)) names.push(name);
	for (const one of assignedNames(node) ?? []) if (free.has(one)) names.push(one);
	forEachChild(node, (child) => void changedBy(child, free, names));
	return names;
}

const rootOf = (node: SyntaxNode): string | undefined => calledMember(node as Expression)?.root;

const COMPARISONS: Readonly<Record<string, (left: number, right: number) => boolean>> = {
	"===": (left, right) => left === right,
	"!==": (left, right) => left !== right,
	"==": (left, right) => String(left ?? null) === String(right ?? null),
	"!=": (left, right) => String(left ?? null) !== String(right ?? null),
	"<": (left, right) => left < right,
	"<=": (left, right) => left <= right,
	">": (left, right) => left > right,
	">=": (left, right) => left >= right,
};

function member(object: Known, key: Known): Known {
	if (object === undefined || key === undefined) return undefined;
	if (object.value === NO_OPTIONS && key.value === "_") return { value: [] };
	return { value: (object.value as Record<string, unknown> | undefined)?.[String(key.value)] };
}

/** Examples: `process.argv.slice(2)`, `args.includes("--all")` */
function listMethod({ callee, arguments: given }: CallExpression, of: (part: unknown) => Known): Known {
	const name = calledMember(callee)?.name ?? "";
	if (callee.type !== "MemberExpression" || !/^(?:slice|includes|indexOf|at)$/.test(name)) return undefined;
	const [list, values] = [of(callee.object)?.value, given.map(of)];
	if (!Array.isArray(list) || values.includes(undefined)) return undefined;
	return { value: list[name as "slice"](...(values.map((one) => one!.value) as number[])) };
}

/** What a destructuring pattern binds to the name. */
function bound(pattern: SyntaxNode, name: string, whole: Known): Known {
	if (pattern.type === "Identifier") return field(pattern, "name") === name ? whole : undefined;
	const parts = (field(pattern, "elements") ?? field(pattern, "properties") ?? []) as (SyntaxNode | null)[];
	for (const [at, part] of parts.entries()) {
		if (part === null || field(part, "computed") === true) continue;
		const key = part.type === "Property" ? (field(part, "key") as SyntaxNode) : undefined;
		const value = member(whole, { value: key === undefined ? at : (field(key, "name") ?? field(key, "value")) });
		const found = bound(key === undefined ? part : (field(part, "value") as SyntaxNode), name, value);
		if (found !== undefined) return found;
	}
	return undefined;
}
