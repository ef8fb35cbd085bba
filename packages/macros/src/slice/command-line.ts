/** Recognises the statements of commander, yargs and cac that run a program's commands. Threads have its arguments, and would run them too. */
import type { CallExpression } from "oxc-parser";
import { field, forEachChild, type SyntaxNode, syntaxText } from "../source/syntax-node.js";
import { asksForMain } from "./argument-actions.js";
import { calls, inside } from "./calls.js";
import { importSource, type SliceUnit } from "./slice-unit.js";

const PARSER_SOURCES = /["'](?:commander|@commander-js\/extra-typings|yargs|cac)["'/]/;

const PARSES = /^parse(?:Async|Sync)?$/;
const ADDS_HANDLER = /^(?:action|command|commandDir|addCommand)$/;

export interface CommandLine {
	/** The variables that hold a parser, or create one. */
	readonly parsers: ReadonlySet<string>;
	/** The statements and functions that parse, and thereby call handlers. */
	readonly parses: ReadonlySet<SliceUnit>;
}

/** Undefined unless the module gives handlers to a parser. */
export function findCommandLine(units: readonly SliceUnit[]): CommandLine | undefined {
	const imports = units.filter((unit) => PARSER_SOURCES.test(`"${importSource(unit)}"`));
	const parsers = new Set(imports.flatMap(({ names }) => [...names]));
	if (parsers.size === 0) return undefined;
	for (const { node, names, needs } of units) {
		if (node.type !== "VariableDeclarator" || ![...needs].some((name) => parsers.has(name))) continue;
		if (!callsMethod(node, /^(?:parse|opts)/) && !readsResult(node)) for (const name of names) parsers.add(name);
	}
	const addsHandler = ({ node, needs }: SliceUnit): boolean =>
		[...needs].some((name) => parsers.has(name)) && descendants(node).some((one) => isCallOf(one, ADDS_HANDLER));
	if (!units.some(addsHandler)) return undefined;
	const statements = units.filter((unit) => unit.kind === "statement" && parsesNow(unit, parsers));
	const functions = units.filter(({ node }) => {
		const value = (node.type === "VariableDeclarator" ? field(node, "init") : node) as SyntaxNode | null;
		if (value === null || !/Function/.test(value.type)) return false;
		return inside(value, ({ root, name }) => parsers.has(root) && PARSES.test(name));
	});
	return { parsers, parses: new Set([...statements, ...functions]) };
}

const parsesNow = ({ node, needs }: SliceUnit, parsers: ReadonlySet<string>): boolean =>
	[...needs].some((name) => parsers.has(name)) && (callsMethod(node, PARSES) || readsResult(node));

/** `yargs(…).argv` parses, too. */
const readsResult = (node: SyntaxNode): boolean =>
	descendants(node).some(
		(one) =>
			one.type === "MemberExpression" &&
			field(field(one, "property") as SyntaxNode, "name") === "argv" &&
			(field(one, "object") as SyntaxNode).type === "CallExpression",
	);

function descendants(node: SyntaxNode, all: SyntaxNode[] = []): SyntaxNode[] {
	all.push(node);
	forEachChild(node, (child) => void descendants(child, all));
	return all;
}

export interface Handlers {
	/** The functions that are given to `action` and `command`. */
	readonly handlers: SyntaxNode[];
	/** The arguments of yargs' `command` that may be objects with a handler. */
	readonly modules: SyntaxNode[];
	/** The names of the methods that add handlers which cannot be replaced. */
	readonly unknown: SyntaxNode[];
}

/**
 * The handlers that threads would call because they need a declaration that parses: `const argv = yargs(…).command(…).parse()`.
 * @param run the units that threads run
 */
export function findHandlers(
	units: readonly SliceUnit[],
	run: readonly SliceUnit[],
	isRoot: (unit: SliceUnit) => boolean,
): Handlers {
	const found: Handlers = { handlers: [], modules: [], unknown: [] };
	const { parsers = new Set<string>(), parses = new Set<SliceUnit>() } = findCommandLine(units) ?? {};
	const callsParse = ({ needs }: SliceUnit): boolean =>
		[...parses].some(({ names }) => [...names].some((name) => needs.has(name)));
	const variables = run.filter((unit) => unit.node.type === "VariableDeclarator" && !unit.isInert && !isRoot(unit));
	if (!variables.some((unit) => parsesNow(unit, parsers) || callsParse(unit))) return found;
	const using = run.filter(({ needs }) => [...needs].some((name) => parsers.has(name)));
	// A function that parses a command line by itself needs the handlers.
	const isShared = run.some(
		(unit) =>
			isRoot(unit) &&
			(callsParse(unit) || (using.includes(unit) && descendants(unit.node).some((one) => isCallOf(one, PARSES)))),
	);
	const isYargs = units.some((unit) => importSource(unit)?.startsWith("yargs"));
	for (const node of using.filter((unit) => !isRoot(unit)).flatMap((unit) => descendants(unit.node))) {
		const { callee, arguments: given } = node as CallExpression;
		if (node.type !== "CallExpression" || callee.type !== "MemberExpression") continue;
		const name = String(field(callee.property, "name"));
		if (!ADDS_HANDLER.test(name)) continue;
		const handler = name === "action" ? given[0] : name === "command" ? given[3] : undefined;
		// With a description, a command of commander is another program.
		const isProgram = !isYargs && given[1]?.type === "Literal" && parsesWithCommander(units);
		if (isShared || isProgram || /^(?:commandDir|addCommand)$/.test(name)) found.unknown.push(callee.property);
		else if (given.some(({ type }) => type === "SpreadElement")) found.unknown.push(callee.property);
		else if (handler !== undefined) found.handlers.push(handler);
		else if (isYargs && given.length === 1 && given[0]!.type !== "Literal") found.modules.push(given[0]!);
	}
	return found;
}

export interface Parsing {
	readonly addsHandlers: boolean;
	/** The statements and declarations that parse the command line with a parser of any module. */
	readonly parses: SyntaxNode[];
	/** The statements that call a function of the module which parses, and thereby calls handlers. */
	readonly runsHandlers: SyntaxNode[];
}

/** @param run the units that threads run */
export function findParsing(units: readonly SliceUnit[], run: readonly SliceUnit[]): Parsing {
	const parsesArguments = (node: SyntaxNode): boolean => {
		if (/Function|^Class/.test(node.type) || asksForMain(node)) return false;
		const [first] = (node as Partial<CallExpression>).arguments ?? [];
		let found = isCallOf(node, PARSES) && (first === undefined || syntaxText(first).includes('"argv"'));
		forEachChild(node, (child) => {
			found ||= parsesArguments(child);
		});
		return found;
	};
	const functions = [...(findCommandLine(units)?.parses ?? [])].flatMap(({ names }) => [...names]);
	const nodes = run.map(({ node }) => node);
	const statements = run.filter(({ kind, node }) => kind === "statement" && !asksForMain(node));
	return {
		addsHandlers: nodes.some((node) => descendants(node).some((one) => isCallOf(one, ADDS_HANDLER))),
		parses: nodes.filter(parsesArguments),
		runsHandlers: statements
			.map(({ node }) => node)
			.filter((node) => calls(node, ({ root }) => functions.includes(root))),
	};
}

const parsesWithCommander = (units: readonly SliceUnit[]): boolean =>
	units.some((unit) => importSource(unit)?.includes("commander"));

/** Calls inside of functions that are only defined there do not count. */
function callsMethod(node: SyntaxNode, method: RegExp): boolean {
	if (/Function|^Class/.test(node.type)) return false;
	let found = isCallOf(node, method);
	forEachChild(node, (child) => {
		found ||= callsMethod(child, method);
	});
	return found;
}

function isCallOf(node: SyntaxNode, method: RegExp): boolean {
	const callee = node.type === "CallExpression" ? (node as CallExpression).callee : undefined;
	return callee?.type === "MemberExpression" && method.test(String(field(callee.property, "name")));
}
