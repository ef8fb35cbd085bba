/**
 * Measures the time from `new Worker` with a module of one line to its first message. The time to end the worker is not
 * measured.
 */
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import type { Caller } from "../harness/contestant.js";

const module = new URL("./bare-cold-worker.js", import.meta.url);

export function open(): Caller {
	let worker: Worker | undefined;
	const end = async (): Promise<void> => void (await worker?.terminate());
	return {
		kind: "calls",
		call: async () => {
			worker = new Worker(module);
			const [response] = await once(worker, "message");
			return response;
		},
		accepts: (response) => response === 3,
		rest: end,
		close: end,
	};
}
