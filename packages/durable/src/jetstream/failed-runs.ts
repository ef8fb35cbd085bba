/** Decides between a retry of a failed run and a call that discards it. Each changes its record in `failed` first, and only one can. */
import { wait } from "@skein/kernel";
import type { Located } from "./locate-run.js";
import type { RunQueue } from "./run-queue.js";
import type { Stored } from "./streams.js";

const POLL_MS = 50;

export const failedRuns = {
	/** Marks the record as that of a retry in progress, and returns it. Undefined if it has changed. */
	async beginRetry(queue: RunQueue, failed: Located): Promise<Located | undefined> {
		const sequence = await queue.put("failed", failed.id, failed.bytes, {
			sequence: failed.sequence,
			isRetrying: true,
		});
		return sequence === undefined ? undefined : { ...failed, sequence, isRetrying: true };
	},

	/**
	 * Removes the record. Returns false if it has changed, and the caller must then remove nothing else. A retry in progress gets the
	 * time of a lease to finish, because its process may be lost.
	 */
	async discard(queue: RunQueue, id: string, failed: Stored): Promise<boolean> {
		const deadline = queue.clock.now() + queue.lease;
		while (failed.isRetrying && queue.clock.now() < deadline) {
			await wait(queue.clock, POLL_MS);
			if ((await queue.find("failed", id))?.sequence !== failed.sequence) return false;
		}
		return queue.remove("failed", failed);
	},
};
