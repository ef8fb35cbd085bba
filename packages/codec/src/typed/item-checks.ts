/** The contract checks for the items and results of a map, which travel in the generic encoding. */
import { withCycles } from "./check-graph.js";
import type { GeneratedCodec } from "./function-codec.js";
import { contractViolation } from "./violation.js";

/**
 * Returns a check that throws SKEIN_CONTRACT_VIOLATION.
 * @param skip how many of the first arguments need no check. The captured variables are the same for all items.
 */
export function createArgumentsCheck(
	id: string,
	generated: GeneratedCodec,
	skip: number,
): (args: readonly unknown[]) => void {
	const find = withCycles(id, (args: readonly unknown[]) => generated.checkArguments(args, skip));
	return (args) => {
		const found = find(args);
		if (found === undefined) return;
		throw contractViolation(id, found.argument === 0 ? "arguments" : `argument ${found.argument}`, found);
	};
}

/** Returns a check that gives the error for a result which does not have its type, and undefined otherwise. */
export function createResultCheck(id: string, generated: GeneratedCodec): (value: unknown) => Error | undefined {
	const find = withCycles(id, generated.checkResult);
	return (value) => {
		const found = find(value);
		return found && contractViolation(id, "result", found);
	};
}
