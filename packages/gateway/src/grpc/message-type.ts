/**
 * Maps the types of functions to Protobuf messages. Types without a counterpart, such as unions, maps and nested
 * arrays, become `google.protobuf.Value`, which holds any JSON.
 */
import { crc32 } from "node:zlib";
import { isTemporalName } from "@skein/kernel";
import type { MemberModel, TypeModel } from "@skein/macros/types";
import { allows } from "../json/compile-reader.js";
import type { bufferTypes } from "../json/write-json.js";

export interface MessageType {
	readonly name: string;
	readonly fields: readonly MessageField[];
}

export interface MessageField extends FieldType {
	readonly name: string;
	readonly number: number;
	/** The JSON name, as written in the source. */
	readonly member: string;
	/** True for a required number. The definition marks it `optional`, so that clients send it even if it is 0. */
	readonly isRequired?: boolean;
	readonly allowsUndefined?: boolean;
	readonly allowsNull?: boolean;
	/** Only in requests. */
	readonly markers?: readonly Marker[];
}

/**
 * An added `bool` field for a value that Protobuf cannot distinguish from an omitted field, such as `phone_is_null`.
 */
export interface Marker {
	readonly means: keyof typeof MARKER_OFFSETS;
	readonly name: string;
	readonly number: number;
}

export const VALUE = "google.protobuf.Value";

export type Scalar = "double" | "float" | "bool" | "string" | "bytes" | `${"s" | ""}fixed${32 | 64}`;

interface FieldType {
	readonly type: Scalar | typeof VALUE | MessageType;
	readonly isList: boolean;
	/** True if the value may be absent, as `undefined` or `null`. */
	readonly isOptional?: boolean;
	/** For repeated numbers: the typed array whose layout matches the packed field. */
	readonly view?: keyof typeof bufferTypes;
}

const list = (type: Scalar, view: keyof typeof bufferTypes): FieldType => ({ type, isList: true, view });
const one = (type: Scalar): FieldType => ({ type, isList: false });

const BUILT_IN: Readonly<Record<string, FieldType>> = {
	Date: one("string"),
	URL: one("string"),
	Uint8Array: one("bytes"),
	Buffer: one("bytes"),
	ArrayBuffer: one("bytes"),
	DataView: one("bytes"),
	Float16Array: list("float", "Float32Array"),
	Float32Array: list("float", "Float32Array"),
	Float64Array: list("double", "Float64Array"),
	Int8Array: list("sfixed32", "Int32Array"),
	Int16Array: list("sfixed32", "Int32Array"),
	Int32Array: list("sfixed32", "Int32Array"),
	Uint8ClampedArray: list("fixed32", "Uint32Array"),
	Uint16Array: list("fixed32", "Uint32Array"),
	Uint32Array: list("fixed32", "Uint32Array"),
	BigInt64Array: list("sfixed64", "BigInt64Array"),
	BigUint64Array: list("fixed64", "BigUint64Array"),
};

const ANY: FieldType = { type: VALUE, isList: false };
const BY_LITERAL = { string: "string", number: "double", boolean: "bool", bigint: "string" } as const;

/** Hashed field numbers start above Protobuf's reserved range, 19,000 to 19,999. */
const FIRST_HASHED_NUMBER = 20_000;
const HASHED_NUMBERS = 2 ** 21;
/** A marker has its field's number plus this, which no other field can have. */
const MARKER_OFFSETS = { null: 10_000_000, empty: 20_000_000 } as const;

/**
 * @param name the message's name, which is also the prefix of its nested messages
 * @param isOrdered true to number the fields by position. Otherwise a number is a hash of the name, so that it stays
 * the same when members are added.
 */
export function messageType(name: string, members: readonly MemberModel[], isOrdered = false): MessageType {
	const taken = new Set<string | number>();
	const fields = members.map((member, at) => {
		const plain = member.name.replace(/[^A-Za-z0-9_]+/g, "_").replace(/^(?![A-Za-z])/, "f");
		const field = taken.has(plain.toLowerCase()) ? `${plain}_${at + 1}` : plain;
		taken.add(field.toLowerCase());
		const fieldType = fieldTypeOf(member.type, `${name}${field[0]!.toUpperCase()}${field.slice(1)}`);
		const isOptional = member.optional || fieldType.isOptional === true;
		let number = isOrdered ? at + 1 : FIRST_HASHED_NUMBER + (crc32(member.name) % HASHED_NUMBERS);
		while (taken.has(number)) number += 1;
		taken.add(number);
		const allowsUndefined = member.optional || allows(member.type, "undefined");
		const allowsNull = allows(member.type, "null");
		return { ...fieldType, isOptional, allowsUndefined, allowsNull, name: field, number, member: member.name };
	});
	return { name, fields };
}

function fieldTypeOf(type: TypeModel, name: string): FieldType {
	switch (type.kind) {
		case "number":
			return one("double");
		case "boolean":
			return one("bool");
		case "string":
		case "bigint":
			return one("string");
		case "literal":
			return one(BY_LITERAL[typeof type.value as keyof typeof BY_LITERAL]);
		case "built-in":
			return isTemporalName(type.name) ? one("string") : (BUILT_IN[type.name] ?? ANY);
		case "array":
		case "set": {
			const item = fieldTypeOf(type.item, name);
			if (item.isList || item.isOptional === true) return ANY;
			return item.type === "double" ? list("double", "Float64Array") : { ...item, isList: true };
		}
		case "object":
			return type.index === undefined ? { type: messageType(name, type.members), isList: false } : ANY;
		case "union":
			return fieldTypeOfUnion(type.of, name);
		default:
			return ANY;
	}
}

/**
 * A union has a specific field type if one variant remains without `null` and `undefined`, or if all are literals of
 * one type.
 */
function fieldTypeOfUnion(of: readonly TypeModel[], name: string): FieldType {
	const present = of.filter(({ kind }) => kind !== "undefined" && kind !== "null");
	const [first = ANY, ...others] = present.map((part) => fieldTypeOf(part, name));
	const areAlike = present.every(({ kind }) => kind === "literal") && others.every(({ type }) => type === first.type);
	return others.length === 0 || areAlike ? { ...first, isOptional: present.length < of.length } : ANY;
}

/** Marks the required numbers of a request and adds its markers, at any depth. */
export const asRequest = ({ name, fields }: MessageType): MessageType => ({
	name,
	fields: fields.map((field) => {
		const { type, isList, isOptional } = field;
		const markers = markersOf(field, fields);
		if (typeof type !== "string") return { ...field, markers, type: asRequest(type) };
		return { ...field, markers, isRequired: type === "double" && !isList && isOptional !== true };
	}),
});

function markersOf(field: MessageField, siblings: readonly MessageField[]): Marker[] {
	const { type, isList, isOptional, allowsNull, allowsUndefined } = field;
	const marker = (means: Marker["means"]): Marker => {
		const [name, number] = [`${field.name}_is_${means}`, field.number + MARKER_OFFSETS[means]];
		const isTaken = siblings.some((one) => folded(one.name) === folded(name));
		return { means, name: isTaken ? `${name}_${number}` : name, number };
	};
	// A single `Value` has a null of its own.
	const needsNull = allowsNull && allowsUndefined && (isList || type !== VALUE);
	return [...(needsNull ? [marker("null")] : []), ...(isList && isOptional ? [marker("empty")] : [])];
}

/** `protoc` refuses names that differ only in case and underscores. */
const folded = (name: string): string => name.replaceAll("_", "").toLowerCase();

/** The fields of a message's definition. Markers come last, because some generated constructors are positional. */
export const declaredFields = ({ fields }: MessageType): MessageField[] => [
	...fields,
	...fields.flatMap(({ markers = [] }) =>
		markers.map(({ name, number }) => ({ ...one("bool"), name, number, member: name })),
	),
];

/** Whether a field gets the label `optional`. Repeated fields cannot have it, and messages always track presence. */
export const isMarkedOptional = ({ type, isList, isOptional, isRequired }: MessageField): boolean =>
	isRequired === true || (isOptional === true && !isList && typeof type === "string" && type !== VALUE);

/** All messages of some methods, with those inside them. */
export function messagesOf(
	methods: readonly { readonly request: MessageType; readonly response: MessageType }[],
): MessageType[] {
	const within = (message: MessageType): MessageType[] => [
		message,
		...message.fields.flatMap(({ type }) => (typeof type === "string" ? [] : within(type))),
	];
	return methods.flatMap(({ request, response }) => [...within(request), ...within(response)]);
}
