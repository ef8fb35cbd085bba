/** Writes a type model as text in TypeScript's syntax, and reads such text back. */

import { CLASS_KIND } from "@skein/kernel";
import { parseSync, type TSTupleElement, type TSType } from "oxc-parser";
import {
	type BuiltInName,
	builtInNames,
	type ItemModel,
	type LiteralValue,
	type MemberModel,
	type TypeModel,
} from "./type-model.js";

const IDENTIFIER = /^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u;

export function typeText(type: TypeModel): string {
	switch (type.kind) {
		case "any":
			return "unknown";
		case "undefined":
		case "null":
		case "boolean":
		case "number":
		case "bigint":
			return type.kind;
		case "string":
			return type.template ?? "string";
		case "literal":
			return literalText(type.value);
		case "array":
			return `Array<${typeText(type.item)}>`;
		case "set":
			return `Set<${typeText(type.item)}>`;
		case "stream":
			return `${type.isReadable ? "ReadableStream" : "AsyncGenerator"}<${[type.item, ...(type.returns === undefined ? [] : [type.returns])].map(typeText).join(", ")}>`;
		case "map":
			return `Map<${typeText(type.key)}, ${typeText(type.value)}>`;
		case "tuple": {
			const rest = type.rest === undefined ? [] : [`...Array<${typeText(type.rest)}>`];
			return `[${[...type.items.map(itemText), ...rest].join(", ")}]`;
		}
		case "object": {
			const index = type.index === undefined ? [] : [`[key: string]: ${typeText(type.index)}`];
			const members = [...type.members.map(memberText), ...index];
			return members.length === 0 ? "{}" : `{ ${members.join("; ")} }`;
		}
		case "built-in":
			return type.name;
		case "union":
			return type.of.map(typeText).join(" | ");
		case "recursive":
			return `Recursive<${typeText(type.of)}>`;
		case "self":
			return `Self<${type.up}>`;
		case "value-kind":
			return `ValueKind<${JSON.stringify(type.tag)}>`;
		case "unsendable":
			return `Unsendable<${JSON.stringify(type.what)}>`;
	}
}

const SENDABLE_CLASS = new RegExp(`ValueKind<"${CLASS_KIND}([^"]+)">`, "g");

/** The text for an error message, which calls a sendable class by its name. It cannot be read back. */
export const displayText = (type: TypeModel): string => typeText(type).replace(SENDABLE_CLASS, "$1");

export function literalText(value: LiteralValue): string {
	if (typeof value === "bigint") return `${value}n`;
	return typeof value === "string" ? JSON.stringify(value) : String(value);
}

/** Source text of an expression that is true if the variable has the value. */
export const literalTest = (variable: string, value: LiteralValue): string =>
	Number.isNaN(value) ? `Number.isNaN(${variable})` : `${variable} === ${literalText(value)}`;

export const memberName = (name: string): string => (IDENTIFIER.test(name) ? name : JSON.stringify(name));

function itemText({ type, optional }: ItemModel): string {
	const text = typeText(type);
	if (!optional) return text;
	return type.kind === "union" ? `(${text})?` : `${text}?`;
}

const memberText = ({ name, type, optional }: MemberModel): string =>
	`${memberName(name)}${optional ? "?" : ""}: ${typeText(type)}`;

const PREFIX = "type T = ";
/** This also matches strings and templates, so that it does not match inside them. */
const MINUS_INFINITY = /"(?:[^"\\]|\\.)*"|`(?:[^`\\]|\\.)*`|-Infinity/g;

/** Stands for a line break in a template. TypeScript never writes one this way. */
const LINE_BREAK = "\\u000A";

/** For a file in which lines and their indentation have a meaning. `parseTypeText` reads this, too. */
export const typeLine = (type: TypeModel): string => typeText(type).replaceAll("\n", LINE_BREAK);

/**
 * Turns the text of a type back into a model. `typeText` writes such text, and locks contain it.
 * `undefined` for text that is not such a type.
 */
export function parseTypeText(text: string): TypeModel | undefined {
	// The syntax of types has no `-Infinity`, but it has numbers that overflow.
	const code = PREFIX + text.replace(MINUS_INFINITY, (found) => (found[0] === "-" ? "-1e999" : found));
	const node = parseType(code);
	if (node === undefined) return undefined;
	try {
		return new TypeTextReader(code).read(node);
	} catch (error) {
		if (error instanceof NotAType) return undefined;
		throw error;
	}
}

function parseType(code: string): TSType | undefined {
	const { program, errors } = parseSync("type.ts", code);
	const [statement, more] = program.body;
	const isType = errors.length === 0 && more === undefined && statement?.type === "TSTypeAliasDeclaration";
	return isType ? statement.typeAnnotation : undefined;
}

export class NotAType extends Error {}

const KEYWORDS: Readonly<Record<string, TypeModel>> = {
	TSUnknownKeyword: { kind: "any", why: "recorded as unknown" },
	TSUndefinedKeyword: { kind: "undefined" },
	TSNullKeyword: { kind: "null" },
	TSBooleanKeyword: { kind: "boolean" },
	TSNumberKeyword: { kind: "number" },
	TSBigIntKeyword: { kind: "bigint" },
	TSStringKeyword: { kind: "string" },
};

/** Throws `NotAType` for everything that `typeText` does not write. */
export class TypeTextReader {
	readonly #code: string;

	constructor(code: string) {
		this.#code = code;
	}

	read(node: TSType): TypeModel {
		const keyword = KEYWORDS[node.type];
		if (keyword !== undefined) return keyword;
		switch (node.type) {
			case "TSParenthesizedType":
				return this.read(node.typeAnnotation);
			case "TSLiteralType":
				return node.literal.type === "TemplateLiteral" ? this.#template(node) : this.#literal(node);
			case "TSTemplateLiteralType":
				return this.#template(node);
			case "TSUnionType":
				return { kind: "union", of: node.types.map((one) => this.read(one)) };
			case "TSTupleType":
				return this.#tuple(node.elementTypes);
			case "TSTypeLiteral":
				return this.#object(node);
			case "TSTypeReference":
				return this.#reference(node);
			default:
				throw new NotAType();
		}
	}

	#template({ start, end }: TSType): TypeModel {
		const text = this.#code
			.slice(start, end)
			.replace(/\\(?:u000A|.)/g, (found) => (found === LINE_BREAK ? "\n" : found));
		return text.includes("${") ? { kind: "string", template: text } : { kind: "literal", value: text.slice(1, -1) };
	}

	#literal({ literal }: Extract<TSType, { type: "TSLiteralType" }>): TypeModel {
		if (literal.type === "UnaryExpression" && literal.argument.type === "Literal") {
			const { value } = literal.argument;
			if (typeof value === "number" || typeof value === "bigint") return { kind: "literal", value: -value };
		}
		if (literal.type !== "Literal") throw new NotAType();
		const { value } = literal;
		if (value === null || typeof value === "object") throw new NotAType();
		return { kind: "literal", value };
	}

	#tuple(elements: readonly TSTupleElement[]): TypeModel {
		const items: ItemModel[] = [];
		let rest: TypeModel | undefined;
		for (const element of elements) {
			if (rest !== undefined) throw new NotAType();
			if (element.type === "TSOptionalType") items.push({ type: this.read(element.typeAnnotation), optional: true });
			else if (element.type === "TSRestType") rest = this.#itemOf(element.typeAnnotation as TSType);
			else items.push({ type: this.read(element as TSType), optional: false });
		}
		return { kind: "tuple", items, rest };
	}

	#itemOf(node: TSType): TypeModel {
		const array = this.read(node);
		if (array.kind !== "array") throw new NotAType();
		return array.item;
	}

	#object({ members }: Extract<TSType, { type: "TSTypeLiteral" }>): TypeModel {
		let index: TypeModel | undefined;
		const listed = members.flatMap((member) => {
			if (member.type === "TSIndexSignature") {
				index = this.read(member.typeAnnotation.typeAnnotation);
				return [];
			}
			if (member.type !== "TSPropertySignature" || member.typeAnnotation === null) throw new NotAType();
			const { key } = member;
			const name = key.type === "Identifier" ? key.name : key.type === "Literal" ? String(key.value) : undefined;
			if (name === undefined) throw new NotAType();
			return [{ name, type: this.read(member.typeAnnotation.typeAnnotation), optional: member.optional === true }];
		});
		return { kind: "object", members: listed, index };
	}

	#reference({ typeName, typeArguments }: Extract<TSType, { type: "TSTypeReference" }>): TypeModel {
		const name = this.#code.slice(typeName.start, typeName.end);
		const given = typeArguments?.params ?? [];
		const type = (at: number): TypeModel => {
			const one = given[at];
			if (one === undefined) throw new NotAType();
			return this.read(one);
		};
		const literal = (): string | number => {
			const one = type(0);
			if (one.kind !== "literal" || (typeof one.value !== "string" && typeof one.value !== "number"))
				throw new NotAType();
			return one.value;
		};
		if (name === "Infinity" || name === "NaN") return { kind: "literal", value: Number(name) };
		if (name === "Array") return { kind: "array", item: type(0) };
		if (name === "Set") return { kind: "set", item: type(0) };
		if (name === "Map") return { kind: "map", key: type(0), value: type(1) };
		if (name === "AsyncGenerator" || name === "ReadableStream") {
			const returns = given.length > 1 ? type(1) : undefined;
			return { kind: "stream", item: type(0), returns, isReadable: name === "ReadableStream" };
		}
		if (name === "Recursive") return { kind: "recursive", of: type(0) };
		if (name === "Self") return { kind: "self", up: Number(literal()) };
		if (name === "ValueKind") return { kind: "value-kind", tag: String(literal()) };
		if (name === "Unsendable") return { kind: "unsendable", what: String(literal()) };
		if (given.length === 0 && (builtInNames as readonly string[]).includes(name)) {
			return { kind: "built-in", name: name as BuiltInName };
		}
		throw new NotAType();
	}
}

const OTHER_BASES = "0[xX][\\da-fA-F]+|0[oO][0-7]+|0[bB][01]+";

const HOLES: Readonly<Record<string, string>> = {
	string: "[\\s\\S]*",
	any: "[\\s\\S]*",
	number: `\\s*(?:[+-]?(?:\\d[\\d_]*\\.?\\d*|\\.\\d+)(?:[eE][+-]?\\d+)?|${OTHER_BASES})\\s*|Infinity|-Infinity|NaN`,
	bigint: `-?(?:\\d+|${OTHER_BASES})`,
	boolean: "true|false",
	null: "null",
	undefined: "undefined",
};

/** Writes the regular expression for a template literal type, as source text. */
export function templatePattern(template: string): string {
	const code = PREFIX + template;
	const node = parseType(code);
	if (node?.type !== "TSTemplateLiteralType") return `/^${HOLES.string}$/`;
	const holes = node.types.map(({ start, end }) => hole(code.slice(start, end)));
	return `/^${node.quasis.map(({ value }, at) => escaped(value.cooked ?? "") + (holes[at] ?? "")).join("")}$/`;
}

/** A placeholder of an unknown type accepts every string. */
function hole(type: string): string {
	const options = type.split("|").map((one) => {
		const name = one.trim();
		const literal = /^"((?:[^"\\])*)"$/.exec(name)?.[1];
		return literal === undefined ? (HOLES[name] ?? HOLES.string) : escaped(literal);
	});
	return `(?:${options.join("|")})`;
}

const escaped = (text: string): string =>
	text
		.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&")
		.replace(/[^ -~]/g, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, "0")}`);
