/** Decides between a retry of a failed run and a call that discards it. Each marks its record in `failed` first, and only one can. */
import { isSkeinError, wait } from "@skein/kernel";
import type { Located } from "./locate-run.js";
import type { RunQueue } from "./run-queue.js";
import type { Stored } from "./streams.js";

const POLL_MS = 50;

export const failedRuns = {
	/** Marks the record as that of a retry in progress, and returns it. Undefined if it has changed. */
	async beginRetry(queue: RunQueue, failed: Located): Promise<Located | undefined> {
		const sequence = await queue.put("failed", failed.id, failed.bytes, { sequence: failed.sequence, mark: "retry" });
		return sequence === undefined ? undefined : { ...failed, sequence, mark: "retry" };
	},

	/**
	 * Removes the record. Returns false if it has changed, and the caller must then remove nothing else. A retry in progress gets the
	 * time of a lease to finish, because its process may be lost.
	 */
	async discard(queue: RunQueue, id: string, failed: Stored): Promise<boolean> {
		const deadline = queue.clock.now() + queue.lease;
		while (failed.mark === "retry" && queue.clock.now() < deadline) {
			await wait(queue.clock, POLL_MS);
			if ((await queue.find("failed", id))?.sequence !== failed.sequence) return false;
		}
		const sequence = failed.mark === "discard" ? failed.sequence : await markDiscarded(queue, id, failed);
		if (sequence !== undefined) await queue.remove("failed", { sequence });
		return sequence !== undefined;
	},
};

/** Returns the number of the record to remove. Undefined if it has changed. */
async function markDiscarded(queue: RunQueue, id: string, { bytes, sequence }: Stored): Promise<number | undefined> {
	try {
		return await queue.put("failed", id, bytes, { sequence, mark: "discard" });
	} catch (error) {
		// A full server must still let runs be discarded, and it refuses a retry.
		if (!isSkeinError(error, "SKEIN_DURABLE_FULL")) throw error;
		return (await queue.find("failed", id))?.sequence === sequence ? sequence : undefined;
	}
}
