/**
 * What belongs to a run besides its record, and is deleted when the run cannot continue. The next run with the key uses the same subjects. So
 * the remains are read first, then the caller makes sure that the run is over, and only what was read is removed.
 */
import { callsOf } from "../journal/stored-journal.js";
import { runEnds } from "./run-ends.js";
import { runLinks } from "./run-links.js";
import { runSignals } from "./run-messages.js";
import { noteId } from "./run-notes.js";
import type { RunQueue } from "./run-queue.js";
import { type BareEntry, storedJournal } from "./stream-journal.js";
import { inBatches, type Stored } from "./streams.js";

export interface Remains {
	readonly id: string;
	readonly journal: readonly BareEntry[];
	readonly lastSignal: Stored | undefined;
	readonly lastLink: Stored | undefined;
}

export const runRemains = {
	async read(queue: RunQueue, id: string): Promise<Remains> {
		const [journal, lastSignal, lastLink] = await Promise.all([
			storedJournal.listBare(queue, id),
			queue.find("signals", id),
			queue.find("links", id),
		]);
		return { id, journal, lastSignal, lastLink };
	},

	/** Removes the signals that only the journal still marks as taken. Returns the number of its last entry, or 0. */
	async closeJournal(queue: RunQueue, id: string): Promise<number> {
		const journal = await storedJournal.listBare(queue, id);
		const taken = new Set(journal.map(({ signal }) => signal));
		for (const { number } of await runSignals.list(queue, id, 0))
			if (taken.has(number)) await runSignals.take(queue, id, number);
		return journal.at(-1)?.number ?? 0;
	},

	/** Removes the entries up to this number, for a run that has continued as new. */
	async removeJournal(queue: RunQueue, id: string, until: number): Promise<void> {
		const journal = (await storedJournal.listBare(queue, id)).filter(({ number }) => number <= until);
		await runRemains.remove(queue, { id, journal, lastSignal: undefined, lastLink: undefined });
	},

	async remove(queue: RunQueue, remains: Remains): Promise<void> {
		const { id, journal, lastSignal, lastLink } = remains;
		await inBatches(callsOf(journal), ({ run, isOwn }) =>
			isOwn ? runEnds.removeCopy(queue, run) : runEnds.release(queue, run),
		);
		const values = journal.flatMap(({ entryValue }) => entryValue ?? []);
		const last = journal.at(-1);
		await Promise.all([
			last && queue.clear("steps", id, { sequence: last.number }),
			lastSignal && queue.clear("signals", id, lastSignal),
			lastLink && queue.clear("links", id, lastLink),
		]);
		if (values.length === 0) return;
		for (const value of values) await queue.removeValue("arguments", value);
		const note = await queue.find("notes", noteId("large", id));
		if (note !== undefined) await queue.remove("notes", note);
	},
};

/** The journal has the children that a node of 0.3.0 has started, and the links have those that the journal lacks so far. */
export async function ownChildren(queue: RunQueue, remains: Remains): Promise<ReadonlySet<string>> {
	const links = remains.lastLink === undefined ? [] : await runLinks.list(queue, remains.id);
	const called = callsOf(remains.journal).flatMap(({ run, isOwn }) => (isOwn ? [run] : []));
	return new Set([...called, ...links.flatMap(({ child }) => child ?? [])]);
}
