/** Finds out which version of a function a process runs. */
import { createHash } from "node:crypto";
import { existsSync, realpathSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { getEnvironmentData, isMainThread, setEnvironmentData } from "node:worker_threads";
import { findExecutable, lazyImport, mainScript } from "@skein/kernel";
import { findFunctionById } from "@skein/registry";
import { callHere, distributed } from "@skein/runtime/seam";
import type { CodeHash, Refusal, Task } from "./task.js";

/** The same in all threads. Unlike the name of the node, it is known before the runtime has started. */
export const PROCESS_ID = `${hostname()} ${process.pid}`;

const LATE = "skein.data.late";
const isLateThread = getEnvironmentData(LATE) === true;
const isSwapped = trackDirectoryOf(isMainThread ? mainScript() : undefined);
const macros = lazyImport(() => import("@skein/macros"));
/** The files may change while a process runs, but the code that it has loaded does not. */
const hashes = new Map<string, CodeHash>();
/** The functions for which this thread has passed the check of `markLaterThreads`. */
const unedited = new Set<string>();

/** Threads that start from now on read the files again, so they must check that they get the same code as the others. */
export const markLaterThreads = (): void => setEnvironmentData(LATE, true);

/** Empty if the function is not in a module of the project. */
export const hashUsedCode = distributed(
	{ id: "skein/data/hash", module: import.meta.url, service: "data" },
	async (id: string, version: "loaded" | "on disk" = "loaded"): Promise<CodeHash> => {
		const { describeUsedCode } = await macros();
		const module = findFunctionById(id)?.module ?? "";
		// A development server loads an edited module again in all threads.
		const isLoaded = version === "loaded" && !module.includes("?skein-by=");
		if (isLoaded && hashes.has(id)) return hashes.get(id)!;
		// An executable writes its files after its process has started, which is not an edit.
		const mayBeEdited = isLoaded && findExecutable() === undefined;
		const start = mayBeEdited ? { time: performance.timeOrigin, isSwapped: isSwapped() } : undefined;
		const text = describeUsedCode(module, id, start);
		const language = /\.[cm]?tsx?(?:$|\?)/.test(module) ? "ts" : "js";
		const hash = text === undefined ? {} : { [language]: createHash("sha256").update(text).digest("hex") };
		if (isLoaded) hashes.set(id, hash);
		return hash;
	},
);

/** Returns why this thread must not run the functions, if there is a reason. */
export async function checkCode(
	ids: readonly string[],
	{ program, code: allowed }: NonNullable<Task["check"]>,
): Promise<Omit<Refusal, "node"> | undefined> {
	const hashOnNode = (id: string, version: "loaded" | "on disk") => callHere().spawnFn(hashUsedCode, id, version);
	for (const id of isLateThread ? ids.filter((one) => !unedited.has(one)) : []) {
		if (!isDeepStrictEqual(await hashOnNode(id, "loaded"), await hashOnNode(id, "on disk"))) return { edited: id };
		unedited.add(id);
	}
	if (program === PROCESS_ID) return undefined;
	for (const id of ids) if (!hashes.has(id)) hashes.set(id, await hashOnNode(id, "loaded"));
	if (ids.every((id) => isDeepStrictEqual(allowed[id], { ...allowed[id], ...hashes.get(id) }))) return undefined;
	return { code: Object.fromEntries(ids.map((id) => [id, hashes.get(id)!])) };
}

/** Returns a test of whether another directory has taken the place of the file's. */
function trackDirectoryOf(file: string | undefined): () => boolean {
	if (file === undefined || !existsSync(file)) return () => false;
	const directory = dirname(realpathSync.native(file));
	const { ino } = statSync(directory);
	return () => statSync(directory, { throwIfNoEntry: false })?.ino !== ino;
}
