/** Parses command-line arguments according to a function's parameter types. */
import { SkeinError } from "@skein/kernel";
import { type ManifestFunction, parseTypeText, type TypeModel } from "@skein/macros/types";
import { compileReader } from "./compile-reader.js";
import { parseJson } from "./parse-json.js";
import { MISMATCH, ReadState } from "./read-state.js";

/**
 * Each argument is JSON, or else a string. If the JSON does not match its parameter, it is tried as a string too,
 * because a shell strips the quotes from "42". There is no such fallback for an error inside an object or array, or for
 * a parameter that accepts any value.
 * @throws SKEIN_CONTRACT_VIOLATION, SKEIN_GATEWAY_TYPES
 */
export function readArguments({ id, parameters, types }: ManifestFunction, texts: readonly string[]): unknown[] {
	const type = parseTypeText(types?.parameters ?? "");
	if (type === undefined) throw new SkeinError("SKEIN_GATEWAY_TYPES", `the parameter types of ${id} are not known`);
	const read = compileReader(type);
	/** The errors of the arguments that did not match as JSON, by position. */
	const errors = new Map<number, Error>();
	for (;;) {
		const state = new ReadState(texts.join().length);
		const json = texts.map((text, at) => (errors.has(at) ? text : jsonOrString(text)));
		const values = read(json, state);
		if (values !== MISMATCH) return values as unknown[];
		const { path } = state.mismatch!;
		const at = path[0] as number;
		if (errors.has(at)) throw errors.get(at);
		const error = state.error(id, parameters.names);
		if (path.length > 1 || parameterAt(type, at)?.kind === "any") throw error;
		errors.set(at, error);
	}
}

function parameterAt(parameters: TypeModel, at: number): TypeModel | undefined {
	if (parameters.kind === "tuple") return parameters.items[at]?.type ?? parameters.rest;
	return parameters.kind === "array" ? parameters.item : undefined;
}

function jsonOrString(text: string): unknown {
	try {
		return parseJson(text);
	} catch {
		return text;
	}
}
