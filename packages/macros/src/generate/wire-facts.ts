/**
 * What the generated encoding does with a type: whether the type has an encoding of its own, how many bytes a value
 * takes, and whether it contains strings.
 *
 * The encoding has no tags except for the options of a union. Its order is that of the canonical form.
 */

import { canonicalType } from "../contract/contract-of.js";
import type { ObjectModel, SignatureModel, StreamModel, TypeModel } from "../types/type-model.js";
import { resolve, type Scoped } from "./code-writer.js";
import { planUnion } from "./union-plan.js";

/** Bytes per element. Types that are not listed are sent in the generic encoding. */
export const elementSizes: Readonly<Record<string, number>> = {
	Uint8Array: 1,
	Uint8ClampedArray: 1,
	Int8Array: 1,
	Uint16Array: 2,
	Int16Array: 2,
	Uint32Array: 4,
	Int32Array: 4,
	Float32Array: 4,
	Float64Array: 8,
	BigUint64Array: 8,
	BigInt64Array: 8,
};

const INHERITED: ReadonlySet<string> = new Set([
	...Object.getOwnPropertyNames(Object.prototype),
	"__proto__",
	"constructor",
]);
const MAX_MEMBERS = 200;
/** The maximum number of members of a collection. The generic encoding has the same limit. */
export const MAX_COUNT = 16_777_216;
/**
 * The maximum number of members that take no bytes. Without this limit, a few bytes could declare so many that their reader needs
 * gigabytes. Rest items of a tuple may be such members.
 */
export const MAX_EMPTY = 1_024;
const NO_BYTES = "an unbounded number of values that take no bytes";

/**
 * Why values of this type are sent in the generic encoding. Undefined if they are not. The reason does not concern the
 * parts of the type.
 */
export function whyGeneric(scoped: Scoped): string | undefined {
	const { type, scope } = resolve(scoped);
	const isEmpty = (...parts: TypeModel[]): boolean => parts.every((part) => minSize({ type: part, scope }) === 0);
	switch (type.kind) {
		case "any":
			return type.why;
		case "unsendable":
			return type.what;
		case "stream":
			return "a stream";
		case "value-kind":
			return `a value of the kind ${type.tag}`;
		case "built-in":
			return type.name === "Date" || elementSizes[type.name] !== undefined ? undefined : type.name;
		case "object":
			return whyGenericObject(type);
		case "array":
		case "set":
			return isEmpty(type.item) ? NO_BYTES : undefined;
		case "map":
			return isEmpty(type.key, type.value) ? NO_BYTES : undefined;
		case "tuple":
			return type.items.length > MAX_MEMBERS ? "a tuple of very many items" : undefined;
		case "union": {
			const plan = planUnion(resolve(scoped));
			return typeof plan === "string" ? plan : undefined;
		}
		default:
			return undefined;
	}
}

function whyGenericObject({ members, index }: ObjectModel): string | undefined {
	const inherited = members.find(({ name }) => INHERITED.has(name));
	if (inherited !== undefined) return `a member called ${inherited.name}`;
	if (index !== undefined && members.length > 0) return "members together with an index signature";
	return members.length > MAX_MEMBERS ? "very many members" : undefined;
}

/** The minimum number of bytes that a value takes, without the characters of strings. */
export function minSize(scoped: Scoped): number {
	// A recursive type always contains a count, a flag or a tag before it refers to itself.
	if (scoped.type.kind === "self" || scoped.type.kind === "recursive") return 1;
	if (whyGeneric(scoped) !== undefined) return 5;
	const { type } = scoped;
	const of = (inner: TypeModel): number => minSize({ ...scoped, type: inner });
	switch (type.kind) {
		case "number":
			return 8;
		case "string":
		case "boolean":
		case "union":
			return 1;
		case "bigint":
			return 9 - 4;
		case "array":
		case "set":
		case "map":
			return 4;
		case "built-in":
			return type.name === "Date" ? 8 : 4;
		case "tuple": {
			const items = type.items.reduce((sum, item) => sum + (item.optional ? 1 : of(item.type)), 0);
			return items + (type.rest === undefined ? 0 : 4);
		}
		case "object":
			if (type.index !== undefined) return 4;
			return type.members.reduce((sum, member) => sum + (member.optional ? 1 : of(member.type)), 0);
		default:
			return 0;
	}
}

/** How many bytes all parts of fixed size need, whichever form the value has. */
export function fixedSize(scoped: Scoped): number {
	if (whyGeneric(scoped) !== undefined || scoped.type.kind === "self" || scoped.type.kind === "recursive") return 8;
	const { type } = scoped;
	const of = (inner: TypeModel): number => fixedSize({ ...scoped, type: inner });
	switch (type.kind) {
		case "union":
			return 1 + Math.max(...type.of.map(of));
		case "array":
		case "set":
			return 4 + of(type.item);
		case "map":
			return 4 + of(type.key) + of(type.value);
		case "tuple": {
			const items = type.items.reduce((sum, item) => sum + 1 + of(item.type), 0);
			return items + (type.rest === undefined ? 0 : 4 + of(type.rest));
		}
		case "object":
			if (type.index !== undefined) return 5 + of(type.index);
			// This includes the positions of the members, which describe their order.
			return type.members.reduce((sum, member) => sum + 2 + of(member.type), 0);
		default:
			return 9;
	}
}

/** Whether strings of such a value go into the string section of the message. */
export function hasText(scoped: Scoped): boolean {
	if (whyGeneric(scoped) !== undefined || scoped.type.kind === "self") return false;
	const { type, scope } = scoped;
	const of = (inner: TypeModel): boolean => hasText({ scope, type: inner });
	switch (type.kind) {
		case "string":
			return true;
		case "recursive":
			return hasText({ type: type.of, scope: [type, ...scope] });
		case "array":
		case "set":
			return of(type.item);
		case "map":
			return of(type.key) || of(type.value);
		case "union":
			return type.of.some(of);
		case "tuple":
			return type.items.some((item) => of(item.type)) || (type.rest !== undefined && of(type.rest));
		case "object":
			return type.index !== undefined || type.members.some((member) => of(member.type));
		default:
			return false;
	}
}

/** Whether undefined is a value of the type, so that a hole or a missing member could be mistaken for one. */
export function admitsUndefined(scoped: Scoped): boolean {
	const { type, scope } = resolve(scoped);
	if (type.kind === "undefined" || type.kind === "any") return true;
	return type.kind === "union" && type.of.some((option) => admitsUndefined({ type: option, scope }));
}

export function admitsString(scoped: Scoped): boolean {
	const { type, scope } = resolve(scoped);
	if (type.kind === "union") return type.of.some((option) => admitsString({ type: option, scope }));
	return type.kind === "literal" ? typeof type.value === "string" : type.kind === "string" || type.kind === "any";
}

export interface StreamPosition {
	/** 0 for the result, 1 for the first argument. The entry for a rest argument applies to all later arguments, too. */
	readonly at: number;
	readonly isRest: boolean;
	/** The type of the stream's values, in canonical form. */
	readonly item: TypeModel;
}

/**
 * Finds the positions where streams are possible, the result and the arguments, with the types of their values. `signature` must be in
 * canonical form.
 */
export function streamPositions({ parameters, result }: SignatureModel): StreamPosition[] {
	const { items, rest } = parameters;
	const types = [result, ...items.map(({ type }) => type), ...(rest === undefined ? [] : [rest])];
	return types.flatMap((type, at) => {
		const item = itemOf(type);
		return item === undefined ? [] : [{ at, isRest: at > items.length, item }];
	});
}

/**
 * If several kinds of streams are possible in one position, nobody knows which one was given, so a value may have the
 * type of any.
 */
function itemOf(type: TypeModel): TypeModel | undefined {
	const options = type.kind === "union" ? type.of : [type];
	const streams = options.filter((one): one is StreamModel => one.kind === "stream");
	return streams.length === 0 ? undefined : canonicalType({ kind: "union", of: streams.map(({ item }) => item) });
}

/**
 * Why values of this type are sent in the generic encoding. Undefined if they are not. For chunks of bytes, another
 * encoding would gain nothing.
 */
export const whyGenericValues = (item: TypeModel): string | undefined =>
	item.kind === "built-in" ? item.name : whyGeneric({ type: item, scope: [] });
