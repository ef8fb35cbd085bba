/**
 * Lists in the stream `links`, with one record for each item, so that adding to a long list costs one request. They do not expire,
 * and 0.3.0 does not read them. A run's list has its id, and goes with its journal.
 */
import { readRecord, writeRecord } from "../stored-record.js";
import type { RunQueue } from "./run-queue.js";
import { NOTHING, type Stored } from "./streams.js";

/** Each has one of these fields. A repeated request may add the same link again. */
export interface Link {
	/** An own child. It is linked before it is stored, whereas the journal gets the call afterwards. */
	readonly child?: string;
	/** The name and the key of a signal. It counts only if the key has a note, whose id is a hash. */
	readonly signal?: readonly [name: string, key: string];
}

export const runLinks = {
	async add(queue: RunQueue, list: string, link: Link): Promise<void> {
		await queue.put("links", list, writeRecord(link, NOTHING));
	},

	async list(queue: RunQueue, list: string): Promise<readonly (Link & Pick<Stored, "since">)[]> {
		const records = await queue.list("links", Number.POSITIVE_INFINITY, { id: list });
		return records.map(({ bytes, since }) => ({ ...readRecord<Link>(bytes).head, since }));
	},
};
