/**
 * The arguments and the journal of a run that has ended well, for those who want to see what happened. They are in the record of
 * its last attempt, in `begun`, which the store keeps as long as the end of the run.
 *
 * K1  short arguments are stored when an attempt begins, so a run without a journal needs no further request.
 */
import type { JournalEntry } from "../journal/stored-journal.js";
import { readRecord, valueBytes, writeRecord } from "../stored-record.js";
import { largeValues } from "./large-values.js";
import type { RunQueue } from "./run-queue.js";
import { NOTHING } from "./streams.js";

/** In bytes. */
const SHORT = 1_024;

export interface Attempt {
	readonly node: string;
	/** 0 for the first one. */
	readonly attempt: number;
	readonly args: Uint8Array;
}

export interface KeptRun extends Omit<Attempt, "node"> {
	readonly journal: readonly JournalEntry[];
}

/** The record in `runs` for which an attempt has begun. Nodes of 0.3.0 do not store this. */
export interface Turn {
	readonly record: number;
	/** How many attempts have begun for that record, including this one. */
	readonly times: number;
}

export interface BegunHead extends Partial<Turn> {
	/** Empty if the record only keeps attempts from beginning, and from storing anything. */
	readonly node: string;
	readonly attempt?: number;
	/** What follows this record. Absent if nothing does. */
	readonly holds?: "arguments" | "journal";
	/** Its name in the server's object store, if it does not follow. */
	readonly value?: string;
}

export const keptRun = {
	/** The record that says that an attempt begins. */
	begun: ({ node, attempt, args }: Attempt, turn?: Turn): Uint8Array =>
		args.length > SHORT
			? writeRecord({ node, attempt, ...turn }, NOTHING)
			: writeRecord({ node, attempt, ...turn, holds: "arguments" }, args),

	/** Whether another attempt has begun after the one with this fencing token, or the run was cancelled. */
	async isReplaced(queue: RunQueue, id: string, token: number): Promise<boolean> {
		return ((await queue.find("begun", id))?.sequence ?? 0) > token;
	},

	/**
	 * Stores what the record of the attempt does not have yet.
	 * @throws SKEIN_DURABLE_FULL, SKEIN_DURABLE_TOO_LARGE
	 */
	async keep(
		queue: RunQueue,
		id: string,
		{ node, attempt, args }: Attempt,
		journal: readonly JournalEntry[],
	): Promise<void> {
		const head: BegunHead = { node, attempt, holds: "journal" };
		const body = valueBytes.ofResult([args, journal]);
		const record = await largeValues.put(queue, "results", { head, body });
		await queue.put("begun", id, writeRecord(record.head, record.body));
	},

	/** Whether `keep` is needed for a run without a journal. */
	isLong: (args: Uint8Array): boolean => args.length > SHORT,

	/** Undefined if a release before 0.3.0 has run it, or if the store had no room. */
	async find(queue: RunQueue, id: string): Promise<KeptRun | undefined> {
		const stored = await queue.find("begun", id);
		const record = stored && readRecord<BegunHead>(stored.bytes);
		if (record?.head.holds === undefined) return undefined;
		const { attempt = 0, holds } = record.head;
		if (holds === "arguments") return { attempt, args: record.body, journal: [] };
		const body = await largeValues.get(queue, "results", record);
		const [args, journal] = valueBytes.toValue(body) as [Uint8Array, JournalEntry[]];
		return { attempt, args, journal };
	},
};
