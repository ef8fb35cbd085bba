/**
 * The journal of a run in the stream `steps`.
 *
 * P1  only the latest attempt adds to it. An attempt names the last record that it knows, and a later attempt has begun by
 *     adding one.
 */
import {
	awaitedRun,
	type EntryGroup,
	type JournalEntry,
	type NewEntry,
	splitEntries,
	staleTimers,
} from "../journal/stored-journal.js";
import { readRecord, writeRecord } from "../stored-record.js";
import { largeValues } from "./large-values.js";
import { runNotes } from "./run-notes.js";
import type { RunQueue } from "./run-queue.js";
import { NOTHING } from "./streams.js";

export interface JournalOpening {
	/** The fencing token of the attempt. */
	readonly token: number;
	/** Whether it is the first attempt. */
	readonly isFirst: boolean;
	/** If it is not 0, only later entries are read, and nothing is tried again. */
	readonly after?: number;
	readonly retryChild?: (run: string) => Promise<void>;
}

interface EntryHead extends Omit<JournalEntry, "number" | "bytes" | "group" | "since"> {
	readonly group?: EntryGroup;
	/** The name of its bytes in the object store, if they do not follow. */
	readonly entryValue?: string;
	/** The real group and name of an entry that is stored as a `time` without a name, which 0.3.0 ignores. */
	readonly as?: readonly [EntryGroup, string | number];
}

const NEW_GROUPS: ReadonlySet<EntryGroup> = new Set<EntryGroup>(["send", "child", "retry", "wrote", "threw", "unseen"]);

/** An entry without the bytes that are in the object store. */
export type BareEntry = JournalEntry & Pick<EntryHead, "entryValue">;

export const storedJournal = {
	async listBare(queue: RunQueue, run: string, after = 0): Promise<readonly BareEntry[]> {
		const records = await queue.list("steps", Number.POSITIVE_INFINITY, { id: run, after });
		return records.map(({ sequence, since, bytes }) => {
			const {
				head: { as, ...head },
				body,
			} = readRecord<EntryHead>(bytes);
			// Without a group, a name is that of a step, and a number that of a sleep whose end is reported.
			const group = head.group ?? (typeof head.name === "string" ? "step" : "time");
			return { ...head, group: as?.[0] ?? group, name: as?.[1] ?? head.name, number: sequence, since, bytes: body };
		});
	},

	/** @throws SKEIN_DURABLE_UNKNOWN if the bytes of an entry are no longer there */
	async fill(queue: RunQueue, entries: readonly BareEntry[]): Promise<JournalEntry[]> {
		const whole: JournalEntry[] = [];
		for (const { entryValue: value, ...entry } of entries) {
			const head = value === undefined ? {} : { value };
			whole.push({ ...entry, bytes: await largeValues.get(queue, "arguments", { head, body: entry.bytes }) });
		}
		return whole;
	},

	async list(queue: RunQueue, run: string): Promise<readonly JournalEntry[]> {
		return storedJournal.fill(queue, await storedJournal.listBare(queue, run));
	},

	/**
	 * What is stored so far, without what is tried again. From now on, no earlier attempt can add anything.
	 * @param retryChild called with each run whose error is tried again, before that error is removed
	 */
	async open(
		queue: RunQueue,
		run: string,
		{ token, isFirst, after = 0, retryChild }: JournalOpening,
	): Promise<readonly JournalEntry[]> {
		const entries = [...(await storedJournal.listBare(queue, run, after))];
		while (!isFirst || entries.length > 0) {
			const last = entries.at(-1)?.number ?? after;
			const begun = { group: "attempt", name: token, bytes: NOTHING } as const;
			const number = await storedJournal.add(queue, run, { ...begun, token }, last);
			const { kept, again } = after > 0 ? { kept: entries, again: [] } : splitEntries(entries);
			if (number !== undefined) {
				for (const { group, name } of again) if (group === "run") await retryChild?.(awaitedRun({ name }));
				await storedJournal.remove(queue, again);
				return [...(await storedJournal.fill(queue, kept)), { ...begun, token, number }];
			}
			const later = await storedJournal.listBare(queue, run, last);
			// The run has ended, and its journal was removed.
			if (later.length === 0) return storedJournal.fill(queue, kept);
			entries.push(...later);
		}
		return entries;
	},

	/**
	 * Returns the number of the entry. Undefined if a later attempt has begun.
	 * @param last the number of the last entry that this attempt knows
	 * @throws SKEIN_DURABLE_TOO_LARGE, SKEIN_DURABLE_FULL
	 */
	async add(
		queue: RunQueue,
		run: string,
		given: NewEntry & { readonly token: number },
		last: number,
	): Promise<number | undefined> {
		const disguise = NEW_GROUPS.has(given.group) ? { group: "time", name: "", as: [given.group, given.name] } : {};
		const { bytes, group, ...entry } = { ...given, ...disguise };
		// Releases before 0.3.0 read what they can: results of steps, and the ends of sleeps.
		const isOld = entry.failed !== true && (group === "step" || (group === "time" && typeof entry.name === "number"));
		let record = writeRecord(isOld ? entry : { ...entry, group }, bytes);
		if (record.length > queue.largestRecord) {
			// A repeated request uses the same name, and makes the same record.
			const entryValue = `${run}-${entry.token}-${last}`;
			await runNotes.put(queue, "large", run, { run });
			await queue.putValue("arguments", entryValue, bytes);
			record = writeRecord({ ...entry, group, entryValue }, NOTHING);
		}
		const number = await queue.put("steps", run, record, { sequence: last });
		if (number !== undefined) return number;
		// After an outage, the record may be there already.
		const [next] = await queue.list("steps", 1, { id: run, after: last });
		return next !== undefined && Buffer.compare(next.bytes, record) === 0 ? next.sequence : undefined;
	},

	/** The oldest goes first, because NATS 2.9 can lose sight of a subject's records if they are deleted in another order. */
	async remove(queue: RunQueue, entries: readonly Pick<BareEntry, "number" | "entryValue">[]): Promise<void> {
		for (const { number, entryValue } of entries) {
			await queue.remove("steps", { sequence: number });
			if (entryValue !== undefined) await queue.removeValue("arguments", entryValue);
		}
	},

	/** Restarts the timeouts of the waits that timed out, if the function retries them. */
	async renewWaits(queue: RunQueue, run: string): Promise<void> {
		await storedJournal.remove(queue, staleTimers(await storedJournal.listBare(queue, run)));
	},

	/**
	 * Lets the function try a step again that has failed, although it has dealt with the error. Returns false if no such
	 * error is stored.
	 */
	async tryStepAgain(queue: RunQueue, run: string, step: string): Promise<boolean> {
		const entries = await storedJournal.listBare(queue, run);
		const errors = entries.filter(({ group, name, failed }) => group === "step" && name === step && failed === true);
		const [first] = errors;
		if (first === undefined) return false;
		const redo = { group: "redo", name: first.number, bytes: NOTHING, token: first.token ?? 0 } as const;
		const number = await storedJournal.add(queue, run, redo, entries.at(-1)!.number);
		if (number === undefined) return storedJournal.tryStepAgain(queue, run, step);
		await storedJournal.remove(queue, errors);
		return true;
	},

	/** Whether the attempt with this token has stored that the function would end with the same error again. */
	async isFinal(queue: RunQueue, run: string, token: number): Promise<boolean> {
		const last = await queue.find("steps", run);
		const head = last && readRecord<EntryHead>(last.bytes).head;
		return head?.group === "final" && head.token === token;
	},
};
