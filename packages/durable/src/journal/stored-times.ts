/** The times at which a run's sleeps and waits end. Functions say "in three days", so what the first attempt gave counts. */
import { realDate } from "@skein/kernel";
import { valueBytes } from "../stored-record.js";
import type { RunJournal } from "./run-journal.js";
import { findOrder, type JournalEntry } from "./stored-journal.js";

/** Two sleeps whose durations or ends differ by less are the same. */
const TOLERANCE_MS = 5_000;
/** A smaller difference may come from clocks or a slow store. */
const MIN_CHANGE_MS = 60_000;

export class StoredTimes {
	readonly #journal: RunJournal;
	#notes: Map<string | number, JournalEntry> | undefined;
	#isOrdered: ((entry: JournalEntry) => boolean) | undefined;

	constructor(journal: RunJournal) {
		this.#journal = journal;
	}

	/** Returns the time that an earlier attempt has stored, or else stores this one. Both are in milliseconds since 1970. */
	dueOf(name: string | number, time: number): number {
		const note = this.#find(name);
		if (note !== undefined) return Number(valueBytes.toValue(note.bytes));
		void this.#journal.store({ group: "time", name, bytes: valueBytes.ofResult(time) });
		return time;
	}

	/** After `retry --step`, the sleep at a position may be one that only followed from the error. Another sleep gets another name. */
	nameOf(position: string | number, time: number): string | number {
		const note = this.#find(position);
		if (note?.token === undefined || note.since === undefined || this.#isOrdered!(note)) return position;
		const due = Number(valueBytes.toValue(note.bytes));
		const shift = time - due;
		const isSame =
			Math.abs(shift) < TOLERANCE_MS || Math.abs(shift - (realDate() - Date.parse(note.since))) < TOLERANCE_MS;
		return isSame ? position : this.nameOf(`${position} again`, time);
	}

	/** Whether the sleep that is stored under this name is less than half as long as one until `time`, and ends well before it. */
	isMuchShorter(name: string | number, time: number): boolean {
		const note = this.#find(name);
		if (note?.since === undefined) return false;
		const due = Number(valueBytes.toValue(note.bytes));
		return (
			time - due > MIN_CHANGE_MS && time - realDate() > 2 * Math.max(0, due - Date.parse(note.since)) + MIN_CHANGE_MS
		);
	}

	#find(name: string | number): JournalEntry | undefined {
		const { entries } = this.#journal;
		if (entries === undefined) return undefined;
		this.#isOrdered ??= findOrder(entries);
		this.#notes ??= new Map(entries.flatMap((entry) => (entry.group === "time" ? [[entry.name, entry]] : [])));
		return this.#notes.get(name);
	}
}
