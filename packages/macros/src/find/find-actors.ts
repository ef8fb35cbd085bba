/**
 * Finds classes whose instances are actors: with `@actor()` or a tag `@actor` before the class, with `actor(Room)` after
 * it, or with `spawnActor(Room)` or `actorOf(Room, key)` anywhere in the module.
 */
import type { CallExpression, Class, Decorator, Expression, ExpressionStatement, VariableDeclarator } from "oxc-parser";
import { findBinding } from "../scope/find-binding.js";
import type { ParsedModule } from "../source/parse-module.js";
import { unwrapExpression } from "../source/syntax-node.js";
import { refuseHiddenId, statedIdentity } from "./distributed-options.js";
import type { FoundFunction } from "./found-function.js";
import { findSpawnCalls, isCalled, type NamesOf } from "./imported-names.js";
import { declaredClass, memberName, type TopLevel, topLevel, topLevelConstants } from "./top-level.js";

const ACTOR_SPAWNERS: ReadonlySet<string> = new Set(["spawnActor", "actorOf"]);
const ACTOR_SPAWNER = /spawnActor|actorOf/;
const TAG = /^\*(?:[\s\S]*\n)?[\s*]*@actor(?![\w-])/;

/** @throws SKEIN_MACRO_UNSUPPORTED if an id is not a literal */
export function findActors(module: ParsedModule, names: NamesOf): FoundFunction[] {
	const items = topLevel(module.program);
	const classes = new Map(
		items.flatMap((item) => {
			const declared = declaredClass(item);
			return declared?.id ? [[declared.id.name, declared] as const] : [];
		}),
	);
	const found = items.flatMap((item) => {
		const declared = declaredClass(item);
		if (declared?.id) {
			const decorator = declared.decorators.find(({ expression }) => isCalled(calleeOf(expression), names));
			if (decorator === undefined && !isTagged(module, item)) return [];
			return actorClass(module, declared, { item, decorator, options: firstArgument(decorator) });
		}
		if (item.declaration.type === "VariableDeclaration")
			return item.declaration.declarations.flatMap(withIdentity(names));
		return item.declaration.type === "ExpressionStatement" ? calledWith(module, item, { names, classes }) : [];
	});
	const spawned = spawnedClasses(module);
	for (const { name } of found) spawned.delete(name);
	const others = items.flatMap((item) => {
		const declared = declaredClass(item);
		if (!declared?.id || !spawned.has(declared.id.name)) return [];
		return actorClass(module, declared, { item, decorator: undefined, options: undefined });
	});
	return [...found, ...others];
}

/** The top-level names of the classes that the module spawns as actors. */
function spawnedClasses({ code, program }: ParsedModule): Set<string> {
	if (!ACTOR_SPAWNER.test(code)) return new Set();
	return new Set(
		findSpawnCalls(program, ACTOR_SPAWNERS).flatMap(({ spawned, ancestors }) =>
			spawned.type === "Identifier" && findBinding(spawned.name, ancestors) === undefined ? [spawned.name] : [],
		),
	);
}

/** The class in `const Room = actor(class { … }, { id, module })`. Without these options, it has no name. */
const withIdentity =
	(names: NamesOf) =>
	({ id, init, start }: VariableDeclarator): FoundFunction[] => {
		const call = init === null ? undefined : unwrapExpression(init);
		if (call?.type !== "CallExpression" || !isCalled(call.callee, names) || id.type !== "Identifier") return [];
		return registeredBy(call, id.name, start);
	};

/** The class in `actor(…, { id, module })`, where it is not that of a class declaration. */
function registeredBy(call: CallExpression, name: string, start: number, value?: Expression): FoundFunction[] {
	const [of, options] = call.arguments;
	const { literalId, module } = statedIdentity(options);
	if (module === undefined || of === undefined) return [];
	const found: FoundFunction = {
		name,
		kind: "actor",
		explicitId: literalId,
		start,
		fn: { start: of.start, end: of.end },
		options: undefined,
		registration: { how: "itself", module },
	};
	const given = value ?? of;
	return [given.type === "ClassExpression" ? { ...found, methods: publicMethods(given, found, call.end) } : found];
}

/** The value of a top-level constant. */
function constantOf({ program }: ParsedModule, name: string): Expression | undefined {
	const init = topLevelConstants(program).find(({ id }) => id.type === "Identifier" && id.name === name)?.init;
	return init ? unwrapExpression(init) : undefined;
}

const calleeOf = (expression: Expression): Expression => {
	const inner = unwrapExpression(expression);
	return inner.type === "CallExpression" ? inner.callee : inner;
};

function firstArgument(decorator: Decorator | undefined): Expression | undefined {
	const inner = decorator && unwrapExpression(decorator.expression);
	const first = inner?.type === "CallExpression" ? inner.arguments[0] : undefined;
	return first === undefined || first.type === "SpreadElement" ? undefined : first;
}

/** The class in `actor(Room)` and `actor(Room, {…})`. */
function calledWith(
	module: ParsedModule,
	item: TopLevel,
	{ names, classes }: { readonly names: NamesOf; readonly classes: ReadonlyMap<string, Class> },
): FoundFunction[] {
	const call = unwrapExpression((item.declaration as ExpressionStatement).expression);
	if (call.type !== "CallExpression" || !isCalled(call.callee, names)) return [];
	const [first, second] = call.arguments;
	if (first?.type !== "Identifier") return [];
	const declared = classes.get(first.name);
	// Bundlers write `var Room = class { … }`.
	if (declared === undefined)
		return registeredBy(call, first.name, item.statement.start, constantOf(module, first.name));
	const options = second === undefined || second.type === "SpreadElement" ? undefined : second;
	return actorClass(module, declared, { item, decorator: undefined, options });
}

interface Declared {
	/** The class is registered after this statement. */
	readonly item: TopLevel;
	readonly decorator: Decorator | undefined;
	readonly options: Expression | undefined;
}

/** Returns the class and its public methods. */
function actorClass(module: ParsedModule, declared: Class, { item, decorator, options }: Declared): FoundFunction[] {
	const identity = statedIdentity(options);
	refuseHiddenId(module, options ?? declared, identity);
	const local = declared.id!.name;
	const { start, end } = item.statement;
	const decorated =
		decorator && options && !isUsedInDefinition(module, declared)
			? { at: end, local, decorator, callee: calleeOf(decorator.expression), options }
			: undefined;
	const found: FoundFunction = {
		name: local,
		kind: "actor",
		explicitId: identity.literalId,
		start,
		fn: { start: declared.start, end: declared.end },
		// These are not options of a function.
		options: undefined,
		registration:
			identity.module !== undefined
				? { how: "itself", module: identity.module, decorated }
				: { how: "actor", at: end, local, hidden: hiddenMethods(declared), decorator, options: decorator && options },
	};
	const methods = publicMethods(declared, found, end);
	// Nothing here can name the methods of a class that registers itself.
	return identity.module !== undefined ? [{ ...found, methods }] : [found, ...methods];
}

/** Whether another decorator or a static initializer gets the class. A call after the class would register it too late. */
function isUsedInDefinition({ code }: ParsedModule, { id, decorators, body }: Class): boolean {
	const words = body.body
		.filter((one) => one.type === "StaticBlock" || (one.type !== "MethodDefinition" && one.static))
		.flatMap(({ start, end }) => code.slice(start, end).split(/[^\p{ID_Continue}$]+/u));
	return decorators.length > 1 || words.includes("this") || words.includes(id!.name);
}

/** TypeScript's `private` and `protected` do not exist at run time. */
const hiddenMethods = ({ body }: Class): string[] =>
	body.body.flatMap((member) => {
		if (member.type !== "MethodDefinition" || !/^(?:private|protected)$/.test(member.accessibility ?? "")) return [];
		const name = memberName(member);
		return name === undefined ? [] : [name];
	});

/** If a method has overloads, only its implementation has a body. */
const publicMethods = ({ body }: Class, of: FoundFunction, at: number): FoundFunction[] =>
	body.body.flatMap((member): FoundFunction[] => {
		if (member.type !== "MethodDefinition" || member.kind !== "method" || member.static) return [];
		const name = memberName(member);
		const isPublic = !/^(?:private|protected)$/.test(member.accessibility ?? "");
		if (name === undefined || !isPublic || member.value.body === null) return [];
		return [
			{
				name: `${of.name}#${name}`,
				kind: "method",
				explicitId: of.explicitId === undefined ? undefined : `${of.explicitId}#${name}`,
				start: member.start,
				fn: { start: member.start, end: member.end },
				options: undefined,
				registration: { how: "member", at, local: of.name },
			},
		];
	});

/** Whether the tag is directly before the class. */
function isTagged({ code, comments }: ParsedModule, { statement }: TopLevel): boolean {
	const before = comments.findLast(({ end }) => end <= statement.start);
	return before !== undefined && TAG.test(before.value) && code.slice(before.end, statement.start).trim() === "";
}
