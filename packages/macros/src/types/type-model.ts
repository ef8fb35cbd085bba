/**
 * What the compiler knows about a type: plain data, without names that a user chose and without positions.
 *
 * M1  A type that refers to itself is a `recursive` node. Inside it, `self` refers back to it, and its `up` counts the
 *     recursive nodes in between. So the model is always a finite tree, whatever the names of types are.
 */
import { type TemporalName, temporalNames } from "@skein/kernel";

/** Types that are sent as they are. These are the names of the global classes. */
export const builtInNames = [
	"Date",
	"RegExp",
	"URL",
	"Error",
	"ArrayBuffer",
	"DataView",
	"Buffer",
	"Uint8Array",
	"Uint8ClampedArray",
	"Int8Array",
	"Uint16Array",
	"Int16Array",
	"Uint32Array",
	"Int32Array",
	"Float16Array",
	"Float32Array",
	"Float64Array",
	"BigUint64Array",
	"BigInt64Array",
	...temporalNames,
] as const;
export type BuiltInName = (typeof builtInNames)[number];

/** The JSON of each class of Temporal, for schemas and error messages. */
export const temporalExamples: Readonly<Record<TemporalName, string>> = {
	"Temporal.Instant": "2024-05-01T10:00:00Z",
	"Temporal.ZonedDateTime": "2024-05-01T10:00:00+02:00[Europe/Berlin]",
	"Temporal.PlainDateTime": "2024-05-01T10:00:00",
	"Temporal.PlainDate": "2024-05-01",
	"Temporal.PlainTime": "10:00:00",
	"Temporal.PlainYearMonth": "2024-05",
	"Temporal.PlainMonthDay": "05-01",
	"Temporal.Duration": "PT1H30M",
};

export interface MemberModel {
	readonly name: string;
	readonly type: TypeModel;
	readonly optional: boolean;
}

export interface ItemModel {
	readonly type: TypeModel;
	readonly optional: boolean;
}

export interface TupleModel {
	readonly kind: "tuple";
	readonly items: readonly ItemModel[];
	/** The type of every further item. Undefined if there are none. */
	readonly rest: TypeModel | undefined;
}

export interface ObjectModel {
	readonly kind: "object";
	readonly members: readonly MemberModel[];
	/** The type of every member that is not listed, as in an index signature. Undefined without one. */
	readonly index: TypeModel | undefined;
	/**
	 * For a canonical type, the names in the order of the source, which most objects have. This order is not part of
	 * the type's meaning.
	 */
	readonly declared?: readonly string[];
}

export type LiteralValue = string | number | boolean | bigint;

export type TypeModel =
	/** Any value that can be sent. `why` tells users why nothing more is known. */
	| { readonly kind: "any"; readonly why: string }
	| { readonly kind: "undefined" | "null" | "boolean" | "number" | "bigint" }
	/** `template` is a template literal type as TypeScript writes it, with its backticks. */
	| { readonly kind: "string"; readonly template?: string }
	| { readonly kind: "literal"; readonly value: LiteralValue }
	| { readonly kind: "array" | "set"; readonly item: TypeModel }
	| { readonly kind: "map"; readonly key: TypeModel; readonly value: TypeModel }
	| TupleModel
	| ObjectModel
	| { readonly kind: "built-in"; readonly name: BuiltInName }
	| { readonly kind: "union"; readonly of: readonly TypeModel[] }
	| { readonly kind: "recursive"; readonly of: TypeModel }
	| { readonly kind: "self"; readonly up: number }
	| StreamModel
	/** A value of a kind that a capability has registered under this tag. */
	| { readonly kind: "value-kind"; readonly tag: string }
	/** No value of this type can be sent. The advice is for users and not part of the contract. */
	| { readonly kind: "unsendable"; readonly what: string; readonly advice?: string | undefined };

/** The values of an asynchronous generator, or of a stream among the parameters. */
export interface StreamModel {
	readonly kind: "stream";
	readonly item: TypeModel;
	/**
	 * What the stream returns after its values. Undefined if that is unknown, and for parameters, because callers send
	 * none.
	 */
	readonly returns: TypeModel | undefined;
	/** True for a parameter that must be a `ReadableStream`. Every other stream is an async iterable. */
	readonly isReadable: boolean;
}

/** The types of a distributed function; the parameters are a tuple. */
export interface SignatureModel {
	readonly parameters: TupleModel;
	readonly result: TypeModel;
}
