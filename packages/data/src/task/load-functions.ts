/**
 * Gives a task the functions of its steps. A task names them only by id. Its own node knows their modules, so a caller
 * cannot make a thread import anything else.
 */
import { SkeinError } from "@skein/kernel";
import { type AnyFunction, findFunctionById } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import {
	callHere,
	currentService,
	currentTask,
	distributed,
	type NodeService,
	serviceFunctions,
} from "@skein/runtime/seam";
import type { Fold, SentFunction, Shuffle, Task } from "./task.js";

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

const loadInThreads = distributed(
	{ id: "skein/data/load", module: import.meta.url, service: "data" },
	(ids: readonly string[]): Promise<void> =>
		currentService<DataService>().runtime!.warmUp(...ids.flatMap((id) => findFunctionById(id)?.fn ?? [])),
);

/** @throws SKEIN_FUNCTION_LOAD; SKEIN_FUNCTION_UNKNOWN with the node's name as `details.missingOn` */
export async function loadFunctions({ input, steps, output }: Task): Promise<void> {
	const functions = [
		...functionsOfShuffle("shuffle" in input ? input.shuffle : undefined),
		...steps.map(({ fn }) => fn),
		...functionsOfShuffle("shuffle" in output ? output.shuffle : undefined),
		...functionsOfFold("fold" in output ? output.fold : undefined),
	];
	const missing = functions.map(({ id }) => id).filter(isMissing);
	if (missing.length === 0) return;
	await callHere().spawnFn(loadInThreads, missing);
	const id = missing.find(isMissing);
	if (id === undefined) return;
	const { node } = currentTask();
	const message = `node ${node} does not have ${id}, a function of the dataset; start it with the program's current code`;
	throw new SkeinError("SKEIN_FUNCTION_UNKNOWN", message, { details: { id, missingOn: node } });
}

/** Returns a loaded function with its captured values. */
export function bind({ id, captured }: SentFunction): AnyFunction {
	const { fn, owner } = findFunctionById(id)!;
	return fn.bind(owner, ...captured);
}

export const functionsOfShuffle = <F>(shuffle: Shuffle<F> | undefined): F[] =>
	shuffle === undefined ? [] : [shuffle.key, ...functionsOfFold(shuffle.fold)];

const functionsOfFold = <F>(fold: Fold<F> | "count" | undefined): F[] =>
	typeof fold === "object" ? [fold.add, fold.merge] : [];

function isMissing(id: string): boolean {
	const entry = findFunctionById(id);
	return entry === undefined || entry.isElsewhere || entry.service !== undefined;
}
