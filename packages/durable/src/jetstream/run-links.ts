/**
 * Lists in the stream `links`, with one record for each item, so that adding to a long list costs one request. They do not expire,
 * and 0.3.0 does not read them. A run's list has its id, and goes with its journal. Its callers are in a second list,
 * which stays while one of them can continue.
 */
import { readRecord, writeRecord } from "../stored-record.js";
import { canContinue } from "./locate-run.js";
import type { RunQueue } from "./run-queue.js";
import { NOTHING, type Stored } from "./streams.js";

/** Each has one of these fields. A repeated request may add the same link again. */
export interface Link {
	/** An own child. It is linked before it is stored, whereas the journal gets the call afterwards. */
	readonly child?: string;
	/** The name and the key of a signal. It counts only if the key has a note, whose id is a hash. */
	readonly signal?: readonly [name: string, key: string];
	/** A run that has got this one by its key, and may still ask for the result. */
	readonly caller?: string;
}

export type StoredLink = Link & Pick<Stored, "since">;

/** Precedes the id of a run in the name of the list of its callers. */
export const CALLERS = "callers-";

export const runLinks = {
	async add(queue: RunQueue, list: string, link: Link): Promise<void> {
		await queue.put("links", list, writeRecord(link, NOTHING));
	},

	async list(queue: RunQueue, list: string): Promise<readonly StoredLink[]> {
		const records = await queue.list("links", Number.POSITIVE_INFINITY, { id: list });
		return records.map(({ bytes, since }) => ({ ...readRecord<Link>(bytes).head, since }));
	},

	/** Whether a caller of the run can continue. Those before it are removed, the oldest first, as NATS 2.9 needs it. */
	async hasCaller(queue: RunQueue, id: string): Promise<boolean> {
		for (;;) {
			const [oldest] = await queue.list("links", 1, { id: CALLERS + id });
			if (oldest === undefined) return false;
			if (await canContinue(queue, readRecord<Link>(oldest.bytes).head.caller!)) return true;
			await queue.remove("links", oldest);
		}
	},
};
