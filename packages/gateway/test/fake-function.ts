import { parseTypeText, type TupleModel } from "@skein/macros/types";
import type { ExposedFunction } from "../src/exposed-functions.js";
import { compileReader } from "../src/json/compile-reader.js";
import { MISMATCH, ReadState } from "../src/json/read-state.js";

/** The function `app/f` without a runtime. @param types its parameters, as a tuple */
export function fakeFunction(names: readonly string[], types: string, call?: () => unknown): ExposedFunction {
	const parameters = parseTypeText(types) as TupleModel;
	const read: ExposedFunction["read"] = (json, length, buffers) => {
		const state = new ReadState(length, buffers);
		const args = compileReader(parameters)(json, state);
		if (args === MISMATCH) throw state.error("app/f", names);
		return args as unknown[];
	};
	return { id: "app/f", names, parameters, result: { kind: "string" }, read, call } as unknown as ExposedFunction;
}
