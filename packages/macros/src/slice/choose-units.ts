/**
 * Chooses the parts of a module that its slice keeps.
 *
 * K1  the roots (distributed functions, error classes and calls of `sendable`) are retained, and everything that they
 *     and lifted closures need, directly or indirectly. So are the statements that complete the class of such a root.
 * K2  the program's own work must not run a second time. Statements are retained only if they configure an import that
 *     is needed, or a built-in class (`configuring.ts`).
 * K3  another export is retained only if it costs nothing: it runs no code, and needs no import that the rest does not
 *     need.
 */
import type { Expression, Program } from "oxc-parser";
import { field, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";
import { calledBy, calls } from "./calls.js";
import type { SliceUnit } from "./slice-unit.js";
import { importSource } from "./slice-unit.js";

type Declaring = ReadonlyMap<string, readonly SliceUnit[]>;

export interface SliceChoice {
	readonly isRoot: (unit: SliceUnit) => boolean;
	/** Further names that are needed. */
	readonly needs: ReadonlySet<string>;
}

/** Only the roots and what they need (K1). */
export function neededUnits(units: readonly SliceUnit[], { isRoot, needs }: SliceChoice): Set<SliceUnit> {
	const declaring = byName(units);
	const needed = [...needs].flatMap((name) => declarationsOf(name, declaring));
	const roots = units.filter(isRoot);
	return reach([...roots, ...roots.flatMap((root) => classParts(root, units, declaring)), ...needed], declaring);
}

/**
 * Compilers write static fields and decorators as statements after `var Room = class { … }`. This finds the statements
 * that use that variable before the root `actor(Room, …)`.
 */
function classParts(root: SliceUnit, units: readonly SliceUnit[], declaring: Declaring): SliceUnit[] {
	if (root.kind !== "statement") return [];
	const call = field(root.node, "expression") as Expression | undefined;
	let value: SyntaxNode | undefined = call?.type === "CallExpression" ? call.arguments[0] : undefined;
	const names = new Set<string>();
	let start = root.start;
	// A class that refers to itself has two variables.
	while (value?.type === "Identifier" || value?.type === "AssignmentExpression") {
		const name = field(value.type === "Identifier" ? value : (field(value, "left") as SyntaxNode), "name") as string;
		const declared = declaring.get(name)?.[0];
		if (declared === undefined || names.has(name)) return [];
		names.add(name);
		start = declared.start;
		value = (field(value, "right") ?? field(declared.node, "init") ?? undefined) as SyntaxNode | undefined;
	}
	if (value?.type !== "ClassExpression") return [];
	const between = units.filter((one) => one.kind === "statement" && start < one.start && one.start < root.start);
	return between.filter(({ needs }) => [...names].some((name) => needs.has(name)));
}

export function chooseUnits(units: readonly SliceUnit[], choice: SliceChoice): Set<SliceUnit> {
	const declaring = byName(units);
	const kept = neededUnits(units, choice);
	if (kept.size > 0) keepConfiguring(units, kept, declaring);
	const listed = listedExports(units);
	for (const unit of units) {
		if (unit.kind !== "declaration" && unit.kind !== "default") continue;
		if (!unit.isExported && ![...unit.names].some((name) => listed.has(name))) continue;
		const closure = reach([unit], declaring);
		const isFree = [...closure].every((one) => kept.has(one) || one.isInert);
		if (isFree) for (const one of closure) kept.add(one);
	}
	return kept;
}

/** A retained statement may need an import that another statement configures, so this is repeated. */
function keepConfiguring(units: readonly SliceUnit[], kept: Set<SliceUnit>, declaring: Declaring): void {
	const isUsed = (name: string): boolean => {
		const source = sourceOf(name, declaring);
		return source !== undefined && [...kept].some((unit) => importSource(unit) === source);
	};
	for (let before = -1; before !== kept.size;) {
		before = kept.size;
		for (const unit of units) {
			if (unit.kind !== "statement" || kept.has(unit)) continue;
			const prepares = configures(unit, isUsed) || declaresOptions(unit, kept);
			if (!prepares && !extendsLanguage(unit, (name) => declaring.has(name))) continue;
			for (const one of reach([unit], declaring)) kept.add(one);
		}
	}
}

function sourceOf(name: string, declaring: Declaring): string | undefined {
	for (const unit of declaring.get(name) ?? []) return importSource(unit);
	return undefined;
}

/** The local names in `export { … }` lists and in `export default name`. */
export function listedExports(units: readonly SliceUnit[]): Set<string> {
	const names = new Set<string>();
	for (const { kind, statement } of units) {
		if (kind !== "export-list") continue;
		for (const name of localNames(statement)) names.add(name);
	}
	return names;
}

function localNames(statement: Program["body"][number]): string[] {
	if (statement.type === "ExportDefaultDeclaration") {
		return statement.declaration.type === "Identifier" ? [statement.declaration.name] : [];
	}
	if (statement.type !== "ExportNamedDeclaration") return [];
	return statement.specifiers.flatMap(({ local, exportKind }) =>
		local.type === "Identifier" && exportKind !== "type" ? [local.name] : [],
	);
}

function byName(units: readonly SliceUnit[]): Map<string, SliceUnit[]> {
	const declaring = new Map<string, SliceUnit[]>();
	for (const unit of units) {
		for (const name of unit.names) declaring.set(name, [...(declaring.get(name) ?? []), unit]);
	}
	return declaring;
}

/** An export of CommonJS without an assignment of its own comes from `module.exports = { … }`. */
const declarationsOf = (name: string, declaring: Declaring): readonly SliceUnit[] =>
	declaring.get(name) ?? (name.startsWith("exports.") ? declaring.get("exports") : undefined) ?? [];

function reach(from: readonly SliceUnit[], declaring: Declaring): Set<SliceUnit> {
	const reached = new Set(from);
	for (const unit of reached) {
		// The unit's own names are included, because overloads, and the parts of a namespace or an enum, must be retained
		// or dropped together.
		for (const name of [...unit.needs, ...unit.names]) {
			for (const needed of declarationsOf(name, declaring)) reached.add(needed);
		}
	}
	return reached;
}

/** This includes `register` and `set` alone, but not `settle` or the timers. */
const CONFIGURES = /^(?:config|configure|extend|use|(?:register|set(?!Timeout$|Interval$|Immediate$))(?![a-z]).*)$/;

/**
 * Decides which top-level statements of the program configure what its functions use, and are therefore retained with
 * them. Such a statement is a call of `config`, `configure`, `extend`, `use`, `register…` or `set…` on an import that a
 * function uses. A call that is awaited, or whose result is used, belongs to the program's own work.
 *
 * Statements that give a method to a built-in class are retained too, because any function may use that class.
 * `isUsedImport` says whether a local name comes from a module that functions use.
 */
function configures({ node }: SliceUnit, isUsedImport: (name: string) => boolean): boolean {
	const called = calledBy(node);
	return called !== undefined && CONFIGURES.test(called.name) && isUsedImport(called.root);
}

/** Methods of commander, yargs and argparse that describe a command line. None of them adds a handler. */
export const DESCRIBES =
	/^(?:(?:required|add|help)?Option|options?|arguments?|add_?[aA]rgument|positional|alias|boolean|string|number|array|choices|default|name|description|version|usage|allow[A-Z]\w*)$/;

/**
 * Example: `program.option("--dry-run")`, if `const options = program.parse().opts()` is retained. Without the
 * statement, a thread would refuse the program's arguments.
 */
function declaresOptions({ node }: SliceUnit, kept: ReadonlySet<SliceUnit>): boolean {
	const parser = calledBy(node)?.root;
	if (parser === undefined || calls(node, ({ root, name }) => root === parser && !DESCRIBES.test(name))) return false;
	return [...kept].some((unit) => calls(unit.node, ({ root, name }) => root === parser && name.startsWith("parse")));
}

/** Example: `BigInt.prototype.toJSON = function () { … }`. `isDeclared` says whether the module declares a name. */
function extendsLanguage({ node }: SliceUnit, isDeclared: (name: string) => boolean): boolean {
	const assignment = field(node, "expression") as SyntaxNode | undefined;
	if (node.type !== "ExpressionStatement" || assignment?.type !== "AssignmentExpression") return false;
	const prototype = memberOf(field(assignment, "left"), undefined);
	const name = memberOf(prototype, "prototype");
	return (
		name?.type === "Identifier" &&
		!isDeclared(name.name) &&
		/Function/.test((field(assignment, "right") as SyntaxNode).type)
	);
}

/** The object of `object.name`. */
function memberOf(expression: unknown, name: string | undefined): Expression | undefined {
	if (expression === undefined) return undefined;
	const member = unwrapExpression(expression as Expression);
	if (member.type !== "MemberExpression") return undefined;
	if (name !== undefined && (member.property.type !== "Identifier" || member.property.name !== name)) return undefined;
	return unwrapExpression(member.object as Expression);
}
