/**
 * Finds where functions read the results of a command-line parser that no thread has run, as in `program.opts().dryRun`.
 * Threads cannot run that step themselves: it calls handlers, and options may be declared in statements that they skip.
 */
import type { CallExpression, Expression } from "oxc-parser";
import { forEachFreeReference } from "../scope/free-references.js";
import { asksForMain } from "../slice/argument-actions.js";
import { calledMember } from "../slice/calls.js";
import { isOfProcess, keyOf, namesFrom } from "../slice/process-reads.js";
import type { SliceUnit } from "../slice/slice-unit.js";
import {
	field,
	forEachChild,
	isFunction,
	type SyntaxNode,
	syntaxText,
	unwrapExpression,
} from "../source/syntax-node.js";
import type { UsedCode } from "./used-code.js";

/** These keep their results in the parser. Others, such as yargs, return them. */
const PARSERS = /^(?:commander|@commander-js\/extra-typings|cac)(?:\/|$)/;
export const MAY_HAVE_PARSER = /["'](?:commander|@commander-js|cac)["'/]/;

const READS = /^(?:opts|optsWithGlobals|getOptionValue)$/;

export interface UnparsedRead {
	readonly code: UsedCode;
	readonly node: SyntaxNode;
}

/**
 * @param used the code that the functions of one module use
 * @param run the units that a thread runs when it loads this module, of all files
 * @param hasOptions true if tasks get the options of commander, though not the top level of modules
 */
export function findUnparsedReads(
	used: readonly UsedCode[],
	run: readonly SliceUnit[],
	hasOptions: boolean,
): UnparsedRead[] {
	const units = used.flatMap((code) => code.units);
	if (namesFrom(units, PARSERS).size === 0) return [];
	const parsers = findParsers([...units, ...run]);
	// The program's own modules may export a parser under any name.
	const receivers = new Set([...parsers, ...namesFrom(run, /^[.#]/)]);
	for (const { node } of run) find(node, (one) => addVariable(one, parsers, receivers));
	const parsing = new Set<string>();
	const parses = (node: SyntaxNode): boolean => isParse(node, parsers, receivers) || parsing.has(calledName(node));
	for (let before = -1; before !== parsing.size;) {
		before = parsing.size;
		for (const { node, names } of run) if (find(node, parses)) for (const name of names) parsing.add(name);
	}
	if (run.some(({ node }) => find(node, parses, (one) => isFunction(one) || asksForMain(one)))) return [];

	const results = namesFrom(units, /^cac$/).size > 0 ? /^(?:args|options)$/ : /^(?:args|processedArgs)$/;
	const findRead = (root: SyntaxNode, isAnswered = false): SyntaxNode | undefined => {
		const free = new Set<unknown>();
		forEachFreeReference(root, ({ name }) => {
			if (parsers.has(name)) free.add(name);
		});
		const readsField = (node: SyntaxNode): boolean =>
			node.type === "MemberExpression" &&
			free.has(field(field(node, "object") as SyntaxNode, "name")) &&
			results.test(keyOf(node) ?? "");
		if (isAnswered)
			return find(root, readsField, isHandler) ?? find(root, (node) => READS.test(methodOf(node)), isFunction);
		return find(root, (node) => READS.test(methodOf(node)) || readsField(node), isHandler);
	};
	return used.flatMap((code) => {
		const variables = new Set(code.units.flatMap(({ node, names }) => (code.nodes.includes(node) ? [...names] : [])));
		const fills = (node: SyntaxNode): boolean => variables.has(changedName(node)) && findRead(node) !== undefined;
		// A function may parse a command line of its own.
		const direct = code.nodes.map((node) => (find(node, parses) ? undefined : findRead(node, hasOptions)));
		const copied = code.units.map(({ kind, node }) => (kind === "statement" ? find(node, fills) : undefined));
		return [...direct, ...copied].flatMap((node) => (node === undefined ? [] : [{ code, node }]));
	});
}

/** The names that hold a parser, or create one. They are matched across modules by name. */
function findParsers(units: readonly SliceUnit[]): ReadonlySet<string> {
	const parsers = new Set(namesFrom(units, PARSERS));
	for (let before = -1; before !== parsers.size;) {
		before = parsers.size;
		for (const { node, names, needs } of units) {
			if (![...needs].some((name) => parsers.has(name))) continue;
			if (!find(node, (one) => READS.test(methodOf(one)), isHandler)) for (const name of names) parsers.add(name);
		}
	}
	return parsers;
}

/** Adds the `cli` of `const cli = new Command()`. Always returns false, so that a search continues. */
function addVariable(node: SyntaxNode, parsers: ReadonlySet<string>, names: Set<string>): boolean {
	const usesParser = (one: SyntaxNode): boolean => one.type === "Identifier" && parsers.has(rootOf(one));
	if (node.type === "VariableDeclarator" && find(node, usesParser)) names.add(rootOf(field(node, "id") as SyntaxNode));
	return false;
}

/**
 * False for `schema.parse(program.opts())` and `new Reader(text).parse()`.
 * @param receivers the names for which a `parse()` without arguments counts
 */
function isParse(node: SyntaxNode, parsers: ReadonlySet<string>, receivers: ReadonlySet<string>): boolean {
	if (!/^parse(?:Async)?$/.test(methodOf(node))) return false;
	const [first, second] = (node as CallExpression).arguments;
	// `rootOf` does not look into `new Command().parse()`.
	const root = rootOf(node) || rootOf(field(find(node, isNew) ?? node, "callee") as SyntaxNode);
	if (first === undefined) return root !== "" && receivers.has(root);
	if (isOfProcess(first, "argv") || parsers.has(root)) return true;
	return second !== undefined && syntaxText(second).includes('"from"');
}

/** The variable in `options = …`, `config.isDry = …` and `Object.assign(config, …)`. */
function changedName(node: SyntaxNode): string {
	if (node.type === "AssignmentExpression") return rootOf(field(node, "left") as SyntaxNode);
	const [first] = methodOf(node) === "assign" ? (node as CallExpression).arguments : [];
	return first === undefined ? "" : rootOf(first);
}

type Test = (node: SyntaxNode, parent?: SyntaxNode) => boolean;

function find(node: SyntaxNode, test: Test, skips?: Test, parent?: SyntaxNode): SyntaxNode | undefined {
	if (skips?.(node, parent)) return undefined;
	let found = test(node) ? node : undefined;
	forEachChild(node, (child) => {
		found ??= find(child, test, skips, node);
	});
	return found;
}

const isNew = ({ type }: SyntaxNode): boolean => type === "NewExpression";

const isHandler: Test = (node, parent) =>
	isFunction(node) && parent !== undefined && /^(?:action|hook)$/.test(methodOf(parent));

const rootOf = (node: SyntaxNode): string => calledMember(node as Expression)?.root ?? "";

const calleeOf = (node: SyntaxNode): SyntaxNode | undefined =>
	node.type === "CallExpression" ? unwrapExpression((node as CallExpression).callee) : undefined;

const calledName = (node: SyntaxNode): string => (calleeOf(node)?.type === "Identifier" ? rootOf(node) : "");

function methodOf(node: SyntaxNode): string {
	const callee = calleeOf(node);
	return callee?.type === "MemberExpression" ? (keyOf(callee) ?? "") : "";
}
