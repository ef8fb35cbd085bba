/** The types of arguments and results. Some values stand for others, which arrive instead. */
import type { ValueOfKind } from "@skein/kernel";

declare const standsFor: unique symbol;

/**
 * A value of a kind that arrives as a `T`. It can be passed as an argument where the function declares a `T`.
 * @example export interface Shared<T> extends ValueOfKind<"skein.object">, StandIn<T> { … }
 */
export interface StandIn<T> {
	/** Exists only in the types. */
	readonly [standsFor]: T;
}

/** The arguments that a call of a function accepts. */
export type ArgumentsOf<A extends unknown[]> = { [I in keyof A]: A[I] | StandIn<A[I]> | WithStandIns<A[I], []> };

type Member<T, Depth extends unknown[]> = T | StandIn<T> | WithStandIns<T, [...Depth, unknown]>;

/** Arrays, objects and maps whose members may be stand-ins. Types can refer to themselves, so this ends after four levels. */
type WithStandIns<T, Depth extends unknown[]> = Depth["length"] extends 4
	? never
	: T extends ReadonlyMap<infer Key, infer Value>
		? ReadonlyMap<Key, Member<Value, Depth>>
		: T extends Leaf
			? never
			: { [Key in keyof T]: Member<T[Key], Depth> };

/**
 * What the caller gets of a result of this type. If that has no stand-in, it is the type itself, also in generic code: `Item[]` stays
 * as it is. The `T &` keeps the compiler from deciding this before it has a `T`.
 */
export type Received<T> = T & { readonly [found]: IfStandIn<T, "yes"> } extends { readonly [found]: "no" }
	? T
	: IfStandIn<T, WithoutStandIns<T, []>>;

declare const found: unique symbol;

/** `Then` if the type is known to have a stand-in. Otherwise, and as long as it is generic, this fits everywhere. */
// biome-ignore lint/suspicious/noExplicitAny: no other type fits everywhere
type IfStandIn<T, Then> = { yes: Then; no: any }[true extends FindStandIn<T, []> ? "yes" : "no"];

type FindStandIn<T, Depth extends unknown[]> = 0 extends 1 & T
	? false
	: T extends StandIn<unknown>
		? true
		: Depth["length"] extends 4
			? false
			: T extends Leaf | ValueOfKind<string>
				? false
				: T extends ReadonlyMap<unknown, infer Value> | readonly (infer Value)[]
					? FindStandIn<Value, [...Depth, unknown]>
					: { [Key in keyof T]-?: FindStandIn<T[Key], [...Depth, unknown]> }[keyof T];

type WithoutStandIns<T, Depth extends unknown[]> =
	true extends FindStandIn<T, Depth>
		? T extends StandIn<infer Value>
			? Value
			: T extends ReadonlyMap<infer Key, infer Value>
				? Map<Key, WithoutStandIns<Value, [...Depth, unknown]>>
				: T extends Leaf | ValueOfKind<string>
					? T
					: { [Key in keyof T]: WithoutStandIns<T[Key], [...Depth, unknown]> }
		: T;

/** Nothing inside of these can be a stand-in. */
type Leaf =
	| string
	| number
	| bigint
	| boolean
	| symbol
	| null
	| undefined
	| ArrayBufferView
	| ArrayBufferLike
	| Date
	| ReadonlySet<unknown>
	| AsyncIterable<unknown>
	| ((...args: never[]) => unknown);
