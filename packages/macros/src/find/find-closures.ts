/**
 * Finds functions in the closure form: `spawnFn(() => render(scene, frame))`, where the function is written in the
 * spawning call.
 *
 * L1  What it uses from the functions around it is captured and sent by value, as arguments before its own.
 * L2  Names at the top level of the module are used in the thread, as in every other distributed function. Only
 *     the results of datasets are captured, because each thread would run those again. Datasets and maps also capture
 *     data that would differ in each thread, such as a random id.
 * L3  Its name is made of the name of the top-level declaration around it and a hash of its own syntax. Only a change
 *     of one of these gives it another name, so an id never stands for other code than before.
 */

import { createHash } from "node:crypto";
import type { ArrowFunctionExpression, Function as FunctionNode } from "oxc-parser";
import { findAssignments } from "../scope/find-assignments.js";
import { type Binding, findBinding } from "../scope/find-binding.js";
import { forEachFreeReference, type Reference } from "../scope/free-references.js";
import type { ParsedModule } from "../source/parse-module.js";
import { macroError, positionAt } from "../source/position.js";
import { field, forEachChild, isNode, type SyntaxNode, syntaxText, unwrapExpression } from "../source/syntax-node.js";
import { findDatasetUses } from "./find-datasets.js";
import type { Capture, FoundFunction } from "./found-function.js";
import { findSpawnCalls, mayHaveSpawnCalls, type SpawnCall } from "./imported-names.js";
import { memberName } from "./top-level.js";
import { findVaryingConstants } from "./varying-constants.js";

type ClosureNode = ArrowFunctionExpression | FunctionNode;

/** Only the methods of datasets have an `arity`. */
type Call = SpawnCall & { readonly arity?: number };

const LIFTED = "__skein_closure";

const isClosure = ({ spawned }: SpawnCall): boolean =>
	spawned.type === "ArrowFunctionExpression" || spawned.type === "FunctionExpression";

/** @throws SKEIN_MACRO_CLOSURE */
export function findClosures(module: ParsedModule): FoundFunction[] {
	const { functions, results } = findDatasetUses(module);
	const spawns = mayHaveSpawnCalls(module.code) ? findSpawnCalls(module.program) : [];
	const named = new Map<string, number>();
	const calls: Call[] = [...spawns, ...functions];
	const varying = calls.some(isMapping) ? [...findVaryingConstants(module.program)] : [];
	const constants = new Set([...results, ...varying.flatMap(([name, { isData }]) => (isData ? [name] : []))]);
	return calls
		.sort((a, b) => a.call.start - b.call.start)
		.filter(isClosure)
		.map((spawn, at): FoundFunction => {
			const node = spawn.spawned as ClosureNode;
			const isMapped = isMapping(spawn);
			if (isMapped) refuseIndex(module, spawn);
			const captures = findClosureCaptures(module, spawn, isMapped ? constants : results);
			const name = closureName(node, captures, spawn.ancestors);
			// The same code in the same function is the same distributed function. Each occurrence only has a line of
			// its own.
			const count = (named.get(name) ?? 0) + 1;
			named.set(name, count);
			return {
				name: count === 1 ? name : `${name}.${count}`,
				kind: "closure",
				isStep: spawn.arity !== undefined,
				explicitId: undefined,
				start: node.start,
				fn: { start: node.start, end: node.end },
				options: undefined,
				registration: {
					how: "lift",
					local: `${LIFTED}${at}`,
					node,
					captures,
					argumentEnd: spawn.call.arguments[0]!.end,
					isMapped,
					takesArguments: takesArguments(node, spawn),
				},
			};
		});
}

const isMapping = ({ spawner, arity }: Call): boolean => spawner === "spawnMap" || arity !== undefined;

const takesArguments = (node: ClosureNode, { call }: SpawnCall): boolean =>
	call.arguments.length > 1 || node.type === "FunctionExpression" || node.params.length > 0;

/** Users who know `Array.prototype.map` expect an index there, and would compute with `undefined`. */
function refuseIndex(module: ParsedModule, { spawned, spawner, arity = 1 }: Call): void {
	const node = (field(spawned, "params") as SyntaxNode[]).filter((one) => field(one, "name") !== "this")[arity];
	if (node === undefined) return;
	if (spawner === "sortBy")
		throw refuse(
			{ module, node },
			"sortBy takes a function that returns the key of one row, not a comparator: `sortBy((row) => row.cents, { descending: true })`",
		);
	throw refuse(
		{ module, node },
		spawner !== "spawnMap"
			? `${spawner} of a dataset passes no index, so this parameter would get no value`
			: "spawnMap passes only the item, so this parameter would get no value; for the index, map over entries: `spawnMap(([index, item]) => …, items.entries())`",
	);
}

const HASH_DIGITS = 8;

function closureName(node: SyntaxNode, captures: readonly Capture[], ancestors: readonly SyntaxNode[]): string {
	const text = [...captures.map(({ name }) => name), syntaxText(node)].join("\n");
	const hash = createHash("sha256").update(text).digest("hex").slice(0, HASH_DIGITS);
	return `${enclosingName(ancestors)}~${hash}`;
}

/** `main`, `Images.render` or `default`. `module` for a statement that declares nothing. */
function enclosingName([, statement, ...inner]: readonly SyntaxNode[]): string {
	if (statement === undefined) return "module";
	const declared = [statement, ...inner].find(({ type }) => !/^(?:Export|VariableDeclaration$|TSModule)/.test(type));
	const name = declared === undefined ? undefined : nameOf(declared);
	if (name === undefined) return statement.type === "ExportDefaultDeclaration" ? "default" : "module";
	const member = declared?.type === "ClassDeclaration" ? inner.find(({ type }) => MEMBER.test(type)) : undefined;
	const called = member === undefined ? undefined : memberName(member as never);
	return called === undefined ? name : `${name}.${called}`;
}

const MEMBER = /^(?:MethodDefinition|PropertyDefinition)$/;

function nameOf(node: SyntaxNode): string | undefined {
	const id = field(node, "id");
	return isNode(id) && id.type === "Identifier" ? (field(id, "name") as string) : undefined;
}

/**
 * Finds what a closure uses from the functions around it, and refuses what it may not use. The closure runs later in
 * another thread, with copies.
 * Returns the captured variables in the order of their first use.
 * @throws SKEIN_MACRO_CLOSURE at an identifier that cannot be captured
 */
function findClosureCaptures(
	module: ParsedModule,
	{ spawned: closure, ancestors }: SpawnCall,
	constants: ReadonlySet<string>,
): readonly Capture[] {
	refuseContext(module, closure);
	const captures = new Map<string, Capture>();
	forEachFreeReference(closure, ({ name, node }: Reference) => {
		const what = { module, closure, ancestors, name, node };
		if (name === "arguments")
			throw refuse(what, '"arguments" belongs to the enclosing function; use a rest parameter there');
		if (captures.has(name)) return;
		const binding = findBinding(name, ancestors);
		if (binding !== undefined) {
			requireValue(what, binding);
			requireConstant(what, binding);
		} else if (!constants.has(name)) return;
		captures.set(name, { name, span: { start: node.start, end: node.end } });
	});
	return [...captures.values()];
}

interface Use {
	readonly module: ParsedModule;
	readonly closure: SyntaxNode;
	/** The nodes around the spawning call. */
	readonly ancestors: readonly SyntaxNode[];
	readonly name: string;
	readonly node: SyntaxNode;
}

const refuse = ({ module, node }: Pick<Use, "module" | "node">, what: string): Error =>
	macroError("SKEIN_MACRO_CLOSURE", what, { ...module, offset: node.start, length: node.end - node.start });

const CODE: Readonly<Record<string, string>> = { function: "a function", class: "a class", enum: "an enum" };

/** Functions and classes cannot be sent. Those at the top level of a module exist in every thread already. */
function requireValue(use: Use, { kind, scope }: Binding): void {
	const { name, closure } = use;
	const what = CODE[kind] ?? (kind === "const" && isFunctionConstant(scope, name) ? "a function" : undefined);
	if (what === undefined) return;
	const line = positionAt(use.module.code, closure.start).line;
	throw refuse(
		use,
		`"${name}" is ${what} declared inside another function, but the function spawned in line ${line} runs in a thread that has only top-level declarations; move "${name}" to the top level`,
	);
}

function isFunctionConstant(scope: SyntaxNode, name: string): boolean {
	const statements = field(scope, "body");
	if (!Array.isArray(statements)) return false;
	return (statements as SyntaxNode[])
		.filter(({ type }) => type === "VariableDeclaration")
		.flatMap((one) => field(one, "declarations") as SyntaxNode[])
		.some((one) => {
			const id = field(one, "id") as SyntaxNode;
			const init = field(one, "init") as never;
			if (id.type !== "Identifier" || field(id, "name") !== name || init === null) return false;
			return /^(?:ArrowFunction|Function|Class)Expression$/.test((unwrapExpression(init) as SyntaxNode).type);
		});
}

/** A copy is as good as the variable if nothing assigns the variable after the copy was made. */
function requireConstant(use: Use, binding: Binding): void {
	if (binding.kind === "const") return;
	const { module, closure, ancestors, name } = use;
	const around = ancestors.slice(0, ancestors.indexOf(binding.scope) + 1);
	for (const { node, ancestors: path } of findAssignments(name, binding, around)) {
		const line = positionAt(module.code, node.start).line;
		if (node.start >= closure.start && node.end <= closure.end) {
			throw refuse(
				{ module, node: identifierIn(node, name) },
				`"${name}" is a variable of the enclosing function, and the spawned function gets a copy, so this assignment would be lost; return the value instead`,
			);
		}
		if (isBefore({ node, path }, use, binding)) continue;
		throw refuse(
			use,
			`"${name}" may be assigned after it was captured (line ${line}), but the spawned function gets a copy of its current value; make it a constant: \`const captured = ${name}\``,
		);
	}
}

/** Whether an assignment has happened before the closure is created, and does not happen again while the variable exists. */
function isBefore(
	{ node, path }: { readonly node: SyntaxNode; readonly path: readonly SyntaxNode[] },
	{ closure, ancestors }: Use,
	{ scope }: Binding,
): boolean {
	// In `for (let i = 0; …; i++)`, each iteration has its own `i`, which is increased after the iteration.
	const update = scope.type === "ForStatement" ? field(scope, "update") : null;
	if (isWithin(node, update)) return !isWithin(closure, update);
	if (node.start > closure.start) return false;
	const inside = ancestors.slice(ancestors.indexOf(scope) + 1);
	const shared = inside.filter((one) => path.includes(one) || one === node);
	if (shared.some(({ type }) => LOOP.test(type))) return false;
	// An assignment in a function that does not contain the closure may happen at any time. If the closure is in a
	// function declaration, that function may be called at any time, too, even before the assignment.
	if (path.slice(path.indexOf(scope) + 1).some((one) => FUNCTION.test(one.type) && !inside.includes(one))) return false;
	return !inside.some((one) => one.type === "FunctionDeclaration" && !path.includes(one));
}

const LOOP = /^(?:For|ForIn|ForOf|While|DoWhile)Statement$/;
const FUNCTION = /^(?:FunctionDeclaration|FunctionExpression|ArrowFunctionExpression)$/;

const isWithin = (node: SyntaxNode, other: unknown): boolean =>
	other !== null && node.start >= (other as SyntaxNode).start && node.end <= (other as SyntaxNode).end;

/** The identifier in the assignment. */
function identifierIn(assignment: SyntaxNode, name: string): SyntaxNode {
	let found: SyntaxNode = assignment;
	forEachFreeReference(assignment, ({ name: other, node }) => {
		if (other === name && found === assignment) found = node;
	});
	return found;
}

/**
 * Refuses what a closure can use only inside the function around it: `this`, `super`, `new.target` and private names of
 * its class.
 * @throws SKEIN_MACRO_CLOSURE
 */
function refuseContext(module: ParsedModule, closure: SyntaxNode): void {
	const refuse = (node: SyntaxNode, what: string): never => {
		throw macroError("SKEIN_MACRO_CLOSURE", what, { ...module, offset: node.start, length: node.end - node.start });
	};
	const visitOwn = (node: SyntaxNode): void => {
		if (node.type === "ThisExpression")
			refuse(
				node,
				"`this` belongs to the enclosing function, and an instance lives in one thread; copy what you need into a constant first: `const { width } = this`",
			);
		if (node.type === "Super")
			refuse(node, "`super` belongs to the enclosing method; call it there, and let the closure use the result");
		if (node.type === "MetaProperty" && field(field(node, "meta") as SyntaxNode, "name") === "new")
			refuse(node, "`new.target` belongs to the enclosing function; copy it into a constant first");
		for (const part of partsOfOuter(node)) visitOwn(part);
	};
	if (closure.type === "ArrowFunctionExpression") visitOwn(closure);
	const visitPrivate = (node: SyntaxNode, declared: ReadonlySet<string>): void => {
		const known = node.type === "ClassBody" ? new Set([...declared, ...privateNames(node)]) : declared;
		if (node.type === "PrivateIdentifier" && !known.has(String(field(node, "name"))))
			refuse(
				node,
				`#${String(field(node, "name"))} is private to the enclosing class, and the closure runs outside of it; copy its value into a constant first`,
			);
		forEachChild(node, (child) => visitPrivate(child, known));
	};
	visitPrivate(closure, new Set());
}

/** The parts of a node in which `this` has the same meaning as outside of it. */
function partsOfOuter(node: SyntaxNode): SyntaxNode[] {
	if (node.type === "FunctionDeclaration" || node.type === "FunctionExpression" || node.type === "StaticBlock")
		return [];
	const skip = node.type === "PropertyDefinition" || node.type === "AccessorProperty" ? ["value"] : [];
	const parts: SyntaxNode[] = [];
	forEachChild(node, (child) => void parts.push(child), skip);
	return parts;
}

function privateNames(body: SyntaxNode): string[] {
	return (field(body, "body") as SyntaxNode[]).flatMap((member) => {
		const key = field(member, "key");
		return isNode(key) && key.type === "PrivateIdentifier" ? [String(field(key, "name"))] : [];
	});
}
