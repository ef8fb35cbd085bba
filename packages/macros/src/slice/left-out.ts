/**
 * Finds statements in the program's entry that change something which its functions use. No thread runs these
 * statements, so the functions see the value as it was declared.
 */
import { isBuiltin } from "node:module";
import type { CallExpression } from "oxc-parser";
import { runCheck } from "../diagnose/run-check.js";
import { hoistedNames } from "../scope/find-binding.js";
import type { ParsedModule } from "../source/parse-module.js";
import type { Span } from "../source/position.js";
import {
	field,
	forEachChild,
	isFunction,
	isSignature,
	type SyntaxNode,
	unwrapExpression,
} from "../source/syntax-node.js";
import { calledMember } from "./calls.js";
import { changedName, type UsedNames } from "./changed-name.js";
import { chooseUnits, neededUnits, type SliceChoice } from "./choose-units.js";
import { findCommandLine } from "./command-line.js";
import { usedGlobals } from "./globals.js";
import { type GuardedUnits, guardArguments } from "./guard-arguments.js";
import { freeNames, importSource, type SliceUnit, sliceUnits } from "./slice-unit.js";

export const leftOut = (module: ParsedModule, choice: SliceChoice): Change[] =>
	runCheck(module.file, () => findChanges(module, choice)) ?? [];

function findChanges({ program, code }: ParsedModule, choice: SliceChoice): Change[] {
	const units = sliceUnits(program);
	if (!units.some(choice.isRoot) && choice.needs.size === 0) return [];
	const kept = chooseUnits(units, choice);
	const others = units.filter((unit) => !kept.has(unit));
	// A slice may retain an exported function that only the program calls.
	const needed = neededUnits(units, choice);
	const unneeded = units.filter((unit) => !needed.has(unit));
	const findChange = createSkippedFinder(units, { kept, unneeded }, choice);
	const parsers = findCommandLine(units)?.parsers;
	const statements = others.flatMap(({ kind, node, needs }) => {
		const change = kind === "import" || kind === "always" ? undefined : findChange(node);
		if (change === undefined) return [];
		return [...needs].some((name) => parsers?.has(name)) ? { ...change, runsCommands: true } : change;
	});
	const guarded = { units, run: [...kept], isRoot: choice.isRoot };
	return [...statements, ...argumentWarnings(guardArguments(code, guarded), guarded, kept)];
}

/**
 * What threads skip although it changes something that functions use.
 * @param needed the units that functions use
 */
export function argumentWarnings(
	skipped: readonly SyntaxNode[],
	{ units, isRoot }: GuardedUnits,
	needed: ReadonlySet<SliceUnit>,
): Change[] {
	return skipped.flatMap((node): Change[] => {
		const findChange = createChangeFinder(usedNames(units, needed, { isRoot }), units);
		const change = findChange(isFunction(node) ? (field(node, "body") as SyntaxNode) : node);
		return change === undefined ? [] : [{ ...change, runsCommands: true }];
	});
}

/** The same for the statements of another module than the entry that threads skip as the program's work. */
export function workWarnings(
	skipped: readonly SliceUnit[],
	{ units, ...choice }: GuardedUnits & SliceChoice,
	needed: ReadonlySet<SliceUnit>,
): Change[] {
	if (skipped.length === 0) return [];
	const unneeded = units.filter((unit) => !needed.has(unit));
	const findChange = createSkippedFinder(units, { kept: needed, unneeded }, choice);
	return skipped.flatMap(({ node }) => findChange(node) ?? []).map((change) => ({ ...change, isWork: true }));
}

/** A `var` in a top-level block or loop counts as state: it belongs to the module, so closures do not capture it. */
function createSkippedFinder(
	units: readonly SliceUnit[],
	{ kept, unneeded }: { readonly kept: ReadonlySet<SliceUnit>; readonly unneeded: readonly SliceUnit[] },
	choice: SliceChoice,
): ChangeFinder {
	const used = usedNames(units, kept, choice);
	const hoisted = units
		.flatMap(({ kind, node }) => (kind === "statement" ? [...hoistedNames(node)] : []))
		.filter((name) => used.mentioned.has(name) || choice.needs.has(name));
	const findChange = createChangeFinder({ ...used, state: new Set([...used.state, ...hoisted]) }, unneeded);
	return (statement) => {
		const change = findChange(statement);
		return change !== undefined && hoisted.includes(change.name) ? { ...change, isHoisted: true } : change;
	};
}

function usedNames(
	units: readonly SliceUnit[],
	kept: ReadonlySet<SliceUnit>,
	{ isRoot }: Pick<SliceChoice, "isRoot">,
): UsedNames {
	const sources = new Set([...kept].map(importSource));
	const state = new Set<string>();
	const libraries = new Set<string>();
	const fixed = new Set<string>();
	for (const unit of units) {
		const source = importSource(unit);
		if (source === undefined ? !kept.has(unit) || isRoot(unit) || isFunctionUnit(unit) : !sources.has(source)) continue;
		for (const name of unit.names) {
			// Threads get the variables of `process.env` as they are when a thread starts.
			if (!/^(?:node:)?process$/.test(source ?? "")) state.add(name);
			if (source === undefined || /^[./#]/.test(source)) continue;
			(isBuiltin(source) || /^skein(?:\/|$)/.test(source) ? fixed : libraries).add(name);
		}
	}
	const mentioned = new Set([...kept].flatMap(({ needs }) => [...needs]));
	const declared = new Set([...kept].flatMap(({ kind, names }) => (kind === "import" ? [] : [...names])));
	return { state, libraries, fixed, mentioned, declared, globals: usedGlobals(kept, units) };
}

const isFunctionUnit = ({ node }: SliceUnit): boolean => isFunction(node) || isSignature(node);

export interface Change {
	readonly span: Span;
	readonly name: string;
	/** True for a statement of a command line with handlers. No thread runs it, in whichever module it is. */
	readonly runsCommands?: boolean;
	/** True for a statement that counts as the program's work, as one that spawns does. It would in another module, too. */
	readonly isWork?: boolean;
	/** True if the name is that of a `var` in a top-level block or loop. */
	readonly isHoisted?: boolean;
}

/**
 * Searches the program's own statements for changes of what its functions use. It also looks into functions that a
 * statement calls: `main()`, `(async () => { … })()`, `rows.forEach((row) => …)`, `load().then((rows) => …)`. Other
 * functions that are only defined there run later, or never.
 * Returns the first change in a statement, if there is one.
 */
export type ChangeFinder = (statement: SyntaxNode) => Change | undefined;

/**
 * @param units the parts of the module that only the program runs
 * @param changedBy returns the name that a node changes
 */
export function createChangeFinder(all: UsedNames, units: readonly SliceUnit[], changedBy = changedName): ChangeFinder {
	/** Each function is searched once, at its first call. */
	const functions = new Map(units.flatMap(functionsOf));
	const declared = new Set(functions.values());
	const find = (node: SyntaxNode, used: UsedNames, around: SyntaxNode): Change | undefined => {
		if (isLater(node)) return undefined;
		const statement = node.type === "ExpressionStatement" ? node : around;
		const name = changedBy(node, used);
		if (name !== undefined) return { name, span: { start: statement.start, end: statement.end } };
		let found: Change | undefined;
		forEachChild(node, (child) => {
			found ??= find(child, used, statement);
		});
		if (node.type !== "CallExpression" && node.type !== "NewExpression") return found;
		const method = calledMember((node as CallExpression).callee)?.name ?? "";
		for (const called of calledFunctions(node as CallExpression, method))
			found ??= findInside(called, declared.has(called) ? all : used, method === "then");
		return found;
	};
	const findInside = (called: SyntaxNode, used: UsedNames, isAwaited: boolean): Change | undefined => {
		const body = field(called, "body") as SyntaxNode;
		const visible = { ...used, state: visibleNames(called, used.state), declared: visibleNames(called, used.declared) };
		const expression = isAwaited ? { type: "AwaitExpression", argument: body } : body;
		const statement = { type: "ExpressionStatement", expression, start: body.start, end: body.end } as SyntaxNode;
		const name = body.type === "BlockStatement" ? undefined : changedBy(statement, visible);
		return name === undefined ? find(body, visible, body) : { name, span: { start: body.start, end: body.end } };
	};
	const calledFunctions = ({ callee, arguments: given }: CallExpression, method: string): SyntaxNode[] =>
		[unwrapExpression(callee), ...(CALLS_BACK.test(method) ? given : [])].flatMap((one) => {
			if (one.type !== "Identifier") return isFunction(one) ? [one] : [];
			const known = functions.get(one.name);
			functions.delete(one.name);
			return known ?? [];
		});
	return (statement) => find(statement, all, statement);
}

/** Their callbacks usually run before the program's first call. `action` and `command` take the handlers of a command line. */
const CALLS_BACK = /^(?:forEach|map|flatMap|reduce|then|Promise|readFile|on|once|action|command)$/;

const isLater = ({ type }: SyntaxNode): boolean => /Function|^Class/.test(type);

function functionsOf({ names, node }: SliceUnit): [string, SyntaxNode][] {
	const value = node.type === "VariableDeclarator" ? (field(node, "init") as SyntaxNode | null) : node;
	return value !== null && isFunction(value) ? [...names].map((name) => [name, value]) : [];
}

/** The names without those that the function itself declares. */
const visibleNames = (inside: SyntaxNode, names: ReadonlySet<string>): ReadonlySet<string> =>
	new Set([...freeNames(inside)].filter((name) => names.has(name)));
