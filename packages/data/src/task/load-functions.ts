/**
 * Gives a task the functions of its steps. A task names them only by id. Its own node knows their modules, so a caller
 * cannot make a thread import anything else.
 */
import { isThenable } from "@skein/kernel";
import { type AnyFunction, findFunctionById, type RegisteredFunction } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import {
	callHere,
	currentService,
	currentTask,
	distributed,
	type NodeService,
	serviceFunctions,
} from "@skein/runtime/seam";
import { invalid } from "../check-arguments.js";
import { decode } from "./blocks.js";
import { checkCode, markLaterThreads } from "./code-hashes.js";
import type { Fold, Refusal, SentFunction, Shuffle, Task } from "./task.js";

export class DataService implements NodeService {
	readonly name = "data";
	readonly functions = serviceFunctions.data;
	readonly runsOn = "main";
	readonly asksAtOnce = true;
	readonly module = import.meta.url;
	runtime: Runtime | undefined;

	start(runtime: Runtime): void {
		this.runtime = runtime;
	}

	async drain(): Promise<void> {}

	async close(): Promise<void> {}
}

/** Returns the first function that the node lacks. */
const loadInThreads = distributed(
	{ id: "skein/data/load", module: import.meta.url, service: "data" },
	async (ids: readonly string[]): Promise<string | undefined> => {
		const missing = ids.find((id) => findUserFunction(id) === undefined);
		if (missing !== undefined) return missing;
		await currentService<DataService>().runtime!.warmUp(...ids.map((id) => findFunctionById(id)!.fn));
		markLaterThreads();
		return undefined;
	},
);

/** @throws SKEIN_FUNCTION_LOAD */
export async function loadFunctions({ input, steps, output, check }: Task): Promise<Refusal | undefined> {
	const { node } = currentTask();
	const ids = [
		...functionsOfShuffle("shuffle" in input ? input.shuffle : undefined),
		...steps.map(({ fn }) => fn),
		...functionsOfShuffle("shuffle" in output ? output.shuffle : undefined),
		...functionsOfFold("fold" in output ? output.fold : undefined),
	].map(({ id }) => id);
	if (ids.some(isMissing)) {
		const missing = await callHere().spawnFn(loadInThreads, ids.filter(isMissing));
		if (missing !== undefined) return { node, missing };
		if (ids.some(isMissing)) return { node };
	}
	const reason = check && (await checkCode(ids, check));
	return reason && { node, ...reason };
}

/** Returns a loaded function with its captured values. */
export function bind({ id, captured, encoded, mustReturn }: SentFunction): AnyFunction {
	const { fn, owner } = findFunctionById(id)!;
	const values = captured.map((value, at) => (encoded.includes(at) ? decode(value as Uint8Array) : value));
	// V8 inlines a function only while each partition calls the same one.
	const bound: AnyFunction = owner === undefined && captured.length === 0 ? fn : fn.bind(owner, ...values);
	return mustReturn === true ? (value: unknown, row: unknown) => requireResult(bound(value, row)) : bound;
}

function requireResult(result: unknown): unknown {
	if (typeof result !== "object")
		throw invalid(
			"reduce",
			`a function returned ${result === undefined ? "nothing" : `a ${typeof result}`}, but the initial value is an object; return the value that it changes`,
		);
	return isThenable(result) ? Promise.resolve(result).then(requireResult) : result;
}

export const functionsOfShuffle = <F>(shuffle: Shuffle<F> | undefined): F[] =>
	shuffle === undefined ? [] : [shuffle.key, ...functionsOfFold(shuffle.fold)];

const functionsOfFold = <F>(fold: Fold<F> | "count" | undefined): F[] =>
	typeof fold === "object" ? [fold.add, fold.merge] : [];

const isMissing = (id: string): boolean => findUserFunction(id)?.isElsewhere !== false;

function findUserFunction(id: string): RegisteredFunction | undefined {
	const entry = findFunctionById(id);
	return entry?.service === undefined ? entry : undefined;
}
