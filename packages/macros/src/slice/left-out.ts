/**
 * Finds statements in the program's entry that change something which its functions use. No thread runs these
 * statements, so the functions see the value as it was declared.
 */
import { isBuiltin } from "node:module";
import type { CallExpression, Expression } from "oxc-parser";
import { runCheck } from "../diagnose/run-check.js";
import { patternNames } from "../scope/find-binding.js";
import { forEachFreeReference } from "../scope/free-references.js";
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
import { calledMember, prototypeOwner } from "./calls.js";
import { chooseUnits, neededUnits, type SliceChoice } from "./choose-units.js";
import { findCommandLine } from "./command-line.js";
import { assignedGlobals, usedGlobals } from "./globals.js";
import { type GuardedUnits, guardArguments } from "./guard-arguments.js";
import { importSource, type SliceUnit, sliceUnits } from "./slice-unit.js";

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
	const findChange = createChangeFinder(usedNames(units, kept, choice), unneeded);
	const parsers = findCommandLine(units)?.parsers;
	const statements = others.flatMap(({ kind, node, needs }) => {
		const change = kind === "statement" ? findChange(node) : undefined;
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
	{ units, isRoot }: GuardedUnits,
	needed: ReadonlySet<SliceUnit>,
): Change[] {
	if (skipped.length === 0) return [];
	const unneeded = units.filter((unit) => !needed.has(unit));
	const findChange = createChangeFinder(usedNames(units, needed, { isRoot }), unneeded);
	return skipped.flatMap(({ node }) => findChange(node) ?? []).map((change) => ({ ...change, isWork: true }));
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
}

/**
 * Searches the program's own statements for changes of what its functions use. It also looks into functions that a
 * statement calls: `main()`, `(async () => { … })()`, `rows.forEach((row) => …)`. Functions that are only defined there
 * run later, or never.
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
		if (node.type !== "CallExpression") return found;
		for (const called of calledFunctions(node as CallExpression))
			found ??= findInside(called, declared.has(called) ? all : used);
		return found;
	};
	const findInside = (called: SyntaxNode, used: UsedNames): Change | undefined => {
		const body = field(called, "body") as SyntaxNode;
		const visible = { ...used, state: visibleNames(called, used.state), declared: visibleNames(called, used.declared) };
		const statement = { type: "ExpressionStatement", expression: body, start: body.start, end: body.end } as SyntaxNode;
		const name = body.type === "BlockStatement" ? undefined : changedBy(statement, visible);
		return name === undefined ? find(body, visible, body) : { name, span: { start: body.start, end: body.end } };
	};
	const calledFunctions = ({ callee, arguments: given }: CallExpression): SyntaxNode[] => {
		const called = unwrapExpression(callee);
		// `action` and `command` take the handlers of a command line, which run before the program's first call.
		const callsBack = /^(?:forEach|map|action|command)$/.test(calledMember(called)?.name ?? "");
		return [called, ...(callsBack ? given : [])].flatMap((one) => {
			if (one.type !== "Identifier") return isFunction(one) ? [one] : [];
			const known = functions.get(one.name);
			functions.delete(one.name);
			return known ?? [];
		});
	};
	return (statement) => find(statement, all, statement);
}

const isLater = ({ type }: SyntaxNode): boolean => /Function|^Class/.test(type);

function functionsOf({ names, node }: SliceUnit): [string, SyntaxNode][] {
	const value = node.type === "VariableDeclarator" ? (field(node, "init") as SyntaxNode | null) : node;
	return value !== null && isFunction(value) ? [...names].map((name) => [name, value]) : [];
}

/** The names without those that the function itself declares. */
function visibleNames(inside: SyntaxNode, names: ReadonlySet<string>): ReadonlySet<string> {
	const visible = new Set<string>();
	forEachFreeReference(inside, ({ name }) => {
		if (names.has(name)) visible.add(name);
	});
	return visible;
}

/** Names that a program's functions use. */
export interface UsedNames {
	/** Everything that can have a state: variables, classes and imports. */
	readonly state: ReadonlySet<string>;
	/** The imports from packages. */
	readonly libraries: ReadonlySet<string>;
	/** Imports that no method changes: modules of Node and of Skein. */
	readonly fixed: ReadonlySet<string>;
	/** What the functions themselves mention, also if it has no state. */
	readonly mentioned: ReadonlySet<string>;
	/** The declarations that threads run. Functions and classes are among them, whose members and prototypes are their state. */
	readonly declared: ReadonlySet<string>;
	/** The global variables that the functions use. */
	readonly globals: ReadonlySet<string>;
}

/** These change their object, also if the program waits for them. */
const CHANGES =
	/^(?:set(?!Timeout$|Interval$|Immediate$)|add|push|unshift|splice|fill|sort|reverse|delete|clear(?!Timeout$|Interval$|Immediate$)|append|assign|define|enable|disable|locale|init|load|install|use|extend|config|configure|connect|register|mixin|plugin|import|seed|parseAsync)(?![a-z])/;

/** These only read, print, send, write, or start and stop something. */
const CHANGES_NOTHING = new RegExp(
	`^(?:(?:${[
		"then|catch|finally|forEach|map|filter|reduce|some|every|find|has|get|keys|values|entries|test|assert|describe",
		"log|info|notice|warn|warning|error|debug|trace|fatal|verbose|silly|success|table|dir|print|render",
		"head|post|put|patch|request|fetch|query|emit|send|publish|notify|write|save|pipe|to|flush",
		"listen|serve|start|run|exec|execute|spawn|schedule|open|ref|unref",
		"stop|end|close|quit|exit|disconnect|destroy|dispose|terminate|abort|kill",
	].join("|")})(?![a-z])|(?!load|init)\\w*[sS]ync$)`,
);

/**
 * Finds out whether a piece of a program changes something that the program's functions use.
 *
 * C1  an assignment changes its target.
 * C2  a call whose result nobody uses was made for its effect. It changes the object whose method it is, unless the
 *     method's name says that it does something else: it prints, sends or writes, for example.
 * C3  a call that is awaited is the program's work, unless the method's name says that it changes its object.
 * C4  `inherits`, and what assigns to a prototype, change the constructor.
 * C5  an assignment to a member of the global object changes that global variable.
 */
function changedName(node: SyntaxNode, used: UsedNames): string | undefined {
	const global = assignedGlobals(node).find((name) => used.globals.has(name));
	if (global !== undefined) return global;
	const owner = prototypeOwner(node);
	if (owner !== undefined && used.declared.has(owner) && used.mentioned.has(owner)) return owner;
	if (owner !== undefined && !used.state.has(owner)) return undefined;
	if (node.type === "AssignmentExpression") return changedTarget(field(node, "left") as SyntaxNode, used);
	if (node.type === "UpdateExpression" || (node.type === "UnaryExpression" && field(node, "operator") === "delete")) {
		return changedTarget(field(node, "argument") as SyntaxNode, used);
	}
	return node.type === "ExpressionStatement" ? changedByCall(field(node, "expression") as Expression, used) : undefined;
}

/** For an expression whose result nobody uses. */
function changedByCall(whole: Expression, used: UsedNames): string | undefined {
	const expression = unwrapExpression(whole);
	// With `void`, a program says that it does not wait for a promise.
	const isWaiting = expression.type === "AwaitExpression" || expression.type === "UnaryExpression";
	const call = isWaiting ? unwrapExpression(expression.argument) : expression;
	if (call.type !== "CallExpression") return undefined;
	return (
		changedByName(call, used) ?? changedBySetUp(call, used) ?? (isWaiting ? undefined : changedByEffect(call, used))
	);
}

function changedTarget(target: SyntaxNode, { state, declared }: UsedNames): string | undefined {
	const root = target.type === "MemberExpression" ? calledMember(target as Expression)?.root : undefined;
	if (root === undefined) return [...patternNames(target)].find((name) => state.has(name));
	return state.has(root) || declared.has(root) ? root : undefined;
}

/** Examples: `cache.set("a", 1)`, `await settings.load()`, `Object.assign(settings, …)`, `addFormats(ajv)` */
function changedByName({ callee, arguments: [first] }: CallExpression, used: UsedNames): string | undefined {
	const called = calledMember(callee);
	if (called === undefined || used.fixed.has(called.root) || !CHANGES.test(called.name)) return undefined;
	const changesFirst = called.root === "Object" || called.root === called.name;
	const changed = changesFirst ? first && calledMember(first as Expression)?.root : called.root;
	return changed !== undefined && used.state.has(changed) ? changed : undefined;
}

const SETS_UP = /^(?:init(?:iali[sz]e)?|setup|set|config(?:ure)?|register|load|connect)(?![a-z])/;

/**
 * An imported function with such a name changes its module, unless the functions call it themselves.
 * Examples: `await initDatabase()`, `setGlobalDispatcher(proxy)`
 */
function changedBySetUp({ callee }: CallExpression, used: UsedNames): string | undefined {
	const called = calledMember(callee);
	if (called?.name === "setGlobalDispatcher" && used.mentioned.has("fetch")) return "fetch";
	if (called === undefined || called.root !== called.name || !SETS_UP.test(called.name)) return undefined;
	const { name } = called;
	return used.state.has(name) && !used.fixed.has(name) && !used.mentioned.has(name) ? name : undefined;
}

/** Examples: `proj4.defs("EPSG:28992", …)`, `formatDefaultLocale({ … })`, `axiosRetry(axios)` */
function changedByEffect({ callee, arguments: [first] }: CallExpression, used: UsedNames): string | undefined {
	const called = calledMember(callee);
	if (called === undefined || used.fixed.has(called.root) || CHANGES_NOTHING.test(called.name)) return undefined;
	if (first?.type === "Identifier" && used.libraries.has(first.name)) return first.name;
	if (unwrapExpression(callee).type === "Identifier") {
		// A function that prepares others is not called by these.
		return used.libraries.has(called.root) && !used.mentioned.has(called.root) ? called.root : undefined;
	}
	return isMemberOf(callee) && used.state.has(called.root) ? called.root : undefined;
}

/** True for `moment.tz.setDefault`, but not for `sharp(file).rotate`, which belongs to a new object. */
function isMemberOf(callee: Expression): boolean {
	const inner = unwrapExpression(callee);
	if (inner.type !== "MemberExpression") return false;
	const object = unwrapExpression(inner.object as Expression);
	if (object.type === "CallExpression") return isMemberOf(object.callee);
	return object.type === "Identifier" || isMemberOf(object);
}
