/**
 * A node stores a failure in `failed`, and then its end. If the run continues in between, the record leaves the list. But that node may
 * only be paused, and the server cannot refuse its end. So the record moves to a note, and returns if an end names it.
 */
import { bodyOf, writeRecord } from "../stored-record.js";
import { findIn, findUnlisted, type Located } from "./locate-run.js";
import { unlistedId } from "./run-notes.js";
import type { RunQueue } from "./run-queue.js";
import type { Stored } from "./streams.js";

export const unlistedFailures = {
	/** Moves a record without an end out of `failed`. */
	async add(queue: RunQueue, id: string, failed: Stored): Promise<void> {
		const note = writeRecord({ run: id }, failed.bytes);
		const sequence = await queue.put("notes", unlistedId(id, failed.sequence), note, { sequence: 0 });
		if ((await queue.find("failed", id))?.sequence === failed.sequence) await queue.remove("failed", failed);
		// The run may have ended and been dismissed meanwhile.
		else if (sequence !== undefined) await queue.remove("notes", { sequence });
	},

	/** Lists the run again if its end has come after all. */
	async restore(queue: RunQueue, id: string): Promise<void> {
		const end = await findIn(queue, "ends", id);
		const note = await findUnlisted(queue, end);
		if (note === undefined) return;
		const sequence = await queue.put("failed", id, bodyOf(note.bytes), { sequence: 0 });
		if (sequence === undefined) return;
		// A retry removes the end, and a dismissal the note.
		const isFailed = (await findUnlisted(queue, await findIn(queue, "ends", id)))?.sequence === note.sequence;
		await (isFailed ? queue.remove("notes", note) : queue.remove("failed", { sequence }));
	},

	/** For a run that is dismissed. Call it before `failed` is read, so that either this caller or `restore` sees the other. */
	async discard(queue: RunQueue, run: Located): Promise<void> {
		const note = await findUnlisted(queue, run);
		if (note !== undefined) await queue.remove("notes", note);
	},
};
