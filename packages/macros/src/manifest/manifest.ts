/** The contents of `skein.manifest.json`: the distributed functions of a build, for tools that cannot read TypeScript. */
import { hash } from "node:crypto";
import { relative } from "node:path";
import { isTemporalName, withSlashes } from "@skein/kernel";
import type { ProjectFunction } from "../project/describe-project.js";
import { type BuiltInName, type TypeModel, temporalExamples } from "../types/type-model.js";
import { typeText } from "../types/type-text.js";

export interface ManifestFunction {
	readonly id: string;
	readonly name: string;
	/** The path relative to the manifest's project, with slashes. */
	readonly file: string;
	readonly line: number;
	readonly contract: string;
	/** The type as TypeScript shows it. */
	readonly type: string;
	/**
	 * The types from which the contract's hash is computed, in a form that `parseTypeText` reads: the list of
	 * arguments, and the result. Earlier builds left this out.
	 */
	readonly types?: { readonly parameters: string; readonly result: string };
	/** The names in order. The schema describes the list of arguments. */
	readonly parameters: { readonly names: readonly string[]; readonly schema: JsonSchema };
	readonly result: { readonly schema: JsonSchema };
	readonly options: Readonly<Record<string, unknown>>;
	readonly documentation: string;
}

export interface Manifest {
	readonly version: 1;
	readonly functions: readonly ManifestFunction[];
	/** The `sourceHash` of each file that declares functions. Builds before 0.4.0 left this out. */
	readonly sources?: readonly string[];
}

/** It ignores line endings and a byte order mark, which a checkout may change. */
export const sourceHash = (text: string): string => hash("sha256", text.replace(/^\uFEFF|\r/g, ""), "hex").slice(0, 16);

export function manifestOf(functions: readonly ProjectFunction[], directory: string): Manifest {
	const listed = functions.map(
		({ id, name, file, line, contract, signature, options }): ManifestFunction => ({
			id,
			name,
			file: withSlashes(relative(directory, file)),
			line,
			contract: contract.hash,
			type: signature.text,
			types: {
				parameters: typeText(contract.signature.parameters),
				result: typeText(contract.signature.result),
			},
			parameters: {
				names: signature.names.map((parameter) => parameter.name),
				schema: jsonSchema(contract.signature.parameters),
			},
			result: { schema: jsonSchema(contract.signature.result) },
			options,
			documentation: signature.documentation,
		}),
	);
	return { version: 1, functions: listed.sort((a, b) => (a.id < b.id ? -1 : 1)) };
}

/** Writes a type as JSON Schema (2020-12), for values in JSON. What JSON cannot represent is described in a `description`. */
export type JsonSchema = { readonly [key: string]: unknown } | boolean;

export interface SchemaOptions {
	/**
	 * The position of the schema in its document, as a JSON pointer. Types that refer to themselves use it. Default:
	 * the schema is the whole document.
	 */
	readonly at?: string;
	/**
	 * True if objects may have no other members than those of their type. By default the schema says nothing about
	 * other members.
	 */
	readonly isExact?: boolean;
	/**
	 * A place of the document that gets the types which refer to themselves, by names. Generators of clients can follow
	 * only references to such a place.
	 */
	readonly named?: { readonly at: string; readonly schemas: Map<string, JsonSchema> };
}

export function jsonSchema(type: TypeModel, { at = "#", isExact = false, named }: SchemaOptions = {}): JsonSchema {
	return new SchemaWriter(isExact, named).write(type, at);
}

const NUMBERS = /^(?:Uint8Clamped|Int8|U?[Ii]nt16|U?[Ii]nt32|Float16|Float32|Float64)Array$/;
const BIGINT = { type: "string", pattern: "^-?\\d+$", description: "bigint" };

class SchemaWriter {
	/** Pointers to the recursive types around the current type, the innermost first. */
	readonly #around: string[] = [];
	readonly #isExact: boolean;
	readonly #named: SchemaOptions["named"];

	constructor(isExact: boolean, named: SchemaOptions["named"]) {
		this.#named = named;
		this.#isExact = isExact;
	}

	write(type: TypeModel, at: string): JsonSchema {
		switch (type.kind) {
			case "any":
				return true;
			case "undefined":
				return { description: "undefined", type: "null" };
			case "null":
			case "boolean":
			case "number":
				return { type: type.kind };
			case "string":
				return type.template === undefined ? { type: "string" } : { type: "string", description: type.template };
			case "bigint":
				return BIGINT;
			case "literal":
				if (isJsonLiteral(type)) return { const: type.value };
				return typeof type.value === "bigint"
					? { const: String(type.value), description: "bigint" }
					: { description: String(type.value), type: "null" };
			case "array":
				return { type: "array", items: this.write(type.item, `${at}/items`) };
			case "set":
				return { type: "array", uniqueItems: true, items: this.write(type.item, `${at}/items`), description: "Set" };
			case "map":
				return { type: "array", items: this.#entry(type, `${at}/items`), description: typeText(type) };
			case "tuple": {
				const required = type.items.filter(({ optional }) => !optional).length;
				return {
					type: "array",
					prefixItems: type.items.map((item, i) => this.write(item.type, `${at}/prefixItems/${i}`)),
					minItems: required,
					items: type.rest === undefined ? false : this.write(type.rest, `${at}/items`),
				};
			}
			case "object":
				return this.#object(type, at);
			case "union":
				if (type.of.every(isJsonLiteral)) {
					return { enum: type.of.map((one) => (one.kind === "literal" ? one.value : null)) };
				}
				return { anyOf: type.of.map((one, i) => this.write(one, `${at}/anyOf/${i}`)) };
			case "recursive": {
				const named = this.#named;
				const name = `Recursive${(named?.schemas.size ?? 0) + 1}`;
				// The name is taken before the types inside get theirs.
				named?.schemas.set(name, true);
				this.#around.unshift(named === undefined ? at : `${named.at}/${name}`);
				const schema = this.write(type.of, at);
				named?.schemas.set(name, schema);
				this.#around.shift();
				return schema;
			}
			case "self":
				return { $ref: this.#around[type.up] ?? "#" };
			case "built-in":
				return builtIn(type.name);
			default:
				return { description: typeText(type) };
		}
	}

	#object(type: Extract<TypeModel, { kind: "object" }>, at: string): JsonSchema {
		const pointer = (name: string): string => name.replaceAll("~", "~0").replaceAll("/", "~1");
		const properties = type.members.map(({ name, type: member }) => [
			name,
			this.write(member, `${at}/properties/${pointer(name)}`),
		]);
		const required = type.members.filter(({ optional }) => !optional).map(({ name }) => name);
		return {
			type: "object",
			...(properties.length === 0 ? {} : { properties: Object.fromEntries(properties) }),
			...(required.length === 0 ? {} : { required }),
			...(type.index === undefined
				? this.#isExact && { additionalProperties: false }
				: { additionalProperties: this.write(type.index, `${at}/additionalProperties`) }),
		};
	}

	#entry({ key, value }: Extract<TypeModel, { kind: "map" }>, at: string): JsonSchema {
		const prefixItems = [key, value].map((one, i) => this.write(one, `${at}/prefixItems/${i}`));
		return { type: "array", prefixItems, minItems: 2, items: false };
	}
}

/** False for a bigint, NaN and the infinities. */
const isJsonLiteral = (type: TypeModel): boolean =>
	type.kind === "literal" &&
	(typeof type.value === "number" ? Number.isFinite(type.value) : typeof type.value !== "bigint");

function builtIn(name: BuiltInName): JsonSchema {
	if (name === "Date") return { type: "string", format: "date-time", description: name };
	if (name === "URL") return { type: "string", format: "uri", description: name };
	if (isTemporalName(name)) return { type: "string", examples: [temporalExamples[name]], description: name };
	if (NUMBERS.test(name)) return { type: "array", items: { type: "number" }, description: name };
	if (/^Big.*Array$/.test(name)) return { type: "array", items: BIGINT, description: name };
	if (/^(?:Uint8Array|Buffer|ArrayBuffer|DataView)$/.test(name))
		return { type: "string", contentEncoding: "base64", description: name };
	return { description: name };
}
