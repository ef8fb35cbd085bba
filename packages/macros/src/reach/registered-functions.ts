/**
 * Finds the functions that a file registers explicitly: with `distributed({ id, module }, fn)` or `actor(Class, { id,
 * module })`, as users write it, also in CommonJS, or with the registrations that `skein build` and bundlers have written, which contain everything that is
 * known about a function.
 */
import type { Argument, CallExpression, Expression } from "oxc-parser";
import { statedIdentity } from "../find/distributed-options.js";
import { importedNames } from "../find/imported-names.js";
import { evaluateLiteral, isLiteral } from "../source/literals.js";
import type { ParsedModule } from "../source/parse-module.js";
import { field, forEachChild, isNode, type SyntaxNode, unwrapExpression } from "../source/syntax-node.js";

export interface KnownTypes {
	readonly contract?: string;
	readonly serves?: readonly string[];
	readonly calls?: readonly string[];
}

export interface RegisteredInText extends KnownTypes {
	readonly id: string;
	readonly line?: number;
	readonly options: Readonly<Record<string, unknown>>;
	/** The file that a bundler has created for threads, relative to this file. By default it is this file. */
	readonly place?: string;
	/** True if this file stands in for that one where it is not deployed. */
	readonly hasFallback?: boolean;
}

/** `registering` has the names under which the module imports `registerFunction`. */
export function registeredFunctions(
	{ program, code }: ParsedModule,
	registering: ReadonlySet<string>,
): RegisteredInText[] {
	const found: RegisteredInText[] = [];
	// A minifier renames imports.
	const { members } = importedNames(program, new Set(["skein"]));
	const visit = (node: SyntaxNode): void => {
		if (node.type === "CallExpression") {
			const { callee, arguments: given } = node as CallExpression;
			const name = calledName(callee);
			const imported = members.get(name) ?? name;
			if (imported === "distributed") found.push(...declared(given, code));
			else if (imported === "actor") found.push(...declaredActor(given, code));
			else if (name === "registerFunction" || registering.has(name)) found.push(...registered(given));
		}
		forEachChild(node, visit);
	};
	visit(program);
	return found;
}

/**
 * For each `registerClasses({ module })` that the macro has written, the file that a bundler has created for threads,
 * or undefined for this file. No other registration has an object as its only argument.
 */
export function registeredClasses({ program }: ParsedModule, registering: ReadonlySet<string>): (string | undefined)[] {
	const places: (string | undefined)[] = [];
	const visit = (node: SyntaxNode): void => {
		if (node.type === "CallExpression") {
			const { callee, arguments: given } = node as CallExpression;
			const name = calledName(callee);
			const isOurs = name === "registerClasses" || registering.has(name);
			if (isOurs && given.length === 1 && given[0]!.type === "ObjectExpression") places.push(placeIn(given[0]!));
		}
		forEachChild(node, visit);
	};
	visit(program);
	return places;
}

/** Compilers and bundlers call an imported function as a member of its module: `(0, skein_1.distributed)(…)`. */
function calledName(callee: SyntaxNode): string {
	if (callee.type === "ParenthesizedExpression") return calledName(field(callee, "expression") as SyntaxNode);
	if (callee.type === "SequenceExpression") return calledName((field(callee, "expressions") as SyntaxNode[]).at(-1)!);
	if (callee.type === "MemberExpression") return calledName(field(callee, "property") as SyntaxNode);
	return callee.type === "Identifier" ? (field(callee, "name") as string) : "";
}

/** How the plugin of Rollup names a file for threads. The name itself can be any. */
const CHUNK_URL = /^(?:new globalThis\.URL\(|__dirname \+ "\/[^"]*"$)/;

function declared([options]: readonly Argument[], code: string): RegisteredInText[] {
	const { module } = statedIdentity(options);
	if (module === undefined) return [];
	const { id, ...others } = evaluateLiteral(options!) as Record<string, unknown>;
	if (typeof id !== "string") return [];
	const place = placeIn(options!) ?? "";
	const stated = isLiteralBut(options!, "module") ? others : aliasesOf(others);
	const isMoved =
		/skein-functions\.[cm]js$/.test(place) || (place !== "" && CHUNK_URL.test(code.slice(module.start, module.end)));
	return [{ id, options: stated, ...(isMoved && { place }) }];
}

/** The options are those of the class. They say nothing of the function that stands for it. */
const declaredActor = (given: readonly Argument[], code: string): RegisteredInText[] =>
	given.slice(0, 2).flatMap((one) => declared([one], code).map((found) => ({ ...found, options: {} })));

function registered([fn, info]: readonly Argument[]): RegisteredInText[] {
	const known = info === undefined ? undefined : (evaluateLiteral(info) as Partial<RegisteredInText> | undefined);
	if (typeof known?.id !== "string") return [];
	const place = placeIn(info!);
	const options = { ...optionsOf(fn!), ...known.options };
	return [{ ...known, id: known.id, options, ...(place && { place, hasFallback: hasFallback(info!) }) }];
}

function moduleIn(info: SyntaxNode): SyntaxNode | undefined {
	let value: SyntaxNode | undefined;
	forEachChild(info, (property) => {
		const key = field(property, "key");
		if (isNode(key) && field(key, "name") === "module") value = field(property, "value") as SyntaxNode;
	});
	return value;
}

/** Whether the value of `module` was written by `ifDeployed`. */
const hasFallback = (info: SyntaxNode): boolean => moduleIn(info)?.type === "LogicalExpression";

/** The name of the file in the value of `module`: `new URL("functions.js", import.meta.url).href`. */
function placeIn(info: SyntaxNode): string | undefined {
	let place: string | undefined;
	const visit = (node: SyntaxNode): void => {
		const text = evaluateLiteral(node as Expression);
		if (typeof text === "string" && /\.[cm]?js$/.test(text)) place = text.replace(/^\//, "");
		else forEachChild(node, visit);
	};
	const value = moduleIn(info);
	if (value !== undefined) visit(value);
	return place;
}

/** The options of `distributed(options, fn)` if the registration contains that call. */
function optionsOf(fn: Argument): Readonly<Record<string, unknown>> {
	if (fn.type === "SpreadElement") return {};
	const call = unwrapExpression(fn);
	if (call.type !== "CallExpression" || call.arguments.length < 2) return {};
	return statedOptions(call.arguments[0]);
}

/**
 * Returns all options if they are literals. Otherwise it returns only the earlier ids, because the other options cannot
 * be judged without the unknown parts.
 */
export function statedOptions(options: Argument | undefined): Readonly<Record<string, unknown>> {
	if (options === undefined) return {};
	const value = evaluateLiteral(options);
	if (typeof value !== "object" || value === null) return {};
	return isLiteral(options) ? (value as Record<string, unknown>) : aliasesOf(value as Record<string, unknown>);
}

const aliasesOf = ({ aliases }: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> =>
	Array.isArray(aliases) ? { aliases } : {};

/** Whether all members except one are literals. */
function isLiteralBut(options: Argument, name: string): boolean {
	const object = unwrapExpression(options as Expression);
	if (object.type !== "ObjectExpression") return false;
	return object.properties.every(
		(one) =>
			one.type === "Property" &&
			!one.computed &&
			((one.key.type === "Identifier" && one.key.name === name) || isLiteral(one.value)),
	);
}
