/**
 * The arguments and the journal of a run that has completed, retained for inspection and replay. They are in the record of
 * its last attempt, in `begun`, which the store keeps as long as the end of the run.
 *
 * K1  short arguments are stored when an attempt begins, so a run without a journal needs no further request.
 */
import { realDate } from "@skein/kernel";
import type { JournalEntry } from "../journal/stored-journal.js";
import type { ClaimedRun } from "../run-store.js";
import { readRecord, valueBytes, writeRecord } from "../stored-record.js";
import { largeValues } from "./large-values.js";
import type { RunQueue } from "./run-queue.js";
import { NOTHING, type StreamHead } from "./streams.js";
import type { TakenRun, UseQueue } from "./taken-run.js";

const MAX_INLINE_ARGS_BYTES = 1_024;

export interface Attempt {
	readonly node: string;
	/** 0 for the first one. */
	readonly attempt: number;
	readonly args: Uint8Array;
	readonly turn?: Turn;
}

export interface RetainedRun extends Omit<Attempt, "node" | "turn"> {
	readonly journal: readonly JournalEntry[];
}

/** The record in `runs` for which an attempt has begun. Nodes of 0.3.0 do not store this. */
export interface Turn {
	readonly record: number;
	/** How often that record had been given to a node. */
	readonly delivery: number;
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

export const retainedRun = {
	/** The record that says that an attempt begins. */
	begun: ({ node, attempt, args, turn }: Attempt): Uint8Array =>
		args.length > MAX_INLINE_ARGS_BYTES
			? writeRecord({ node, attempt, ...turn }, NOTHING)
			: writeRecord({ node, attempt, ...turn, holds: "arguments" }, args),

	/** The fencing token of the latest attempt, or 0. Undefined if that attempt belongs to a later delivery of the same record. */
	async lastToken(queue: RunQueue, { id, sequence, deliveries }: TakenRun): Promise<number | undefined> {
		const begun = await queue.find("begun", id);
		if (begun === undefined) return 0;
		const { record, delivery = 0 } = readRecord<BegunHead>(begun.bytes).head;
		return record === sequence && delivery > deliveries ? undefined : begun.sequence;
	},

	/**
	 * Whether another attempt has begun after the one with this fencing token, or the run was cancelled.
	 * @param mayRun decides if the record has expired, as it does during a long attempt and after the end of the run
	 */
	async isReplaced(queue: RunQueue, id: string, token: number, mayRun: () => Promise<boolean>): Promise<boolean> {
		const last = await queue.find("begun", id);
		return last === undefined ? !(await mayRun()) : last.sequence > token;
	},

	/**
	 * Stores what the record of the attempt does not have yet.
	 * @throws SKEIN_DURABLE_FULL, SKEIN_DURABLE_TOO_LARGE
	 */
	async keep(
		queue: RunQueue,
		id: string,
		{ node, attempt, args, turn }: Attempt,
		journal: readonly JournalEntry[],
	): Promise<void> {
		const head: BegunHead = { node, attempt, ...turn, holds: "journal" };
		const body = valueBytes.ofResult([args, journal]);
		const record = await largeValues.put(queue, "results", { head, body });
		await queue.put("begun", id, writeRecord(record.head, record.body));
	},

	/** Whether `keep` is needed for a run without a journal. */
	isLong: (args: Uint8Array): boolean => args.length > MAX_INLINE_ARGS_BYTES,

	/** Undefined if a release before 0.3.0 has run it, or if the store was full. */
	async find(queue: RunQueue, id: string): Promise<RetainedRun | undefined> {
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

/** How many of the earlier deliveries of a record were attempts. */
export async function countLosses(
	queue: RunQueue,
	{ id, deliveries, sequence, queuedAt }: Pick<TakenRun, "id" | "deliveries" | "sequence" | "queuedAt">,
): Promise<number> {
	// A node claims a run in `waits` only to begin it.
	if (queuedAt === undefined) return deliveries - 1;
	const begun = await queue.find("begun", id);
	// With such a short retention, the record of a lost attempt expires before the next delivery.
	if (begun === undefined)
		return queue.keep < 2 * queue.lease && realDate() - queuedAt > queue.keep ? deliveries - 1 : 0;
	const { record, times = 0 } = readRecord<BegunHead>(begun.bytes).head;
	if (record !== undefined) return record === sequence ? times : 0;
	// A node of 0.3.0 has begun it.
	return Date.parse(begun.since) >= queuedAt ? deliveries - 1 : 0;
}

/** Queues a run again with `mayHaveOldChildren` if its lost attempt was on a node of 0.3.0. Returns whether it did. */
export async function markOldChildren(run: ClaimedRun, use: UseQueue): Promise<boolean> {
	if (run.head.generation === undefined || "mayHaveOldChildren" in run.head) return false;
	const begun = await use((queue) => queue.find("begun", run.id));
	const last = begun && readRecord<BegunHead>(begun.bytes).head;
	if (last === undefined || last.node === "" || last.record !== undefined) return false;
	const marked: StreamHead = { ...run.head, mayHaveOldChildren: true };
	await run.sleep(marked, 0);
	return true;
}
