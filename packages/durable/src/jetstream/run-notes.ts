/** Small records in the stream `notes`. They do not expire, and 0.3.0 does not read them. `QueueSweep` removes those that are left over. */
import { readRecord, writeRecord } from "../stored-record.js";
import type { RunQueue } from "./run-queue.js";
import { NOTHING, type StreamEnd } from "./streams.js";

export interface Notes {
	/** By the id of a run: the runs that wait for its end. */
	readonly waiters: { readonly runs: readonly string[] };
	/** By the id of a run: a copy of its end, as long as its parent or another caller can continue. */
	readonly end: StreamEnd;
	/** By `unlistedId`: followed by a record that was in `failed` when its run continued. */
	readonly unlisted: { readonly run: string };
	/** By the hash of a signal's key: the number of the signal that counts. */
	readonly key: { readonly run: string; readonly signal: number };
	/** By the id of a request: the signal without a key that it has stored was taken and deleted. */
	readonly taken: { readonly run: string };
	/** By the id of a run: its journal has an entry in the object store. */
	readonly large: { readonly run: string };
	/** By the id of the first run of a key with `reuse` or `debounce`: its latest run. */
	readonly latest: { readonly run: string; readonly generation: number };
	/** By the id of the first run of a key: a call of this kind is deciding what becomes of the key. */
	readonly lock: { readonly kind: "plain" | "reuse" | "cron" };
	/** The ids of all functions, from which the ids of the runs with a key follow. */
	readonly functions: { readonly ids: readonly string[] };
	/** When a node last began a sweep, in milliseconds since 1970. */
	readonly swept: { readonly at: number };
}

export const noteId = (kind: keyof Notes, id: string): string => `${kind}-${id}`;

/** @param failure the number that the record had in `failed` */
export const unlistedId = (id: string, failure: number): string => noteId("unlisted", `${id}-${failure}`);

export const runNotes = {
	async find<Kind extends keyof Notes>(
		queue: RunQueue,
		kind: Kind,
		id: string,
	): Promise<(Notes[Kind] & { readonly sequence: number }) | undefined> {
		const stored = await queue.find("notes", noteId(kind, id));
		return stored && { ...readRecord<Notes[Kind]>(stored.bytes).head, sequence: stored.sequence };
	},

	/** Returns false if the present note is not the one that `sequence` names. 0 means that there must be none. */
	async put<Kind extends keyof Notes>(
		queue: RunQueue,
		kind: Kind,
		id: string,
		note: Notes[Kind],
		sequence?: number,
	): Promise<boolean> {
		return (await queue.put("notes", noteId(kind, id), writeRecord(note, NOTHING), { sequence })) !== undefined;
	},

	/**
	 * Changes a note that others may change at the same time. Returns false if `next` has returned undefined.
	 * @param next returns the new note, or undefined to leave it as it is
	 */
	async change<Kind extends keyof Notes>(
		queue: RunQueue,
		kind: Kind,
		id: string,
		next: (present: Notes[Kind] | undefined) => Notes[Kind] | undefined,
	): Promise<boolean> {
		for (;;) {
			const present = await runNotes.find(queue, kind, id);
			const note = next(present);
			if (note === undefined) return false;
			if (await runNotes.put(queue, kind, id, note, present?.sequence ?? 0)) return true;
		}
	},
};
