/** Reads the arguments of a command line by the types of a function's parameters. */
import { SkeinError } from "@skein/kernel";
import { type ManifestFunction, parseTypeText } from "@skein/macros/types";
import { compileReader } from "./compile-reader.js";
import { parseJson } from "./parse-json.js";
import { MISFIT, Reading } from "./reading.js";

/**
 * Each argument is JSON, or else a string. One that does not fit as JSON is tried as a string, too, because a shell
 * removes the quotes around "42".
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
		const at = reading.misfit!.path[0] as number;
		if (errors.has(at)) throw errors.get(at);
		errors.set(at, reading.error(id, parameters.names));
	}
}

function jsonOrString(text: string): unknown {
	try {
		return parseJson(text);
	} catch {
		return text;
	}
}
