/**
 * Finds what a module does at its top level because of the program's arguments. Threads have these arguments, too.
 *
 * A1  an action that would not happen without arguments belongs to the program, and threads skip it.
 * A2  threads still run assignments, and calls that only fill a collection of the module. These parse the arguments.
 * A3  if the syntax does not tell whether an action depends on the arguments, threads cannot skip it. They then get no
 *     arguments (`reach/argument-check.ts`).
 */
import type { CallExpression, Expression } from "oxc-parser";
import {
	field,
	forEachChild,
	isFunction,
	isNode,
	isSignature,
	type SyntaxNode,
	syntaxText,
	unwrapExpression,
} from "../source/syntax-node.js";
import { type CalledMember, calledMember, isOnce } from "./calls.js";
import { DESCRIBES } from "./choose-units.js";
import { keyOf } from "./process-reads.js";
import { isInert, type SliceUnit } from "./slice-unit.js";
import { ArgumentValues, FILLS } from "./without-arguments.js";

export interface ArgumentActions {
	/** Statements, or expressions whose value is not used (A1). */
	readonly skipped: SyntaxNode[];
	/** A3 */
	readonly repeated: SyntaxNode[];
	readonly names: ArgumentNames;
}

export interface ArgumentNames {
	/** The variables and functions that depend on the arguments. */
	readonly dependent: ReadonlySet<string>;
	/** The functions that do more than compute a value. */
	readonly acting: ReadonlySet<string>;
}

export interface ModuleUnits {
	readonly units: readonly SliceUnit[];
	/** Those that threads run. */
	readonly run: readonly SliceUnit[];
	readonly code: string;
	/** What is known of its imports. Default: nothing. */
	readonly imported?: ArgumentNames;
}

export function findArgumentActions(module: ModuleUnits): ArgumentActions {
	const finder = new Finder(module);
	for (const { kind, node } of module.run) {
		if (kind === "statement") finder.statement(node);
		else if (kind === "declaration" || kind === "default") finder.declaration(node);
	}
	return finder;
}

const isLater = ({ type }: SyntaxNode): boolean => /Function|^Class/.test(type);
const isExpression = ({ type }: SyntaxNode): boolean => !/Statement$|Declaration$/.test(type);
const part = (node: SyntaxNode, name: string): SyntaxNode => field(node, name) as SyntaxNode;

/** A part of a statement that runs under a condition. `isTaken` is for a program without arguments, and undefined if unknown. */
type Branch = readonly [body: SyntaxNode | null, isTaken: boolean | undefined];

class Finder implements ArgumentActions {
	readonly skipped: SyntaxNode[] = [];
	readonly repeated: SyntaxNode[] = [];
	readonly #units: readonly SliceUnit[];
	readonly #values: ArgumentValues;
	readonly #imported: ArgumentNames;

	constructor({ units, code, imported = { dependent: new Set(), acting: new Set() } }: ModuleUnits) {
		this.#units = units;
		this.#imported = imported;
		this.#values = new ArgumentValues(units, code, imported.dependent);
	}

	statement(node: SyntaxNode): void {
		if (isLater(node) || !this.#values.dependsOn(node)) return;
		if (asksForMain(node) || this.#isForMain(node)) return;
		const branches = this.#branchesOf(node.type === "ExpressionStatement" ? part(node, "expression") : node);
		for (const [body, isTaken] of branches ?? []) {
			if (body === null) continue;
			if (isTaken === false) this.#skip(body);
			else if (isTaken === true) this.statement(body);
			else if (this.#acts(body, false, new Set(), isExpression(body))) this.repeated.push(body);
		}
		if (branches !== undefined) return;
		if (node.type !== "ExpressionStatement") forEachChild(node, (child) => this.statement(child));
		else if (this.#acts(node, false)) this.repeated.push(node);
	}

	/** A declaration has a value that others need, so no part of it is skipped. */
	declaration(node: SyntaxNode): void {
		if (isLater(node)) return;
		const branches = this.#branchesOf(node);
		if (branches === undefined && this.#callsAction(node)) this.repeated.push(node);
		else if (branches === undefined) forEachChild(node, (child) => this.declaration(child));
		for (const [body, isTaken] of branches ?? []) {
			if (body !== null && isTaken !== true && this.#acts(body, false)) this.repeated.push(body);
		}
	}

	/** Example: `if (isMain) main()` after `const isMain = process.argv[1] === import.meta.filename`. */
	#isForMain(node: SyntaxNode): boolean {
		if (node.type !== "IfStatement" || field(node, "alternate") !== null) return false;
		const test = part(node, "test");
		const value = test.type === "Identifier" ? this.#valueOf(field(test, "name") as string) : undefined;
		return value !== undefined && /^===?$/.test(String(field(value, "operator"))) && mentionsMain(value);
	}

	/** Example: `const ready = start()`, if that function of the program acts, and reads or gets the arguments. */
	#callsAction(node: SyntaxNode): boolean {
		if (node.type !== "CallExpression") return false;
		const { callee } = node as CallExpression;
		const called = calledMember(callee);
		if (called !== undefined && called.root !== called.name) return false;
		const place = { countsOutput: false, seen: new Set<SyntaxNode>(), isUnused: false };
		return this.#values.dependsOn(node) && this.#callActs(node as CallExpression, place);
	}

	get names(): ArgumentNames {
		const acts = (name: string): boolean => {
			const value = this.#valueOf(name);
			return value !== undefined && isFunction(value) && this.#acts(part(value, "body"), false);
		};
		const acting = this.#units.flatMap(({ names }) => [...names]).filter(acts);
		return { dependent: this.#values.names, acting: new Set([...this.#imported.acting, ...acting]) };
	}

	/** Undefined unless the node chooses by the arguments. */
	#branchesOf(node: SyntaxNode): Branch[] | undefined {
		const key = CONDITIONS[node.type];
		if (key === undefined || !this.#values.dependsOn(part(node, key))) return undefined;
		const known = this.#values.evaluate(part(node, key));
		const isTrue = known && Boolean(known.value);
		const isFalse = known && !known.value;
		switch (node.type) {
			case "ForOfStatement":
				return [[part(node, "body"), Array.isArray(known?.value) ? known.value.length > 0 : undefined]];
			case "LogicalExpression":
				return [[part(node, "right"), field(node, "operator") === "&&" ? isTrue : isFalse]];
			case "SwitchStatement": {
				const cases = field(node, "cases") as SyntaxNode[];
				const labels = cases.map((one) => field(one, "test") && this.#values.evaluate(field(one, "test")));
				const matches = (label: unknown): boolean => label !== null && (label as typeof known)?.value === known?.value;
				const first = labels.some(matches) ? labels.findIndex(matches) : labels.indexOf(null);
				const bodies = cases.map((one) => field(one, "consequent") as SyntaxNode[]);
				const last = bodies.findIndex((body, at) => at >= first && body.some(breaks));
				const isTaken = (at: number): boolean => first >= 0 && at >= first && (last < 0 || at <= last);
				const isKnown = known !== undefined && !labels.includes(undefined);
				return bodies.flatMap((body, at) => body.map((one): Branch => [one, isKnown ? isTaken(at) : undefined]));
			}
			default:
				return [
					[part(node, "consequent"), isTrue],
					[part(node, "alternate"), isFalse],
				];
		}
	}

	#skip(node: SyntaxNode): void {
		if (!this.#acts(node, true, new Set(), isExpression(node))) return;
		if (node.type === "VariableDeclaration") this.repeated.push(node);
		else if (node.type !== "BlockStatement" && node.type !== "IfStatement") this.skipped.push(node);
		else {
			const parts = (field(node, "body") ?? [part(node, "consequent"), part(node, "alternate")]) as unknown[];
			const heads = node.type === "IfStatement" ? [part(node, "test")] : parts.filter(isDeclaration);
			// The other statements may need the result of an action.
			if (heads.some((one) => this.#acts(one, true))) this.skipped.push(node);
			else for (const one of parts.filter(isNode)) this.#skip(one);
		}
	}

	/**
	 * Whether the node does more than compute values: it waits, writes, sends, or makes a call whose result nobody uses.
	 * @param countsOutput whether printing and exiting count
	 */
	#acts(node: SyntaxNode, countsOutput: boolean, seen = new Set<SyntaxNode>(), isUnused = false): boolean {
		if (isLater(node)) return false;
		if (node.type === "CallExpression" && this.#callActs(node as CallExpression, { countsOutput, seen, isUnused })) {
			return true;
		}
		const passesOn = isUnused && /^(?:Unary|Chain|Parenthesized|Logical|Conditional)Expression$/.test(node.type);
		const isForEffect = passesOn || node.type === "ExpressionStatement" || node.type === "AwaitExpression";
		let found = node.type === "ImportExpression" && isUnused;
		forEachChild(node, (child) => {
			found ||= this.#acts(child, countsOutput, seen, isForEffect && child !== field(node, "test"));
		});
		return found;
	}

	#callActs({ callee, arguments: given }: Call, place: CallPlace): boolean {
		const { countsOutput, seen, isUnused } = place;
		if (!countsOutput && isUnused && callee.type === "MemberExpression" && keyOf(callee) === "forEach") {
			return given.some((one) => this.#callActs({ callee: one as Expression, arguments: [] }, place));
		}
		const called = calledMember(callee);
		const value = called === undefined ? unwrapExpression(callee) : this.#valueOf(called.root);
		if (value !== undefined && isFunction(value) && called?.root === called?.name) {
			if (seen.has(value)) return false;
			const body = part(value, "body");
			return this.#acts(body, countsOutput, seen.add(value), isUnused && body.type !== "BlockStatement");
		}
		if (called === undefined) return isUnused;
		const { root, name } = called;
		if (root === "console" || (root === "process" && /^(?:exit|write)$/.test(name))) return countsOutput;
		if (isOnce(called) || (root === name && this.#imported.acting.has(root))) return true;
		if (root === "Object" || (value !== undefined && isInert(value) && FILLS.test(name))) return false;
		// Without `countsOutput` threads lose the arguments, which must not happen because a module parses them or sets itself up.
		return isUnused && !name.startsWith("parse") && !DESCRIBES.test(name) && (countsOutput || !isHarmless(called));
	}

	#valueOf(name: string): SyntaxNode | undefined {
		const node = this.#units.find(
			(one) => one.kind === "declaration" && one.names.has(name) && !isSignature(one.node),
		)?.node;
		if (node?.type !== "VariableDeclarator") return node;
		return field(node, "init") === null ? undefined : unwrapExpression(field(node, "init") as Expression);
	}
}

type Call = Pick<CallExpression, "callee" | "arguments">;

interface CallPlace {
	readonly countsOutput: boolean;
	/** The functions of the module that were searched already. */
	readonly seen: Set<SyntaxNode>;
	readonly isUnused: boolean;
}

/** The field by which each kind of node chooses. */
const CONDITIONS: Readonly<Record<string, string>> = {
	IfStatement: "test",
	ConditionalExpression: "test",
	LogicalExpression: "left",
	SwitchStatement: "discriminant",
	ForOfStatement: "right",
};

/** Whether an `if` checks for the main thread or the main module, so that its author has thought of imports. */
export const asksForMain = (node: SyntaxNode): boolean =>
	node.type === "IfStatement" && mentionsMain(part(node, "test"));

const mentionsMain = (node: SyntaxNode): boolean =>
	/Identifier\("(?:isMainThread|meta|module|__filename)"|skein\.thread/.test(syntaxText(node));

const isDeclaration = (node: unknown): node is SyntaxNode => isNode(node) && node.type === "VariableDeclaration";

const breaks = (node: SyntaxNode): boolean =>
	node.type === "BreakStatement" ||
	(node.type === "BlockStatement" && (field(node, "body") as SyntaxNode[]).some(breaks));

const HARMLESS_METHODS = [
	// These set up an object of the thread.
	/^(?:on|once|add(?:Event)?Listener|unref|connect|config(?:ure)?|extend|use|set[A-Z]\w*|pragma|validate)$/,
	/^(?:log|silly|trace|debug|verbose|info|warn|error|fatal)$/,
	// These describe a command line, or print its help.
	/^(?:action|command|demand(?:Command|Option)|strict\w*|wrap|epilog(?:ue)?|example|help|(?:show|output)Help)$/,
];

const HARMLESS_CALLS = [
	FILLS,
	/^(?:read(?:File|dir|Json)|l?stat|access|realpath|loadEnvFile)(?:Sync)?$/,
	// The program has made the directory already.
	/^(?:mkdirp?|ensureDir)(?:Sync)?$/,
];

/** Recognises by their names the calls that do no harm if each thread repeats them with the program's arguments. */
function isHarmless({ root, name }: CalledMember): boolean {
	const matches = (names: RegExp): boolean => names.test(name);
	return (
		/^(?:assert|invariant|debug|createDebug)$/.test(root) ||
		HARMLESS_CALLS.some(matches) ||
		(root !== name && HARMLESS_METHODS.some(matches))
	);
}
