/**
 * Reads the steps, signals and sleeps of a function that runs as a durable call, in source order. It also finds code that is
 * non-deterministic on replay, or that a wait interrupts.
 *
 * W1  functions of the project that it calls belong to it. The body of a step does not.
 * W2  a name that the source does not show matches any name.
 */
import type { CallExpression, Expression, Node } from "oxc-parser";
import { DURABLE, type ImportedNames, importedNames } from "../find/imported-names.js";
import { isUserFile } from "../project/nearest-package.js";
import { findBinding } from "../scope/find-binding.js";
import type { ParsedModule } from "../source/parse-module.js";
import type { Span } from "../source/position.js";
import { field, forEachChild, isNode, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";
import type { DeclaredValue, TypeEngine } from "../types/type-engine.js";
import { findLostChanges } from "./find-lost-changes.js";
import { findRisks, type Risk } from "./find-risks.js";

export interface WorkflowAsk {
	readonly group: "step" | "signal" | "sleep" | "call";
	/** Matches each name that the source can mean. */
	readonly names: RegExp;
	/** The name, if the source shows it. */
	readonly name: string | undefined;
	/** For a call, the declaration of the child's function, if the source shows it. */
	readonly child?: DeclaredValue | undefined;
	/** After this position, each run has waited for it. Undefined if that is not certain. */
	readonly awaitedAt: number | undefined;
	readonly file: string;
	readonly span: Span;
}

export interface Workflow {
	readonly asks: readonly WorkflowAsk[];
	readonly risks: readonly Risk[];
}

export interface WorkflowSource {
	readonly engine: Pick<TypeEngine, "declarationOf">;
	readonly moduleOf: (file: string) => ParsedModule;
}

const GROUPS: Readonly<Record<string, WorkflowAsk["group"]>> = {
	step: "step",
	signalLink: "step",
	patched: "step",
	waitFor: "signal",
	sleep: "sleep",
	sleepUntil: "sleep",
	durable: "call",
};

/** What the names of their steps begin with. */
const PREFIXES: Readonly<Record<string, string>> = { signalLink: "link of the signal ", patched: "patch " };
/** The members of `currentRun()` that ask the journal. */
const OF_RUN: ReadonlySet<string> = new Set(["step", "sleep", "sleepUntil", "waitFor"]);

const DURABLE_API = new RegExp(`\\b(?:${Object.keys(GROUPS).join("|")})\\(`);

export function readWorkflow(source: WorkflowSource, fn: { readonly file: string; readonly span: Span }): Workflow {
	const read: Reading = { source, asks: [], risks: [], seen: new Set() };
	enter(read, fn, true);
	return read;
}

interface Reading {
	readonly source: WorkflowSource;
	readonly asks: WorkflowAsk[];
	readonly risks: Risk[];
	/** The functions that were read. */
	readonly seen: Set<string>;
}

/** @param isOwn false for a function that another one calls */
function enter(read: Reading, { file, span }: { readonly file: string; readonly span: Span }, isOwn: boolean): void {
	const key = `${file} ${span.start}`;
	if (read.seen.has(key)) return;
	read.seen.add(key);
	const around = pathTo(read.source.moduleOf(file).program, span);
	const root = around.pop();
	if (root !== undefined) new FunctionText(read, { file, around, isOwn }).visit(root);
}

interface Place {
	readonly file: string;
	/** The nodes around the function. */
	readonly around: readonly SyntaxNode[];
	readonly isOwn: boolean;
}

/** The source of one function. */
class FunctionText {
	readonly #read: Reading;
	readonly #place: Place;
	/** The nodes from the function to the present one. */
	readonly #path: SyntaxNode[] = [];
	readonly #imported: ImportedNames;
	readonly #risksOf: ReturnType<typeof findRisks>;

	constructor(read: Reading, place: Place) {
		const { program } = read.source.moduleOf(place.file);
		this.#read = read;
		this.#place = place;
		this.#imported = importedNames(program, DURABLE);
		this.#risksOf = findRisks({
			file: place.file,
			program,
			durableApiOf: (callee) => this.#durableApiOf(callee),
			usesDurableApi: (call) => this.#usesDurableApi(call),
		});
	}

	visit(node: SyntaxNode): void {
		if (isNamedFunction(node) && this.#path.some(({ type }) => /Function/.test(type))) return;
		this.#read.risks.push(...this.#risksOf(node, this.#path));
		this.#path.push(node);
		const apart = node.type === "CallExpression" ? this.#call(node as CallExpression) : [];
		forEachChild(node, (child) => {
			if (!apart.includes(child)) this.visit(child);
		});
		this.#path.pop();
	}

	/** Returns the arguments that are not part of the function. */
	#call(node: CallExpression): readonly SyntaxNode[] {
		const { file, isOwn, around } = this.#place;
		const callee = unwrapExpression(node.callee);
		const word = this.#durableApiOf(callee) ?? "";
		const group = Object.hasOwn(GROUPS, word) ? GROUPS[word] : undefined;
		if (group !== undefined) {
			const named = group === "step" || group === "signal" ? node.arguments[0] : undefined;
			const span = { start: node.start, end: node.end };
			this.#read.asks.push({
				group,
				...namesOf(named, PREFIXES[word] ?? ""),
				...(group === "call" ? { child: this.#childOf(node) } : {}),
				// Runs that have come past a patch do not have it.
				awaitedAt: isOwn && word !== "patched" ? awaitedAt(this.#path) : undefined,
				file,
				span,
			});
			const body = word === "step" ? node.arguments[1] : undefined;
			if (body !== undefined) this.#read.risks.push(...findLostChanges(file, body, [...around, ...this.#path]));
			return node.arguments;
		}
		if (isConsole(callee)) return node.arguments;
		const declared = this.#declarationOf(callee);
		if (declared?.isFunction === true) enter(this.#read, declared, false);
		return [];
	}

	/** The name of the `skein/durable` function that is called. */
	#durableApiOf(callee: Expression): string | undefined {
		const { members, namespaces } = this.#imported;
		const nodes = [...this.#place.around, ...this.#path];
		const name = field((field(callee, "property") ?? callee) as SyntaxNode, "name") as string;
		if (OF_RUN.has(name) && [...members.values()].some((one) => /^[cC]urrentRun$/.test(one))) return name;
		if (callee.type === "Identifier") return findBinding(name, nodes) === undefined ? members.get(name) : undefined;
		if (callee.type !== "MemberExpression" || callee.computed) return undefined;
		if (name === "many" && this.#durableApiOf(callee.object) === "durable") return "durable";
		return callee.object.type === "Identifier" && namespaces.has(callee.object.name) ? name : undefined;
	}

	/** @param options the call `durable(…)`, which is the last node of the path */
	#childOf(options: CallExpression): DeclaredValue | undefined {
		const [call, member] = this.#path.slice(-3);
		if (member?.type !== "MemberExpression" || field(member, "object") !== options || call?.type !== "CallExpression")
			return undefined;
		const [fn] = (call as CallExpression).arguments;
		return fn === undefined || fn.type === "SpreadElement" ? undefined : this.#declarationOf(fn);
	}

	#usesDurableApi({ callee }: CallExpression): boolean {
		const { file, span } = this.#declarationOf(callee) ?? { file: this.#place.file, span: callee };
		return DURABLE_API.test(this.#read.source.moduleOf(file).code.slice(span.start, span.end));
	}

	/** Undefined for what is not in the sources of the project. */
	#declarationOf(callee: Expression): DeclaredValue | undefined {
		if (callee.type !== "Identifier" && callee.type !== "MemberExpression") return undefined;
		const declared = this.#read.source.engine.declarationOf(this.#place.file, callee);
		return declared !== undefined && isUserFile(declared.file) && !declared.file.endsWith(".d.ts")
			? declared
			: undefined;
	}
}

/** It is read where it is called, because it may be what a step does. */
function isNamedFunction(node: SyntaxNode): boolean {
	if (node.type !== "VariableDeclarator") return node.type === "FunctionDeclaration";
	return /Function/.test((field(node, "init") as SyntaxNode | null)?.type ?? "");
}

/** What a program prints may differ. */
const isConsole = (callee: Expression): boolean =>
	callee.type === "MemberExpression" && callee.object.type === "Identifier" && callee.object.name === "console";

function namesOf(first: Node | undefined, before: string): Pick<WorkflowAsk, "names" | "name"> {
	if (first?.type === "Literal" && typeof first.value === "string")
		return { names: new RegExp(`^${escaped(before + first.value)}$`), name: before + first.value };
	if (first?.type !== "TemplateLiteral") return { names: /^/, name: undefined };
	const parts = first.quasis.map(({ value }) => escaped(value.cooked ?? ""));
	return { names: new RegExp(`^${escaped(before)}${parts.join("[^]*")}$`), name: undefined };
}

const escaped = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/-]/g, "\\$&");

/** The nodes from the module to the one at this position, which is the last one. */
function pathTo(program: SyntaxNode, { start, end }: Span): SyntaxNode[] {
	const path: SyntaxNode[] = [];
	for (let node: SyntaxNode | undefined = program; node !== undefined;) {
		path.push(node);
		if (node.start === start && node.end === end && node !== program) return path;
		let inner: SyntaxNode | undefined;
		forEachChild(node, (child) => {
			if (inner === undefined && isNode(child) && child.start <= start && child.end >= end) inner = child;
		});
		node = inner;
	}
	return [];
}

const PLAIN: ReadonlySet<string> = new Set([
	...["ExpressionStatement", "VariableDeclaration", "VariableDeclarator", "ReturnStatement", "BlockStatement"],
	...["ParenthesizedExpression", "TSAsExpression", "TSNonNullExpression", "AssignmentExpression", "AwaitExpression"],
	...["TemplateLiteral", "ObjectExpression", "Property", "UnaryExpression", "BinaryExpression"],
]);
const FUNCTION = /Function/;

/**
 * Finds the position from which a function has always awaited a call that it makes: the one after the `await`. Undefined if the function
 * may continue without the call.
 * @param path the nodes from the function to the call, which is the last one
 */
export function awaitedAt(path: readonly SyntaxNode[]): number | undefined {
	let awaited: number | undefined;
	for (let at = path.length - 2; at >= 0; at -= 1) {
		const [node, inner] = [path[at]!, path[at + 1]!];
		if (FUNCTION.test(node.type)) return at === 0 ? awaited : undefined;
		if (node.type === "AwaitExpression") awaited ??= node.end;
		else if (node.type === "TryStatement") {
			if (field(node, "block") !== inner) return undefined;
		} else if (node.type === "ArrayExpression" || node.type === "CallExpression" || node.type === "MemberExpression") {
			if (awaited === undefined && !isPassedOn(path, at)) return undefined;
		} else if (!PLAIN.has(node.type)) return undefined;
	}
	return undefined;
}

/** In `step(…).catch(…)` and in `Promise.all([step(…)])`, awaiting the whole awaits the step. */
function isPassedOn(path: readonly SyntaxNode[], at: number): boolean {
	const [node, inner] = [path[at]!, path[at + 1]!];
	if (node.type === "MemberExpression") return field(node, "object") === inner;
	if (node.type === "ArrayExpression") return true;
	const callee = field(node, "callee") as SyntaxNode;
	if (callee === inner) return true;
	const name = field((field(callee, "property") ?? callee) as SyntaxNode, "name");
	return name === "all" || name === "allSettled";
}
