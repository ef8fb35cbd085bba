/**
 * The contract of a function: a hash of its parameter and result types. Changing names, order or positions in the
 * source does not change it.
 */
import { createHash } from "node:crypto";
import type { SignatureModel, TupleModel, TypeModel } from "../types/type-model.js";
import { typeText } from "../types/type-text.js";

/** The encoding that generated codecs use. In version 1 the keys of objects had no order. */
export const ENCODING_VERSION = 2;

/** This is part of every hash and must never change, because users' locks contain hashes. */
const HASH_VERSION = 1;

export interface Contract {
	/** 16 hex digits. */
	readonly hash: string;
	/** The types in canonical form, from which the hash is computed. */
	readonly signature: SignatureModel;
}

/**
 * The name under which nodes advertise a contract. Nodes with the same name can read each other's bytes. In
 * version 1 of the encoding it was the hash itself. Now its last digit is different.
 */
export const wireName = (hash: string): string =>
	`${hash.slice(0, -1)}${(Number.parseInt(hash.at(-1)!, 16) ^ 8).toString(16)}`;

export function contractOf({ parameters, result }: SignatureModel): Contract {
	const signature = { parameters: canonicalType(parameters) as TupleModel, result: canonicalType(result) };
	const text = [HASH_VERSION, typeText(signature.parameters), typeText(signature.result)].join("\n");
	return { hash: createHash("sha256").update(text).digest("hex").slice(0, 16), signature };
}

/**
 * Brings all ways to write a type into one form: members are sorted by name, and unions are flat, sorted and without
 * repetition.
 *
 * Two types with the same structure have the same canonical form. Their names and the order in the source do not
 * matter.
 */
export function canonicalType(type: TypeModel): TypeModel {
	switch (type.kind) {
		case "array":
		case "set":
			return { kind: type.kind, item: canonicalType(type.item) };
		case "stream":
			return {
				...type,
				item: canonicalType(type.item),
				returns: type.returns === undefined ? undefined : canonicalType(type.returns),
			};
		case "map":
			return { kind: "map", key: canonicalType(type.key), value: canonicalType(type.value) };
		case "tuple":
			return {
				kind: "tuple",
				items: type.items.map((item) => ({ type: canonicalType(item.type), optional: item.optional })),
				rest: type.rest === undefined ? undefined : canonicalType(type.rest),
			};
		case "object": {
			const members = type.members
				.map(({ name, type, optional }) => ({ name, type: memberType(type, optional), optional }))
				.sort((a, b) => (a.name < b.name ? -1 : 1));
			const { declared = type.members.map(({ name }) => name), index } = type;
			return { kind: "object", members, index: index === undefined ? undefined : canonicalType(index), declared };
		}
		case "recursive":
			return { kind: "recursive", of: canonicalType(type.of) };
		case "union":
			return canonicalUnion(type.of);
		default:
			return type;
	}
}

/** An optional member may be undefined anyway. */
function memberType(type: TypeModel, optional: boolean): TypeModel {
	const canonical = canonicalType(type);
	if (!optional || canonical.kind !== "union") return canonical;
	const defined = canonical.of.filter(({ kind }) => kind !== "undefined");
	return defined.length === canonical.of.length ? canonical : canonicalUnion(defined);
}

function canonicalUnion(of: readonly TypeModel[]): TypeModel {
	const options = new Map<string, TypeModel>();
	const add = (type: TypeModel): void => {
		if (type.kind === "union") type.of.forEach(add);
		else options.set(typeText(type), type);
	};
	for (const option of of) add(canonicalType(option));
	if (options.has("true") && options.has("false")) {
		options.delete("true");
		options.delete("false");
		options.set("boolean", { kind: "boolean" });
	}
	// If a union has a whole kind, such as string, single values of that kind add nothing.
	for (const [text, option] of options) {
		if (option.kind === "literal" && options.has(typeof option.value)) options.delete(text);
		if (option.kind === "string" && option.template !== undefined && options.has("string")) options.delete(text);
	}
	const any = [...options.values()].find(({ kind }) => kind === "any");
	if (any !== undefined) return any;
	const sorted = [...options].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, type]) => type);
	return sorted.length === 1 ? sorted[0]! : { kind: "union", of: sorted };
}
