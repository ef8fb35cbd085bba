/** Stores the end of a run, retains it for its parent and other callers, and wakes the runs that wait for it. */
import { realDate } from "@skein/kernel";
import { type EndHead, type RunHead, rankOf } from "../run-records.js";
import type { EndTime, RunEnd } from "../run-store.js";
import { readRecord, writeRecord } from "../stored-record.js";
import { largeValues } from "./large-values.js";
import { canContinue, findEnd, findIn, type Located } from "./locate-run.js";
import { CALLERS, runLinks } from "./run-links.js";
import { noteId, runNotes } from "./run-notes.js";
import type { RunQueue } from "./run-queue.js";
import { definedOf, inBatches, type StreamEnd } from "./streams.js";

export const runEnds = {
	/** Returns false if the run had an end. Call `announce` next. */
	async add(
		queue: RunQueue,
		id: string,
		head: RunHead,
		{ status, bytes, failedRecord }: Pick<RunEnd, "status" | "bytes"> & Pick<StreamEnd, "failedRecord">,
	): Promise<boolean> {
		const { function: name, key, parent, call, generation } = head;
		const end: StreamEnd = { status, function: name, key, ...definedOf({ parent, call, generation, failedRecord }) };
		const record = await largeValues.put(queue, "results", { head: end, body: bytes });
		return queue.add("ends", id, writeRecord(record.head, record.body));
	},

	/** Does what follows from the end of a run. It may be called again. */
	async announce(queue: RunQueue, id: string, { parent, hasOwnKey, call }: RunHead): Promise<void> {
		// A debounced run has a key of its own too, and is known by its call.
		const isShared = hasOwnKey !== true || call !== undefined;
		const [hasCaller] = await Promise.all([isShared && runLinks.hasCaller(queue, id), runEnds.wakeWaiters(queue, id)]);
		// A parent that a node of 0.3.0 has parked is not among the waiters.
		if (parent !== undefined) await wakeRun(queue, parent, ({ awaits }) => awaits === undefined);
		if (hasCaller || (parent !== undefined && (await canContinue(queue, parent)))) await copyEnd(queue, id, parent);
	},

	/** Retains the end of a run for a run that has got it by its key. If there is none yet, `announce` finds the link. */
	async retainFor(queue: RunQueue, id: string, caller: string): Promise<void> {
		await runLinks.add(queue, CALLERS + id, { caller });
		await copyEnd(queue, id, undefined);
	},

	/** Removes the copy of an end, unless the parent or another caller can continue. */
	async release(queue: RunQueue, id: string): Promise<void> {
		// It is read first, because a new caller replaces it, and that copy must stay.
		const copy = await runNotes.find(queue, "end", id);
		if ((await runLinks.hasCaller(queue, id)) || copy === undefined) return;
		if (copy.parent !== undefined && (await canContinue(queue, copy.parent))) return;
		await queue.remove("notes", copy);
		if (copy.value !== undefined && (await runNotes.find(queue, "end", id)) === undefined)
			await largeValues.remove(queue, copy);
	},

	/** @throws SKEIN_DURABLE_UNKNOWN if the result is no longer there */
	async read(queue: RunQueue, bytes: Uint8Array): Promise<RunEnd> {
		const record = readRecord<StreamEnd>(bytes);
		const { status, function: name, isCopy } = record.head;
		return { status, function: name, bytes: await largeValues.get(queue, isCopy ? "arguments" : "results", record) };
	},

	async times(queue: RunQueue, ids: readonly string[]): Promise<readonly EndTime[]> {
		const ends = await inBatches(ids, (id) => findEnd(queue, id));
		return ends.flatMap((end, index) => (end === undefined ? [] : [{ id: ids[index]!, at: Date.parse(end.since) }]));
	},

	async addWaiter(queue: RunQueue, id: string, waiter: string): Promise<void> {
		await runNotes.change(queue, "waiters", id, (note) =>
			note?.runs.includes(waiter) ? undefined : { runs: [...(note?.runs ?? []), waiter] },
		);
	},

	async wakeWaiters(queue: RunQueue, id: string): Promise<void> {
		const note = await runNotes.find(queue, "waiters", id);
		if (note === undefined) return;
		await inBatches(note.runs, (waiter) => wakeRun(queue, waiter));
		await queue.remove("notes", note);
	},

	/**
	 * Removes a record that was written while the run was cancelled, which would outlast the end and revive the run. A cancel calls it
	 * after it has stored the end, and a node after it has stored the record, so one of them sees both.
	 * @returns whether the run is cancelled
	 */
	async removeIfCancelled(queue: RunQueue, stream: "waits" | "failed", id: string): Promise<boolean> {
		const isCancelled = async (): Promise<boolean> => (await findIn(queue, "ends", id))?.head.status === "cancelled";
		if (!(await isCancelled())) return false;
		for (;;) {
			const record = await findIn(queue, stream, id);
			// The next run or schedule with this id is stored after the end was removed.
			if (record === undefined || !(await isCancelled())) return true;
			await queue.remove(stream, record);
			await largeValues.remove(queue, record.head);
		}
	},

	/** A node or a retry was interrupted, and the run has completed since. It would count as failed when its end has expired. */
	async removeStaleFailure(queue: RunQueue, id: string): Promise<void> {
		const failed = await queue.find("failed", id);
		if (failed !== undefined && (await findIn(queue, "ends", id))?.head.status === "completed")
			await queue.remove("failed", failed);
	},

	async removeCopy(queue: RunQueue, id: string): Promise<void> {
		const copy = await runNotes.find(queue, "end", id);
		if (copy === undefined) return;
		await queue.remove("notes", copy);
		await largeValues.remove(queue, copy);
	},
};

/** Lets a parked run continue, or a schedule that waits for its last run. Others stay as they are. */
export async function wakeRun(
	queue: RunQueue,
	id: string,
	isWanted: (run: Located) => boolean = () => true,
): Promise<void> {
	for (;;) {
		const run = await findIn(queue, "waits", id);
		if (run === undefined || !isWanted(run)) return;
		const { head, body, sequence } = run;
		const due = realDate();
		if ((head.isParked !== true && head.owed === undefined) || head.claim !== undefined || head.due! <= due) return;
		if (
			(await queue.put("waits", id, writeRecord({ ...head, due }, body), { sequence, rank: rankOf(head) })) !==
			undefined
		)
			return;
	}
}

async function copyEnd(queue: RunQueue, id: string, parent: string | undefined): Promise<void> {
	const end = await queue.find("ends", id);
	if (end === undefined) return;
	const record = readRecord<EndHead>(end.bytes);
	const { value } = record.head;
	if (value !== undefined) await queue.putValue("arguments", value, await largeValues.get(queue, "results", record));
	await queue.put(
		"notes",
		noteId("end", id),
		writeRecord({ ...record.head, ...definedOf({ parent }), isCopy: true }, record.body),
	);
	// The run may have been retried meanwhile, or its key reused.
	if (Date.parse(end.since) + queue.keep > realDate() && (await queue.find("ends", id))?.sequence !== end.sequence)
		await runEnds.removeCopy(queue, id);
}
