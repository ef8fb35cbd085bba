/**
 * Gives a task the functions of its steps. A task names them only by id. Its own node knows their modules, so a caller
 * cannot make a thread import anything else.
 */
import { createHash } from "node:crypto";
import { hostname } from "node:os";
import { isDeepStrictEqual } from "node:util";
import { lazyImport, SkeinError } from "@skein/kernel";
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
import type { CodeHash, Fold, LoadedCode, SentFunction, Shuffle, Task } from "./task.js";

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

const macros = lazyImport(() => import("@skein/macros"));
/** The files may change while a process runs, but the code that it has loaded does not. */
const hashes = new Map<string, CodeHash>();

/** Empty if the function is not in a module of the project. */
export const hashUsedCode = distributed(
	{ id: "skein/data/hash", module: import.meta.url, service: "data" },
	async (id: string): Promise<CodeHash> => {
		const { describeUsedCode } = await macros();
		const module = findFunctionById(id)?.module ?? "";
		const text = hashes.has(id) ? undefined : describeUsedCode(module, id, performance.timeOrigin);
		const language = /\.[cm]?tsx?(?:$|\?)/.test(module) ? "ts" : "js";
		if (text !== undefined) hashes.set(id, { [language]: createHash("sha256").update(text).digest("hex") });
		return hashes.get(id) ?? {};
	},
);

/** The same in all threads. Unlike the name of the node, it is known before the runtime has started. */
export const PROCESS_ID = `${hostname()} ${process.pid}`;

/** False if the two cannot be compared. */
export const isOtherCode = (a: CodeHash, b: CodeHash): boolean => !isDeepStrictEqual({ ...a, ...b }, { ...b, ...a });

async function hashOnNode(id: string): Promise<CodeHash> {
	if (!hashes.has(id)) hashes.set(id, await callHere().spawnFn(hashUsedCode, id));
	return hashes.get(id)!;
}

const isOutdated = async ({ id, code }: SentFunction): Promise<boolean> =>
	code !== undefined && code.node !== currentTask().node && isOtherCode(await hashOnNode(id), code.hash);

/** @throws SKEIN_FUNCTION_LOAD; SKEIN_FUNCTION_UNKNOWN with the node's name as `details.missingOn` */
export async function loadFunctions({ input, steps, output, program }: Task): Promise<LoadedCode[]> {
	const { node } = currentTask();
	const functions = [
		...functionsOfShuffle("shuffle" in input ? input.shuffle : undefined),
		...steps.map(({ fn }) => fn),
		...functionsOfShuffle("shuffle" in output ? output.shuffle : undefined),
		...functionsOfFold("fold" in output ? output.fold : undefined),
	];
	const missing = functions.map(({ id }) => id).filter(isMissing);
	if (missing.length > 0) await callHere().spawnFn(loadInThreads, missing);
	for (const fn of functions) {
		if (!isMissing(fn.id) && !(await isOutdated(fn))) continue;
		const message = `node ${node} does not have this version of ${fn.id}, a function of the dataset; start it with the program's current code`;
		throw new SkeinError("SKEIN_FUNCTION_UNKNOWN", message, { details: { id: fn.id, missingOn: node } });
	}
	if (program === PROCESS_ID) return [];
	return Promise.all(functions.map(async ({ id }) => ({ node, id, hash: await hashOnNode(id) })));
}

/** Returns a loaded function with its captured values. */
export function bind({ id, captured }: SentFunction): AnyFunction {
	const { fn, owner } = findFunctionById(id)!;
	// V8 inlines a function only while each partition calls the same one.
	return owner === undefined && captured.length === 0 ? fn : fn.bind(owner, ...captured);
}

export const functionsOfShuffle = <F>(shuffle: Shuffle<F> | undefined): F[] =>
	shuffle === undefined ? [] : [shuffle.key, ...functionsOfFold(shuffle.fold)];

const functionsOfFold = <F>(fold: Fold<F> | "count" | undefined): F[] =>
	typeof fold === "object" ? [fold.add, fold.merge] : [];

function isMissing(id: string): boolean {
	const entry = findFunctionById(id);
	return entry === undefined || entry.isElsewhere || entry.service !== undefined;
}
