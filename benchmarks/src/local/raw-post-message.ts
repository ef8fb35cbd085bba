/** The lower limit without batching: one message per call, one message per response, and one promise per call. */
import { Worker } from "node:worker_threads";
import type { Caller } from "../harness/contestant.js";
import { PendingReplies } from "../pending-replies.js";

export function open(): Caller {
	const worker = new Worker(new URL("./raw-worker.js", import.meta.url));
	const pending = new PendingReplies();
	worker.on("message", ([slot, sum]: [number, number]) => pending.settle(slot, sum));
	return {
		kind: "calls",
		call: () => {
			const response = pending.add();
			worker.postMessage([pending.slot, 1, 2]);
			return response;
		},
		accepts: (response) => response === 3,
		close: async () => void (await worker.terminate()),
	};
}
