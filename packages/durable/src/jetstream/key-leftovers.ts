/** What an ended run leaves under its id, and the next run or schedule with its key must not inherit. */
import { failedRuns } from "./failed-runs.js";
import { largeValues } from "./large-values.js";
import { findIn, type Located, locatedIn } from "./locate-run.js";
import { noteId } from "./run-notes.js";
import { runOutput } from "./run-output.js";
import type { RunQueue } from "./run-queue.js";
import { runRemains } from "./run-remains.js";

/** The end goes last, because it keeps the other records from being run. */
const STREAMS = ["runs", "waits", "progress", "notes", "ends"] as const;

export interface Leftovers {
	/** Whether they include a journal or a record of the run. */
	readonly hasRun: boolean;
	/** False if the run has ended since they were read, so that there may be more of them. */
	includes(end: Located): boolean;
	/** Returns false, and removes nothing, if the run has failed and is retried or discarded meanwhile. */
	remove(): Promise<boolean>;
}

/**
 * Undefined if there are none. Another call may store its run at any time, so the caller must see that the key is free after this, and before
 * it removes them.
 */
export async function findLeftovers(queue: RunQueue, id: string): Promise<Leftovers | undefined> {
	const [remains, removeOutput, failed, ...others] = await Promise.all([
		runRemains.read(queue, id),
		runOutput.findRemains(queue, id),
		findIn(queue, "failed", id),
		...STREAMS.map((stream) => queue.find(stream, stream === "notes" ? noteId("end", id) : id)),
	]);
	const records = [failed, ...others];
	const hasRun = remains.journal.length > 0 || records.some((record) => record !== undefined);
	if (!hasRun && (remains.lastSignal ?? remains.lastLink ?? removeOutput) === undefined) return undefined;
	return {
		hasRun,
		includes: (end) => records.some((record) => record?.sequence === end.sequence && record.since === end.since),
		async remove() {
			if (failed !== undefined && !(await failedRuns.discard(queue, id, failed))) return false;
			if (failed !== undefined) await largeValues.remove(queue, failed.head);
			await runRemains.remove(queue, remains);
			await removeOutput?.();
			for (const [index, stream] of STREAMS.entries()) {
				const record = others[index];
				if (record === undefined) continue;
				await queue.remove(stream, record);
				if (stream === "notes") await largeValues.remove(queue, locatedIn("ends", id, record).head);
			}
			return true;
		},
	};
}
