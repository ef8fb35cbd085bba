/**
 * What belongs to a run besides its record, and goes when the run cannot go on. The next run with the key uses the same subjects. So
 * the remains are read first, then the caller makes sure that the run is over, and only what was read is removed.
 */
import type { MadeCall } from "../run-records.js";
import { valueBytes } from "../stored-record.js";
import { runEnds } from "./run-ends.js";
import { noteId } from "./run-notes.js";
import type { RunQueue } from "./run-queue.js";
import { type BareEntry, storedJournal } from "./stream-journal.js";
import { inBatches, type Stored } from "./streams.js";

export interface Remains {
	readonly id: string;
	readonly journal: readonly BareEntry[];
	readonly lastSignal: Stored | undefined;
}

export const runRemains = {
	async read(queue: RunQueue, id: string): Promise<Remains> {
		const [journal, lastSignal] = await Promise.all([storedJournal.listBare(queue, id), queue.find("signals", id)]);
		return { id, journal, lastSignal };
	},

	async remove(queue: RunQueue, remains: Remains): Promise<void> {
		const { id, journal, lastSignal } = remains;
		await inBatches(callsOf(remains), ({ run }) => runEnds.removeCopy(queue, run, id));
		const values = journal.flatMap(({ entryValue }) => entryValue ?? []);
		const last = journal.at(-1);
		await Promise.all([
			last && queue.clear("steps", id, { sequence: last.number }),
			lastSignal && queue.clear("signals", id, lastSignal),
		]);
		if (values.length === 0) return;
		for (const value of values) await queue.removeValue("arguments", value);
		const note = await queue.find("notes", noteId("large", id));
		if (note !== undefined) await queue.remove("notes", note);
	},
};

export const callsOf = ({ journal }: Remains): readonly MadeCall[] =>
	journal.flatMap(({ group, failed, bytes }) =>
		group === "call" && failed !== true ? [valueBytes.toValue(bytes) as MadeCall] : [],
	);
