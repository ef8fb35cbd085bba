/** `skein call my-app/fib 30` calls a function of a running node and prints the result. */

import { isSkeinError, KeepAlive, type NodeView, nearestName } from "@skein/kernel";
import { registerFunction } from "@skein/registry";
import { parseValue } from "../internal/parse-value.js";
import { askCluster, CLUSTER_FLAGS } from "./ask-cluster.js";
import { listOf, parseFlags, UsageError } from "./parse-flags.js";
import { formatValue, plainText, printError, printJson, printValue } from "./terminal.js";

const FLAGS = {
	...CLUSTER_FLAGS,
	timeout: { type: "string", help: "timeout of the call; default 30s" },
	entry: {
		type: "string",
		multiple: true,
		help: "a module that declares the function; its parameter types turn JSON into bigint, Date, Map and Set",
	},
	json: { type: "boolean", help: "print the result as JSON" },
} as const;

const USAGE = "usage: skein call <function> [arguments] [options]; each argument is JSON, or else a string";

export async function callCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, FLAGS, USAGE);
	const [id, ...texts] = positionals;
	if (id === undefined) throw new UsageError(`missing function id\n${USAGE}`);
	const entries = listOf(flags.entry);
	const values = entries.length === 0 ? texts.map(parseValue) : await readTypedArguments(entries, id, texts);
	return askCluster(flags, async ({ runtime, nodes, silence }) => {
		if (nodes.length === 0) throw new UsageError(silence);
		requireOffered(nodes, id);
		const options = { timeout: (flags.timeout as string | undefined) ?? "30s" };
		const fn = registerFunction((..._args: unknown[]): unknown => undefined, { id, options });
		let result: unknown;
		try {
			result = await runtime.spawnFn(fn, ...values);
		} catch (error) {
			if (isSkeinError(error)) throw error;
			// This is the task's own error, and its stack is that of the function and not of this tool.
			const text = error instanceof Error ? error.stack : error;
			printError(typeof text === "string" ? text : formatValue(error));
			return 1;
		}
		printResult(result, flags.json === true);
		return 0;
	});
}

function requireOffered(nodes: readonly NodeView[], id: string): void {
	const offered = new Set(nodes.flatMap((node) => [...(node.functions ?? [])]));
	if (offered.has(id)) return;
	if (offered.size === 0)
		throw new UsageError(`no node offers any function: ${nodes.map(({ name }) => name).join(", ")}`);
	const nearest = nearestName(id, [...offered]);
	const known = [...offered].sort().map(plainText).join("\n  ");
	throw new UsageError(
		`no node has a function "${id}"${nearest === undefined ? "" : `; did you mean "${nearest}"?`}\n  ${known}`,
	);
}

/**
 * Reads the arguments by the types of the function's parameters, as the gateway does.
 * @throws UsageError, SKEIN_CONTRACT_VIOLATION
 */
async function readTypedArguments(
	entries: readonly string[],
	id: string,
	texts: readonly string[],
): Promise<unknown[]> {
	const [{ entryFile }, { knownFunctions }, { findTypes, readArguments }] = await Promise.all([
		import("./offer-entries.js"),
		import("@skein/macros"),
		import("@skein/gateway"),
	]);
	const files = entries.map(entryFile);
	const declared = knownFunctions(files).functions.filter((one) => one.id === id);
	// The thread that reads the types does not keep the process alive.
	const alive = new KeepAlive();
	alive.hold();
	const types = await findTypes(files, declared, { orWritten: true }).finally(() => alive.close());
	const typed = types.find((one) => one.id === id);
	if (typed === undefined) throw new UsageError(`${id} is not declared in ${entries.join(", ")} or its imports`);
	return readArguments(typed, texts);
}

export function printResult(result: unknown, asJson: boolean): void {
	if (asJson) printJson(result, undefined, { warnsOfLosses: true });
	else printValue(result);
}
