/** Finds the record that says what has become of a run. */
import { expiredError } from "../join-records.js";
import { unknownRun } from "../run-records.js";
import { readRecord, writeRecord } from "../stored-record.js";
import { noteId, unlistedId } from "./run-notes.js";
import type { RunQueue } from "./run-queue.js";
import type { Stored, StreamEnd, StreamHead } from "./streams.js";

/** The streams that contain whole runs. */
export type RunStream = "runs" | "waits" | "failed" | "ends";

export interface Located extends Stored {
	readonly id: string;
	/** A copy of an end counts as being in `ends`. */
	readonly stream: RunStream;
	/** In `ends`, only the fields of `StreamEnd` are there. */
	readonly head: StreamHead & Partial<Pick<StreamEnd, "status" | "isCopy" | "failedRecord">>;
	readonly body: Uint8Array;
}

export const locatedIn = (stream: RunStream, id: string, stored: Stored): Located => ({
	...stored,
	...readRecord<Located["head"]>(stored.bytes),
	id,
	stream,
});

export async function findIn(queue: RunQueue, stream: RunStream, id: string): Promise<Located | undefined> {
	const stored = await queue.find(stream, id);
	return stored && locatedIn(stream, id, stored);
}

/** The end of a run, or the copy that is retained for its callers. */
export async function findEnd(queue: RunQueue, id: string): Promise<Stored | undefined> {
	const [end, copy] = await Promise.all([queue.find("ends", id), queue.find("notes", noteId("end", id))]);
	return end ?? (copy === undefined || (await isBeforeRetry(queue, id, copy)) ? undefined : copy);
}

/** The note that has the record of a failed run, if it was moved there (`unlisted-failures.ts`). */
export const findUnlisted = async (queue: RunQueue, end: Located | undefined): Promise<Stored | undefined> =>
	end?.head.failedRecord === undefined ? undefined : queue.find("notes", unlistedId(end.id, end.head.failedRecord));

/** A node may store the copy of a failure after the run was retried. It then removes the copy, unless it is interrupted. */
async function isBeforeRetry(queue: RunQueue, id: string, copy: Stored): Promise<boolean> {
	if (readRecord<StreamEnd>(copy.bytes).head.status !== "failed") return false;
	const [failed, ...open] = await Promise.all((["failed", "waits", "runs"] as const).map((one) => queue.find(one, id)));
	return failed === undefined && open.some((record) => record !== undefined);
}

/**
 * A failed run is found in `ends` as long as it has its key, and in `failed` after that.
 * @param reads how often the streams are read. A run is always in one of them, but may move while they are read.
 */
export async function locateRun(queue: RunQueue, id: string, reads = 2): Promise<Located | undefined> {
	const streams = ["ends", "waits", "runs", "failed"] as const;
	for (let read = 1; ; read += 1) {
		const records = await Promise.all(
			streams.map((one) => (one === "ends" ? findEnd(queue, id) : queue.find(one, id))),
		);
		const index = records.findIndex((record) => record !== undefined);
		const found = index < 0 ? undefined : locatedIn(streams[index]!, id, records[index]!);
		if (read >= reads || (found !== undefined && found.stream !== "failed")) return found;
	}
}

/**
 * The record of a run's end, or undefined while the run is open.
 * @throws SKEIN_DURABLE_UNKNOWN
 */
export async function requireEnd(queue: RunQueue, id: string): Promise<Pick<Stored, "bytes"> | undefined> {
	const run = await locateRun(queue, id, 3);
	if (run === undefined) throw unknownRun(id);
	if (run.stream !== "failed") return isOpen(run) ? undefined : run;
	const end: StreamEnd = { status: "failed", function: run.head.function, key: run.head.key };
	return { bytes: writeRecord(end, expiredError(run.head)) };
}

export const isOpen = (run: Located | undefined): boolean => run?.stream === "runs" || run?.stream === "waits";

/** Whether the run is open, or has failed and can be resumed. */
export async function canContinue(queue: RunQueue, id: string): Promise<boolean> {
	const run = await locateRun(queue, id, 3);
	if (run?.stream !== "ends") return run !== undefined;
	if (run.head.status !== "failed") return false;
	if (run.head.isCopy !== true && (await findUnlisted(queue, run)) !== undefined) return true;
	// A retry stores the run before it removes it from `failed`.
	return (await queue.find("failed", id)) !== undefined || isOpen(await locateRun(queue, id));
}
