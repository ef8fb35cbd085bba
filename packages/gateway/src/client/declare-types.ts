/**
 * Writes the types of `client.mjs` for the functions of one program: the allowed arguments, and the results as JSON
 * represents them.
 */
import { type TypeModel, typeText } from "@skein/macros/types";
import type { ExposedFunction } from "../exposed-functions.js";

const HEADER = `/** Written by skein gateway for the functions that it offers. */
export declare class SkeinError extends Error {
	readonly status?: number;
	readonly code?: string;
	readonly pointer?: string;
	readonly retryable?: boolean;
}
export declare function connect(origin?: string, options?: { signal?: AbortSignal; key?: string }): Program;
export interface Program {
	call<K extends keyof Functions>(id: K, ...args: Parameters<Functions[K]>): Promise<ReturnType<Functions[K]>>;
	stream<K extends keyof Streams>(id: K, ...args: Parameters<Streams[K]>): AsyncGenerator<ReturnType<Streams[K]>>;
}
`;

export function declareTypes(functions: readonly ExposedFunction[]): string {
	const writer = new TypeWriter();
	const members = (isStream: boolean): string =>
		functions
			.filter(({ result }) => (result.kind === "stream") === isStream)
			.map((fn) => `${commentOf(fn)}\t${JSON.stringify(fn.id)}: ${writer.signature(fn)};\n`)
			.join("");
	const all = `export interface Functions {\n${members(false)}}\nexport interface Streams {\n${members(true)}}\n`;
	return [HEADER, all, ...writer.aliases].join("");
}

const commentOf = ({ documentation }: ExposedFunction): string =>
	documentation === "" ? "" : `\t/** ${documentation.replaceAll("*/", "*\\/").replaceAll("\n", "\n\t * ")} */\n`;

class TypeWriter {
	/** Recursive types need a name. */
	readonly aliases: string[] = [];
	#names = 0;

	signature({ names, parameters: { items, rest }, result }: ExposedFunction): string {
		const nameOf = (at: number): string =>
			/^[A-Za-z$_][\w$]*$/.test(names[at] ?? "") ? `${names[at]}_` : `argument${at + 1}`;
		const parameters = items.map(
			({ type, optional }, at) => `${nameOf(at)}${optional ? "?" : ""}: ${this.#text(type, false)}`,
		);
		if (rest !== undefined) parameters.push(`...${nameOf(items.length)}: Array<${this.#text(rest, false)}>`);
		return `(${parameters.join(", ")}) => ${this.#text(result.kind === "stream" ? result.item : result, true)}`;
	}

	#text(type: TypeModel, isResult: boolean, enclosing: readonly string[] = []): string {
		const part = (one: TypeModel): string => this.#text(one, isResult, enclosing);
		switch (type.kind) {
			case "array":
				return `Array<${part(type.item)}>`;
			case "set":
				return `${isResult ? "Array" : "Set"}<${part(type.item)}>`;
			case "map":
				return isResult
					? `Array<[${part(type.key)}, ${part(type.value)}]>`
					: `Map<${part(type.key)}, ${part(type.value)}>`;
			case "tuple": {
				const items = type.items.map((one) => (one.optional ? `(${part(one.type)})?` : part(one.type)));
				return `[${[...items, ...(type.rest === undefined ? [] : [`...Array<${part(type.rest)}>`])].join(", ")}]`;
			}
			case "object": {
				const members = type.members.map(
					(one) => `${JSON.stringify(one.name)}${one.optional ? "?" : ""}: ${part(one.type)}`,
				);
				if (type.index !== undefined) members.push(`[key: string]: ${part(type.index)}`);
				return `{ ${members.join("; ")} }`;
			}
			case "union":
				return type.of.map((one) => part(one)).join(" | ");
			case "recursive": {
				this.#names += 1;
				const name = `Type${this.#names}`;
				this.aliases.push(`type ${name} = ${this.#text(type.of, isResult, [name, ...enclosing])};\n`);
				return name;
			}
			case "self":
				return enclosing[type.up] ?? "unknown";
			default:
				return isResult ? inJson(type) : typeText(type);
		}
	}
}

/** The type of what `JSON.parse` returns for a value of this type. */
function inJson(type: TypeModel): string {
	if (type.kind === "undefined") return "null";
	if (type.kind === "bigint" || (type.kind === "literal" && typeof type.value === "bigint")) return "string";
	if (type.kind !== "built-in")
		return type.kind === "value-kind" || type.kind === "unsendable" ? "unknown" : typeText(type);
	if (type.name === "Error") return "{ name: string; message: string }";
	if (/^Big.*Array$/.test(type.name)) return "Array<string>";
	return /^(?!Uint8Array).*\dArray$|^Uint8ClampedArray$/.test(type.name) ? "Array<number>" : "string";
}
