/** Finds what a module imports, and its calls of what it has imported from Skein. */
import type { BindingPattern, CallExpression, Expression, Program } from "oxc-parser";
import { findBinding } from "../scope/find-binding.js";
import { forEachChild, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";

export interface ImportedNames {
	/** For `import { distributed as d }` this has `d` → `distributed`. */
	readonly members: ReadonlyMap<string, string>;
	/** For `import * as skein` and `const skein = require("skein")` this has `skein`. */
	readonly namespaces: ReadonlySet<string>;
	/** Also true for `import type` and for an import without names. */
	readonly isImported: boolean;
}

/**
 * Finds what a module imports from other modules, with `import` or `require`, including aliases.
 *
 * Compilers wrap a `require` (`__importStar(require("skein"))`), and tsc and esbuild give the whole module a name of
 * their own.
 */
export function importedNames(program: Program, sources: ReadonlySet<string>): ImportedNames {
	const members = new Map<string, string>();
	const namespaces = new Set<string>();
	let isImported = false;
	for (const statement of program.body) {
		if (statement.type === "ImportDeclaration" && sources.has(statement.source.value)) {
			isImported = true;
			for (const specifier of statement.specifiers) {
				if (specifier.type === "ImportNamespaceSpecifier") namespaces.add(specifier.local.name);
				if (specifier.type !== "ImportSpecifier") continue;
				const { imported, local } = specifier;
				members.set(local.name, imported.type === "Literal" ? imported.value : imported.name);
			}
		} else if (statement.type === "TSImportEqualsDeclaration") {
			const { moduleReference: from, id } = statement;
			if (from.type !== "TSExternalModuleReference" || !sources.has(from.expression.value)) continue;
			isImported = true;
			namespaces.add(id.name);
		} else if (statement.type === "VariableDeclaration") {
			for (const { id, init } of statement.declarations) {
				if (init === null || !isRequired(init, sources)) continue;
				isImported = true;
				bind(id, unwrapExpression(init), { members, namespaces });
			}
		}
	}
	return { members, namespaces, isImported };
}

function bind(
	id: BindingPattern,
	from: Expression,
	{ members, namespaces }: { readonly members: Map<string, string>; readonly namespaces: Set<string> },
): void {
	if (id.type === "Identifier") {
		if (from.type === "MemberExpression" && !from.computed) members.set(id.name, from.property.name);
		else namespaces.add(id.name);
	}
	if (id.type !== "ObjectPattern") return;
	for (const property of id.properties) {
		if (property.type !== "Property" || property.computed || property.key.type !== "Identifier") continue;
		if (property.value.type === "Identifier") members.set(property.value.name, property.key.name);
	}
}

/** True for `require("skein")`, for a member of it, and for either inside a compiler's wrapper. */
function isRequired(expression: Expression, sources: ReadonlySet<string>): boolean {
	const from = unwrapExpression(expression);
	if (from.type === "MemberExpression") return isRequired(from.object, sources);
	if (from.type !== "CallExpression") return false;
	const [first] = from.arguments;
	if (first === undefined || first.type === "SpreadElement") return false;
	if (from.callee.type !== "Identifier" || from.callee.name !== "require") return isRequired(first, sources);
	return first.type === "Literal" && typeof first.value === "string" && sources.has(first.value);
}

export const DURABLE: ReadonlySet<string> = new Set(["skein/durable", "@skein/durable"]);
export const SOURCES: ReadonlySet<string> = new Set(["skein", "@skein/runtime", "@skein/registry"]);

/** The names under which a module has one export of Skein. */
export interface NamesOf {
	readonly export: string;
	/** For `import { distributed as d }` this has `d`. */
	readonly direct: ReadonlySet<string>;
	/** For `import * as skein` this has `skein`, whose member is then used. */
	readonly namespaces: ReadonlySet<string>;
}

/** Finds the names under which a module has imported `distributed`, including aliases. */
export type DistributedNames = NamesOf;

export const distributedNames = (program: Program): DistributedNames => namesOf(program, "distributed");

export function namesOf(program: Program, name: string): NamesOf {
	const { members, namespaces } = importedNames(program, SOURCES);
	return {
		export: name,
		direct: new Set([...members.keys()].filter((local) => members.get(local) === name)),
		namespaces,
	};
}

export const isDistributed = (callee: Expression, names: DistributedNames): boolean => isCalled(callee, names);

export function isCalled(callee: Expression, names: NamesOf): boolean {
	const expression = unwrapExpression(callee);
	// Compilers write `(0, skein_1.distributed)(…)` to call a member without its object.
	if (expression.type === "SequenceExpression") return isCalled(expression.expressions.at(-1)!, names);
	if (expression.type === "Identifier") return names.direct.has(expression.name);
	if (expression.type !== "MemberExpression" || expression.computed) return false;
	const { object, property } = expression;
	return object.type === "Identifier" && names.namespaces.has(object.name) && property.name === names.export;
}

const SPAWNERS: ReadonlySet<string> = new Set(["spawnFn", "spawnBlocking", "spawnStream", "spawnMap"]);
const SPAWNER = /spawn(?:Fn|Blocking|Stream|Map)/;
const SPAWN_SOURCES: ReadonlySet<string> = new Set(["skein", "@skein/runtime"]);

export interface SpawnCall {
	readonly call: CallExpression;
	/** The name of the function or method in Skein, whatever it was imported as. */
	readonly spawner: string;
	/** The first argument, without parentheses and type assertions. */
	readonly spawned: Expression;
	/** The nodes around the call, the innermost last. */
	readonly ancestors: readonly SyntaxNode[];
}

/**
 * Finds the calls of a module that spawn: `spawnFn`, `spawnBlocking`, `spawnStream`, `spawnMap` and methods with these names,
 * together with the nodes around each.
 *
 * A method counts only if the module imports something from `skein`, even if it is only a type, because other objects
 * have methods with such names, too.
 * Whether a text may contain such calls at all. Most files do not, and are not even parsed.
 */
export const mayHaveSpawnCalls = (code: string): boolean => SPAWNER.test(code);

/** @param spawners the names of the functions and methods whose calls are wanted. Default: those that spawn a function */
export function findSpawnCalls(program: Program, spawners = SPAWNERS): SpawnCall[] {
	const imported = importedSpawners(program, spawners);
	if (imported === undefined) return [];
	const found: SpawnCall[] = [];
	const ancestors: SyntaxNode[] = [];
	const visit = (node: SyntaxNode): void => {
		if (node.type === "CallExpression") {
			const call = node as CallExpression;
			const [first] = call.arguments;
			const spawner = findSpawner(call.callee, { imported, spawners, ancestors });
			if (spawner !== undefined && first !== undefined && first.type !== "SpreadElement") {
				found.push({ call, spawner, spawned: unwrapExpression(first), ancestors: [...ancestors] });
			}
		}
		ancestors.push(node);
		forEachChild(node, visit);
		ancestors.pop();
	};
	visit(program);
	return found;
}

/** The spawning functions by their local names. Undefined if the module imports nothing from Skein. */
function importedSpawners(program: Program, spawners: ReadonlySet<string>): ReadonlyMap<string, string> | undefined {
	const { members, isImported } = importedNames(program, SPAWN_SOURCES);
	return isImported ? new Map([...members].filter(([, name]) => spawners.has(name))) : undefined;
}

interface CalledAt {
	readonly imported: ReadonlyMap<string, string>;
	readonly spawners: ReadonlySet<string>;
	readonly ancestors: readonly SyntaxNode[];
}

/**
 * Finds the spawner for a name imported from `skein`, or for a method with such a name: of a runtime, of `place()`, or of the
 * imported namespace.
 */
function findSpawner(called: Expression, at: CalledAt): string | undefined {
	const { imported, spawners, ancestors } = at;
	const callee = unwrapExpression(called);
	if (callee.type === "SequenceExpression") return findSpawner(callee.expressions.at(-1)!, at);
	if (callee.type === "Identifier") {
		const name = imported.get(callee.name);
		return name !== undefined && findBinding(callee.name, ancestors) === undefined ? name : undefined;
	}
	if (callee.type !== "MemberExpression" || callee.computed) return undefined;
	return spawners.has(callee.property.name) ? callee.property.name : undefined;
}
