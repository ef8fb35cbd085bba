/**
 * The lower limit for a pool that sends each task and each result as a separate message. It only sends messages, to the
 * worker with fewer tasks. Options: `iterations` of a task.
 */
import { availableParallelism } from "node:os";
import { Worker } from "node:worker_threads";
import type { Caller, ContestantOptions } from "../harness/contestant.js";
import { PendingReplies } from "../pending-replies.js";
import { burn } from "./burn.js";

export function open({ iterations }: ContestantOptions): Caller {
	const module = new URL("./raw-cpu-worker.js", import.meta.url);
	const expected = burn(Number(iterations));
	const pending = new PendingReplies();
	const threads = Array.from({ length: availableParallelism() }, () => ({ worker: new Worker(module), tasks: 0 }));
	for (const thread of threads) {
		thread.worker.on("message", ([slot, result]: [number, number]) => {
			thread.tasks -= 1;
			pending.settle(slot, result);
		});
	}
	return {
		kind: "calls",
		call: () => {
			const response = pending.add();
			const thread = threads.reduce((least, other) => (other.tasks < least.tasks ? other : least));
			thread.tasks += 1;
			thread.worker.postMessage([pending.slot, iterations]);
			return response;
		},
		accepts: (response) => response === expected,
		close: async () => void (await Promise.all(threads.map(({ worker }) => worker.terminate()))),
	};
}
