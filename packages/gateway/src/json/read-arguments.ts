/** Reads the arguments of a command line by the types of a function's parameters. */
import { SkeinError } from "@skein/kernel";
import { type ManifestFunction, parseTypeText, type TypeModel } from "@skein/macros/types";
import { compileReader } from "./compile-reader.js";
import { parseJson } from "./parse-json.js";
import { MISFIT, Reading } from "./reading.js";

/**
 * Each argument is JSON, or else a string. One that does not fit as JSON is tried as a string, too, because a shell
 * removes the quotes around "42". That does not apply to a mistake inside an object or a list, or to a parameter that takes
 * anything: the JSON was meant as such there.
 * @throws SKEIN_CONTRACT_VIOLATION, SKEIN_GATEWAY_TYPES
 */
export function readArguments({ id, parameters, types }: ManifestFunction, texts: readonly string[]): unknown[] {
	const type = parseTypeText(types?.parameters ?? "");
	if (type === undefined) throw new SkeinError("SKEIN_GATEWAY_TYPES", `the parameter types of ${id} are not known`);
	const read = compileReader(type);
	/** Why arguments did not fit as JSON, by their position. */
	const errors = new Map<number, Error>();
	for (;;) {
		const reading = new Reading(texts.join().length);
		const json = texts.map((text, at) => (errors.has(at) ? text : jsonOrString(text)));
		const values = read(json, reading);
		if (values !== MISFIT) return values as unknown[];
		const { path } = reading.misfit!;
		const at = path[0] as number;
		if (errors.has(at)) throw errors.get(at);
		const error = reading.error(id, parameters.names);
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
