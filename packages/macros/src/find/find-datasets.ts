/**
 * Finds the calls of methods on the datasets of `skein/data`. Arrays have methods with the same names, so an expression
 * counts as a dataset only if the module's syntax proves it: by a reader that it comes from, or by its stated type.
 * Other closures stay as they are, and a dataset that gets one says what to do.
 */
import type { CallExpression, Expression, Program, TSType, TSTypeAnnotation } from "oxc-parser";
import { findBinding, patternNames } from "../scope/find-binding.js";
import { forEachFreeReference } from "../scope/free-references.js";
import type { ParsedModule } from "../source/parse-module.js";
import { field, forEachChild, isFunction, isNode, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";
import { type ImportedNames, importedNames, type SpawnCall } from "./imported-names.js";
import { topLevelConstants } from "./top-level.js";

export const DATA_ENTRY = "skein/data";

export interface DatasetUses {
	/** The arguments that tasks call, each with the number of values that it gets. */
	readonly functions: readonly (SpawnCall & { readonly arity: number })[];
	/** The positions where a dataset is run. */
	readonly runs: readonly number[];
	/** The module-level variables that hold the result of a run, or are computed from one. A thread cannot compute them. */
	readonly results: ReadonlySet<string>;
}

type Kind = "Dataset" | "GroupedDataset" | undefined;

const READER = /^(?:from(?:Items|Files)|read(?:Lines|Jsonl|Csv|Parquet))$/;
const STEP = /^(?:map|filter|flatMap|mapBatches|sortBy|groupBy)$/;
const RUN = /^(?:count|toArray|take|reduce|write(?:Lines|Jsonl|Csv|Parquet))$/;

export function findDatasetUses({ code, program }: ParsedModule): DatasetUses {
	if (!code.includes(DATA_ENTRY)) return { functions: [], runs: [], results: new Set() };
	const kinds = new Kinds(program);
	const functions: DatasetUses["functions"][number][] = [];
	const runs: number[] = [];
	for (const node of kinds.nodes) {
		if (node.type === "ForOfStatement" && kinds.of(field(node, "right")) === "Dataset") runs.push(node.start);
		if (node.type !== "CallExpression") continue;
		const call = node as CallExpression;
		const { object, method = "" } = methodOf(call);
		const kind = STEP.test(method) || RUN.test(method) ? kinds.of(object) : undefined;
		if (kind === undefined) continue;
		if (kind === "Dataset" && RUN.test(method)) runs.push(call.start);
		const given = method === "reduce" ? call.arguments.slice(1, 3) : call.arguments.slice(0, STEP.test(method) ? 1 : 0);
		const use = { call, spawner: method, ancestors: kinds.ancestorsOf(call), arity: method === "reduce" ? 2 : 1 };
		for (const one of given)
			if (one.type !== "SpreadElement") functions.push({ ...use, spawned: unwrapExpression(one) });
	}
	return { functions, runs, results: findResults(program, runs) };
}

function methodOf(call: CallExpression): { readonly object?: Expression; readonly method?: string } {
	const callee = unwrapExpression(call.callee);
	return callee.type === "MemberExpression" && !callee.computed
		? { object: callee.object, method: callee.property.name }
		: {};
}

function findResults(program: Program, runs: readonly number[]): Set<string> {
	const results = new Set<string>();
	for (const { id, init } of topLevelConstants(program)) {
		let isResult = runsAtOnce(init, runs);
		if (!isFunction(init))
			forEachFreeReference(init, ({ name, ancestors }) => {
				isResult ||= results.has(name) && !ancestors.some(isFunction);
			});
		if (isResult) patternNames(id, results);
	}
	return results;
}

function runsAtOnce(node: SyntaxNode, runs: readonly number[]): boolean {
	let isFound = runs.includes(node.start);
	if (!isFunction(node))
		forEachChild(node, (child) => {
			isFound ||= runsAtOnce(child, runs);
		});
	return isFound;
}

/** Determines which expressions of a module are datasets. */
class Kinds {
	readonly nodes: SyntaxNode[] = [];
	readonly #imported: ImportedNames;
	readonly #parents = new Map<SyntaxNode, SyntaxNode>();
	/** The declarations, parameters and assignments that give a name a value. */
	readonly #writes = new Map<string, SyntaxNode[]>();
	/** What is assumed of the variables and functions that are being examined, because they may refer to themselves. */
	readonly #assumed = new Map<SyntaxNode, Kind>();

	constructor(program: Program) {
		this.#imported = importedNames(program, new Set([DATA_ENTRY]));
		this.#index(program);
	}

	ancestorsOf(node: SyntaxNode): SyntaxNode[] {
		const ancestors: SyntaxNode[] = [];
		for (let at = this.#parents.get(node); at !== undefined; at = this.#parents.get(at)) ancestors.push(at);
		return ancestors.reverse();
	}

	of(given: unknown): Kind {
		if (!isNode(given)) return undefined;
		const node = given as Expression;
		switch (node.type) {
			case "TSAsExpression":
			case "TSSatisfiesExpression":
				return this.#ofType(node.typeAnnotation) ?? this.of(node.expression);
			case "ParenthesizedExpression":
			case "TSNonNullExpression":
				return this.of(node.expression);
			case "ConditionalExpression":
				return common([this.of(node.consequent), this.of(node.alternate)]);
			case "Identifier":
				return this.#ofVariable(this.#writesOf(node.name, node));
			case "CallExpression":
				return this.#ofCall(node);
			default:
				return undefined;
		}
	}

	#index(node: SyntaxNode): void {
		this.nodes.push(node);
		const writes = isFunction(node)
			? [node, ...(field(node, "params") as SyntaxNode[])]
			: WRITE.test(node.type)
				? [node]
				: [];
		for (const write of writes)
			for (const name of patternNames(targetOf(write)))
				this.#writes.set(name, [...(this.#writes.get(name) ?? []), write]);
		forEachChild(node, (child) => {
			this.#parents.set(child, node);
			this.#index(child);
		});
	}

	#scopeOf(name: string, at: SyntaxNode): SyntaxNode | undefined {
		const isOwnScope = at.type === "CatchClause" || at.type === "FunctionExpression";
		return findBinding(name, [...this.ancestorsOf(at), ...(isOwnScope ? [at] : [])])?.scope;
	}

	#writesOf(name: string, at: SyntaxNode): SyntaxNode[] {
		const scope = this.#scopeOf(name, at);
		return (this.#writes.get(name) ?? []).filter((write) => this.#scopeOf(name, write) === scope);
	}

	/** A variable without a stated type must get a dataset in each of its assignments. */
	#ofVariable(writes: readonly SyntaxNode[]): Kind {
		const [first] = writes;
		if (first === undefined || targetOf(first).type !== "Identifier") return undefined;
		const stated = this.#ofAnnotation(field(targetOf(first), "typeAnnotation"));
		if (stated !== undefined || this.#assumed.has(first)) return stated ?? this.#assumed.get(first);
		const kind = this.#assuming(first, undefined, () => this.of(assignedBy(first)));
		return (
			kind &&
			this.#assuming(first, kind, () => common([kind, ...writes.slice(1).map((write) => this.of(assignedBy(write)))]))
		);
	}

	#ofCall(call: CallExpression): Kind {
		if (READER.test(this.#exportOf(call.callee) ?? "")) return "Dataset";
		if (call.callee.type === "Identifier") return this.#ofResult(this.#writesOf(call.callee.name, call));
		const { object, method = "" } = methodOf(call);
		if (method === "count" || method === "reduce") return this.of(object) === "GroupedDataset" ? "Dataset" : undefined;
		if (!STEP.test(method) || this.of(object) !== "Dataset") return undefined;
		return method === "groupBy" ? "GroupedDataset" : "Dataset";
	}

	/** What a function of this module returns. */
	#ofResult([write, ...others]: readonly SyntaxNode[]): Kind {
		const fn = write === undefined || isFunction(write) ? write : assignedBy(write);
		if (others.length > 0 || !isNode(fn) || !isFunction(fn) || this.#assumed.has(fn)) return undefined;
		if (field(fn, "async") === true || field(fn, "generator") === true) return undefined;
		const body = field(fn, "body") as SyntaxNode;
		const returned = body.type === "BlockStatement" ? returnedIn(body) : [body];
		return (
			this.#ofAnnotation(field(fn, "returnType")) ??
			this.#assuming(fn, undefined, () => common(returned.map((one) => this.of(one))))
		);
	}

	#assuming(node: SyntaxNode, kind: Kind, examine: () => Kind): Kind {
		this.#assumed.set(node, kind);
		const found = examine();
		this.#assumed.delete(node);
		return found;
	}

	#ofAnnotation(annotation: unknown): Kind {
		return isNode(annotation) ? this.#ofType((annotation as TSTypeAnnotation).typeAnnotation) : undefined;
	}

	#ofType(type: TSType): Kind {
		const name = type.type === "TSTypeReference" ? this.#exportOf(type.typeName) : undefined;
		return name === "Dataset" || name === "GroupedDataset" ? name : undefined;
	}

	/** The export of `skein/data` that a name, or a member of a namespace, stands for. */
	#exportOf(given: SyntaxNode): string | undefined {
		const node = unwrapExpression(given as Expression);
		// Compilers write `(0, data_1.readCsv)(…)`.
		if (node.type === "SequenceExpression") return this.#exportOf(node.expressions.at(-1)!);
		const isMember = /^(?:MemberExpression|TSQualifiedName)$/.test(node.type) && field(node, "computed") !== true;
		const root = isMember ? ((field(node, "object") ?? field(node, "left")) as Expression) : node;
		if (root.type !== "Identifier" || this.#scopeOf(root.name, root) !== undefined) return undefined;
		if (!isMember) return this.#imported.members.get(root.name);
		const member = (field(node, "property") ?? field(node, "right")) as SyntaxNode;
		return this.#imported.namespaces.has(root.name) ? String(field(member, "name")) : undefined;
	}
}

const WRITE = /^(?:VariableDeclarator|AssignmentExpression|For(?:Of|In)Statement|CatchClause)$/;

const common = (kinds: readonly Kind[]): Kind => (kinds.every((kind) => kind === kinds[0]) ? kinds[0] : undefined);

const targetOf = (write: SyntaxNode): SyntaxNode =>
	unwrapExpression((field(write, "id") ?? field(write, "left") ?? field(write, "param") ?? write) as Expression);

/** Undefined if the syntax does not show the value, as for a parameter. */
function assignedBy(write: SyntaxNode): unknown {
	if (targetOf(write).type !== "Identifier") return undefined;
	return field(write, "operator") === "=" ? field(write, "right") : field(write, "init");
}

function returnedIn(node: SyntaxNode, into: unknown[] = []): unknown[] {
	if (node.type === "ReturnStatement") into.push(field(node, "argument"));
	else if (!isFunction(node)) forEachChild(node, (child) => void returnedIn(child, into));
	return into;
}
