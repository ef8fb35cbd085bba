/**
 * Describes the functions of a module by its syntax, without a compiler. So a user can call them from a form in a program that
 * was not built. What only a compiler can know counts as any value.
 */

import { readFileSync } from "node:fs";
import { decodeText, isSkeinError } from "@skein/kernel";
import type {
	ParamPattern,
	Statement,
	TSEnumDeclaration,
	TSInterfaceDeclaration,
	TSType,
	TSTypeAnnotation,
} from "oxc-parser";
import { jsonSchema, type ManifestFunction } from "../manifest/manifest.js";
import { nearestPackage } from "../project/nearest-package.js";
import { createSourceResolver } from "../reach/resolve-import.js";
import { scanSource, unregisteredMethods } from "../scan-source.js";
import { type ParsedModule, parseModule } from "../source/parse-module.js";
import { field, forEachChild, type SyntaxNode } from "../source/syntax-node.js";
import type { ItemModel, TupleModel, TypeModel } from "./type-model.js";
import { NotAType, TypeTextReader, typeText } from "./type-text.js";

/** @param file an absolute path */
export function functionsInSource(file: string, code: string): readonly ManifestFunction[] {
	const { name: packageName, folder: packageDirectory } = nearestPackage(file);
	const scanned = scanSource({ code, file, packageName, packageDirectory, leavesStrays: true });
	if (scanned === undefined) return [];
	const { module } = scanned;
	const reader = new SourceReader(module);
	return [...scanned.functions, ...unregisteredMethods(scanned)].flatMap(({ id, name, line, fn, start }) => {
		const node = findNode(module.program, fn.start, fn.end);
		if (node === undefined) return [];
		const given = ((field(node, "params") ?? []) as ParamPattern[])
			.filter((one) => field(one, "name") !== "this")
			.map((one, at) => readParameter(one, at, reader));
		const items = given.filter(({ isRest }) => !isRest).map(({ type, optional }): ItemModel => ({ type, optional }));
		const rest = given.find(({ isRest }) => isRest)?.type;
		const parameters: TupleModel = { kind: "tuple", items, rest: rest?.kind === "array" ? rest.item : rest };
		const result = readResult(node, reader);
		return {
			id,
			name,
			file,
			line,
			contract: "",
			type: `(${given.map(({ name, type }) => `${name}: ${typeText(type)}`).join(", ")}) => ${typeText(result)}`,
			types: { parameters: typeText(parameters), result: typeText(result) },
			parameters: { names: given.map(({ name }) => name), schema: jsonSchema(parameters) },
			result: { schema: jsonSchema(result) },
			options: {},
			documentation: commentAbove(module, start),
		};
	});
}

interface ReadParameter extends ItemModel {
	readonly name: string;
	readonly isRest: boolean;
}

function readParameter(node: ParamPattern, at: number, reader: SourceReader): ReadParameter {
	const isRest = node.type === "RestElement";
	const hasDefault = node.type === "AssignmentPattern";
	const inner = (hasDefault ? field(node, "left") : isRest ? field(node, "argument") : node) as SyntaxNode;
	const written = (field(node, "typeAnnotation") ?? field(inner, "typeAnnotation")) as TSTypeAnnotation | null;
	return {
		name: inner.type === "Identifier" ? String(field(inner, "name")) : `argument${at + 1}`,
		type: written ? reader.read(written.typeAnnotation) : typeOfDefault(field(node, "right") as SyntaxNode | undefined),
		optional: hasDefault || field(inner, "optional") === true,
		isRest,
	};
}

function typeOfDefault(value: SyntaxNode | undefined): TypeModel {
	const kind = value?.type === "Literal" ? typeof field(value, "value") : undefined;
	return kind === "string" || kind === "number" || kind === "boolean" || kind === "bigint" ? { kind } : ANY;
}

function readResult(node: SyntaxNode, reader: SourceReader): TypeModel {
	const written = field(node, "returnType") as TSTypeAnnotation | null;
	const type = written ? reader.read(written.typeAnnotation) : ANY;
	if (type.kind === "stream" || field(node, "generator") !== true) return type;
	return { kind: "stream", item: ANY, returns: undefined, isReadable: false };
}

function findNode(node: SyntaxNode, start: number, end: number): SyntaxNode | undefined {
	const fn = node.type === "MethodDefinition" ? (field(node, "value") as SyntaxNode) : node;
	if (node.start === start && node.end === end && Array.isArray(field(fn, "params"))) return fn;
	let found: SyntaxNode | undefined;
	forEachChild(node, (child) => {
		if (found === undefined && child.start <= start && child.end >= end) found = findNode(child, start, end);
	});
	return found;
}

/** The text of a doc comment that ends where the declaration begins. */
function commentAbove({ comments, code }: ParsedModule, start: number): string {
	const above = comments.findLast(({ type, end }) => type === "Block" && end <= start);
	if (
		above?.value.startsWith("*") !== true ||
		!/^\s*(?:export\s+)?(?:default\s+)?(?:const\s+)?$/.test(code.slice(above.end, start))
	)
		return "";
	const lines = above.value
		.slice(1)
		.split("\n")
		.map((line) => line.replace(/^\s*\*?\s?/, "").trimEnd());
	return lines.join("\n").split(/^@/m, 1)[0]!.trim();
}

export const ANY: TypeModel = { kind: "any", why: "only a compiler can read its type" };
/** A type may be written in terms of itself, and modules may export from each other. */
const MAX_DEPTH = 12;

/** What the readers of all modules share. */
class Modules {
	depth = 0;
	/** The names of the types that are being read, with their files. */
	readonly open = new Set<string>();
	readonly #resolve = createSourceResolver();
	readonly #readers = new Map<string, SourceReader | undefined>();

	/** Undefined if the file is not there, or is not TypeScript. */
	find(specifier: string, from: string): SourceReader | undefined {
		const file = this.#resolve(specifier, from);
		if (file === undefined || !/\.[cm]?tsx?$/.test(file)) return undefined;
		if (!this.#readers.has(file)) this.#readers.set(file, this.#read(file));
		return this.#readers.get(file);
	}

	#read(file: string): SourceReader | undefined {
		try {
			return new SourceReader(parseModule({ file, code: decodeText(readFileSync(file)) }), this);
		} catch (error) {
			// The program runs without a module from which it imports only types.
			if (isSkeinError(error)) return undefined;
			throw error;
		}
	}
}

/**
 * Reads types as they are written, by the syntax of a module and of those from which it imports them. What it does not
 * understand counts as any value.
 */
export class SourceReader extends TypeTextReader {
	readonly #module: ParsedModule;
	readonly #modules: Modules;

	constructor(module: ParsedModule, modules: Modules = new Modules()) {
		super(module.code);
		this.#module = module;
		this.#modules = modules;
	}

	override read(node: TSType): TypeModel {
		if (this.#modules.depth > MAX_DEPTH) return ANY;
		this.#modules.depth += 1;
		try {
			return this.#written(node) ?? super.read(node);
		} catch (error) {
			if (error instanceof NotAType) return ANY;
			throw error;
		} finally {
			this.#modules.depth -= 1;
		}
	}

	#written(node: TSType): TypeModel | undefined {
		if (node.type === "TSArrayType") return { kind: "array", item: this.read(node.elementType) };
		if (node.type === "TSTypeOperator" && node.operator === "readonly") return this.read(node.typeAnnotation);
		if (node.type === "TSVoidKeyword") return { kind: "undefined" };
		if (node.type === "TSIntersectionType") return joinObjects(node.types.map((one) => this.read(one)));
		if (node.type !== "TSTypeReference" || node.typeName.type !== "Identifier") return undefined;
		const { name } = node.typeName;
		const [first, second] = (node.typeArguments?.params ?? []).map((one) => this.read(one));
		const declared = this.#named(name);
		if (declared !== undefined) return first === undefined ? declared : ANY;
		return first && applyBuiltIn(name, first, second);
	}

	/** Undefined if the module neither declares nor imports a type with this name. */
	#named(name: string): TypeModel | undefined {
		const { open } = this.#modules;
		const key = `${this.#module.file} ${name}`;
		if (open.has(key)) return ANY;
		open.add(key);
		try {
			for (const statement of this.#module.program.body) {
				const type = this.#declaredBy(statement, name) ?? this.#importedBy(statement, name);
				if (type !== undefined) return type;
			}
			return undefined;
		} finally {
			open.delete(key);
		}
	}

	#declaredBy(statement: Statement, name: string): TypeModel | undefined {
		const one = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
		if (one?.type === "TSTypeAliasDeclaration" && one.id.name === name) return this.read(one.typeAnnotation);
		if (one?.type === "TSInterfaceDeclaration" && one.id.name === name) return this.#interface(one);
		return one?.type === "TSEnumDeclaration" && one.id.name === name ? readEnum(one) : undefined;
	}

	#importedBy(statement: Statement, name: string): TypeModel | undefined {
		if (statement.type !== "ImportDeclaration") return undefined;
		const one = statement.specifiers.find(({ local }) => local.name === name);
		if (one === undefined) return undefined;
		return (one.type === "ImportSpecifier" && this.#from(statement.source.value, textOf(one.imported))) || ANY;
	}

	/** The type that another module exports under this name. */
	#from(specifier: string, name: string, passed: ReadonlySet<SourceReader> = new Set()): TypeModel | undefined {
		const other = this.#modules.find(specifier, this.#module.file);
		return other === undefined || passed.has(other) ? undefined : other.#exported(name, new Set([...passed, other]));
	}

	#exported(name: string, passed: ReadonlySet<SourceReader>): TypeModel | undefined {
		const { body } = this.#module.program;
		for (const statement of body) {
			if (statement.type !== "ExportNamedDeclaration") continue;
			const local = statement.specifiers.find(({ exported }) => textOf(exported) === name)?.local;
			if (local === undefined) continue;
			const { source } = statement;
			return source === null ? this.#named(textOf(local)) : this.#from(source.value, textOf(local), passed);
		}
		let type = this.#named(name);
		for (const statement of body) {
			if (statement.type === "ExportAllDeclaration" && statement.exported === null)
				type ??= this.#from(statement.source.value, name, passed);
		}
		return type;
	}

	#interface({ body: { body, start, end }, extends: parents }: TSInterfaceDeclaration): TypeModel {
		const inherited = parents.map(({ expression, typeArguments }) =>
			this.read({ type: "TSTypeReference", typeName: expression, typeArguments } as TSType),
		);
		return joinObjects([...inherited, this.read({ type: "TSTypeLiteral", members: body, start, end } as TSType)]);
	}
}

const textOf = (name: { readonly name: string } | { readonly value: string }): string =>
	"name" in name ? name.name : name.value;

/** Of two members with one name, the later one counts. */
function joinObjects(parts: readonly TypeModel[]): TypeModel {
	const objects = parts.filter((one) => one.kind === "object");
	if (objects.length < parts.length) return ANY;
	const members = new Map(objects.flatMap((one) => one.members).map((one) => [one.name, one]));
	return { kind: "object", members: [...members.values()], index: objects.findLast((one) => one.index)?.index };
}

function readEnum({ body: { members } }: TSEnumDeclaration): TypeModel {
	const of: TypeModel[] = [];
	let next = 0;
	for (const { initializer } of members) {
		const value = initializer === null ? next : initializer.type === "Literal" ? initializer.value : undefined;
		if (typeof value !== "string" && typeof value !== "number") return ANY;
		of.push({ kind: "literal", value });
		next = Number(value) + 1;
	}
	return { kind: "union", of };
}

/** Undefined if the language has no such type with parameters. */
function applyBuiltIn(name: string, first: TypeModel, second: TypeModel | undefined): TypeModel | undefined {
	if (name === "Array" || name === "ReadonlyArray") return { kind: "array", item: first };
	if (name === "Promise" || name === "PromiseLike" || name === "Readonly") return first;
	if (name === "Record" && first.kind === "string") return { kind: "object", members: [], index: second };
	if (first.kind !== "object") return undefined;
	if (name === "Partial" || name === "Required")
		return { ...first, members: first.members.map((one) => ({ ...one, optional: name === "Partial" })) };
	if ((name !== "Pick" && name !== "Omit") || second === undefined) return undefined;
	const keys = (second.kind === "union" ? second.of : [second]).map((one) => one.kind === "literal" && one.value);
	if (keys.includes(false)) return ANY;
	return { ...first, members: first.members.filter((one) => keys.includes(one.name) === (name === "Pick")) };
}
