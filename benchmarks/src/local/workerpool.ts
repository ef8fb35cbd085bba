/** Measures `exec` of workerpool with one thread. Its worker runs this file, too. */
import { fileURLToPath } from "node:url";
import { isMainThread } from "node:worker_threads";
import { pool, worker } from "workerpool";
import type { Caller } from "../harness/contestant.js";

export function open(): Caller {
	const threads = pool(fileURLToPath(import.meta.url), { minWorkers: 1, maxWorkers: 1, workerType: "thread" });
	return {
		kind: "calls",
		call: () => threads.exec("add", [1, 2]) as PromiseLike<unknown>,
		accepts: (response) => response === 3,
		close: async () => void (await threads.terminate()),
	};
}

if (!isMainThread) worker({ add: (a: number, b: number): number => a + b });
