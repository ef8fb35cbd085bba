import type { ManifestFunction } from "@skein/macros/types";
import { type ExposedFunction, signatureOf } from "../src/exposed-functions.js";

/** The function `app/f` without a runtime. @param types its parameters, as a tuple */
export function fakeFunction(names: readonly string[], types: string, call?: () => unknown): ExposedFunction {
	const described = { id: "app/f", parameters: { names }, types: { parameters: types, result: "string" } };
	return { ...signatureOf(described as unknown as ManifestFunction), call } as unknown as ExposedFunction;
}
