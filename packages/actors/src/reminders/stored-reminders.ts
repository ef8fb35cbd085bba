/**
 * The reminders in the actor store. An operation touches one bucket and at most one index, however many reminders there are.
 *
 * The store has no transactions, and a node may die between any two writes. Still, an index never has a later time than its bucket:
 *
 * S1  to make a bucket due earlier, a writer first reads the bucket, then lowers and stamps its entry, and then writes the bucket.
 * S2  to raise an entry, a writer first reads its stamp, then rewrites the bucket, and raises the entry only if the stamp is unchanged. So a
 *     concurrent writer either has changed the stamp, or gets a conflict and starts over.
 * S3  buckets and indexes are never deleted, because a revision or stamp could then occur twice.
 */
import type { StateStore } from "@skein/kernel";
import {
	earliestOf,
	MARKER_RECORD,
	nameOfIndex,
	nameOfPage,
	type Page,
	pageOf,
	readIndex,
	readReminders,
	SHARD_COUNT,
	type ShardIndex,
	type StoredReminder,
	writeIndex,
	writeReminders,
} from "./reminder-record.js";
import { SharedRecords } from "./shared-records.js";

type Reminders = readonly StoredReminder[];

/** Distinguishes the reminders of one cluster from those of others in the same store. */
export interface ReminderOwner {
	readonly reminderMark: string | undefined;
	ownsReminder(mark: string | undefined): boolean;
}

export class StoredReminders {
	readonly pages: SharedRecords<Page, Reminders>;
	readonly #indexes: SharedRecords<number, ShardIndex>;
	readonly #store: () => Promise<StateStore>;
	readonly #owner: () => ReminderOwner | undefined;
	#isMarked = false;

	/** @param owner is asked once the store is open. Without one, this has the reminders of all clusters */
	constructor(store: () => Promise<StateStore>, owner: () => ReminderOwner | undefined = () => undefined) {
		this.#owner = owner;
		this.#store = store;
		this.#indexes = new SharedRecords<number, ShardIndex>(store, {
			empty: { stamp: 0, entries: [] },
			nameOf: nameOfIndex,
			decode: readIndex,
			encode: writeIndex,
		});
		this.pages = new SharedRecords<Page, Reminders>(store, {
			empty: [],
			nameOf: nameOfPage,
			decode: (bytes) => this.#withoutReplaced(readReminders(bytes)),
			encode(all, { bucket }) {
				if (bucket !== undefined) return writeReminders(all, 2);
				return all.length === 0 ? undefined : writeReminders(all, 1);
			},
			prepare: async ({ shard, bucket }, before, after) => {
				const due = earliestOf(after);
				if (bucket !== undefined && due < earliestOf(before)) await this.#lower({ shard, bucket }, due);
			},
		});
	}

	isOwn({ cluster }: StoredReminder): boolean {
		return this.#owner()?.ownsReminder(cluster) ?? true;
	}

	/** Resolves with true if anybody has stored a reminder yet. */
	async exist(): Promise<boolean> {
		this.#isMarked ||= (await (await this.#store()).load(MARKER_RECORD)) !== undefined;
		return this.#isMarked;
	}

	/** Stores the reminder in that version, and removes an earlier one for the same method in either version. */
	async set(reminder: StoredReminder, version: 1 | 2): Promise<void> {
		if (!(await this.exist())) await (await this.#store()).save(MARKER_RECORD, writeReminders([], 1), 0);
		this.#isMarked = true;
		const owner = this.#owner();
		const cluster = owner === undefined ? reminder.cluster : owner.reminderMark;
		const isReplaced = (one: StoredReminder): boolean =>
			one.actor === reminder.actor &&
			one.method === reminder.method &&
			(owner?.ownsReminder(one.cluster) ?? one.cluster === cluster);
		const [first, second] = pagesOf(reminder.actor);
		const [page, other] = version === 1 ? [first, second] : [second, first];
		// Only what was there before is removed. Otherwise two calls with different versions could remove each other's reminders.
		const earlier = new Set<string>();
		await allFinished([
			this.pages.change(page, (all) => [...without(all, isReplaced), { ...reminder, cluster }]),
			this.pages.change(other, (all) => {
				for (const { number } of all.filter(isReplaced)) earlier.add(number);
				return all;
			}),
		]);
		if (earlier.size > 0)
			await this.pages.change(other, (all) => without(all, (one) => isReplaced(one) && earlier.has(one.number)));
	}

	/** Removes the actor's reminder with that number, or all of them. */
	async cancel(actor: string, number?: string): Promise<void> {
		const isCancelled = (one: StoredReminder): boolean => one.actor === actor && one.number === (number ?? one.number);
		await allFinished(pagesOf(actor).map((page) => this.pages.change(page, (all) => without(all, isCancelled))));
	}

	async list(actor: string): Promise<StoredReminder[]> {
		const pages = await Promise.all(pagesOf(actor).map((page) => this.pages.read(page)));
		return pages.flat().filter((one) => one.actor === actor && this.isOwn(one));
	}

	/** Reads all reminders, a page at a time. */
	async *all(): AsyncIterable<StoredReminder> {
		if (!(await this.exist())) return;
		for (let shard = 0; shard < SHARD_COUNT; shard += 1) {
			yield* await this.pages.read({ shard });
			for (const [bucket] of await this.index(shard)) yield* await this.pages.read({ shard, bucket });
		}
	}

	async index(shard: number): Promise<ShardIndex["entries"]> {
		return (await this.#indexes.read(shard)).entries;
	}

	/**
	 * Moves the entry of a bucket to its earliest reminder, or removes it. Resolves with that time.
	 * @param stamp that of the entry, as it was read before this call
	 */
	async raise(page: Required<Page>, stamp: number): Promise<number> {
		const due = earliestOf(await this.pages.change(page, (all) => [...all]));
		await this.#indexes.change(page.shard, (index) => {
			const entries = without(index.entries, (entry) => entry[0] === page.bucket && entry[2] === stamp);
			if (entries === index.entries) return index;
			if (!Number.isFinite(due)) return { stamp: index.stamp, entries };
			return { stamp: index.stamp + 1, entries: [...entries, [page.bucket, due, index.stamp + 1]] };
		});
		return due;
	}

	/** A renamed cluster may have set a reminder for one method under each name. The later one replaces the other. */
	#withoutReplaced(all: Reminders): Reminders {
		if (this.#owner() === undefined || all.every(({ cluster }) => cluster === undefined)) return all;
		const keyOf = ({ actor, method }: StoredReminder): string => `${method}\n${actor}`;
		const latest = new Map(all.filter((one) => this.isOwn(one)).map((one) => [keyOf(one), one]));
		return without(all, (one) => this.isOwn(one) && latest.get(keyOf(one)) !== one);
	}

	async #lower({ shard, bucket }: Required<Page>, due: number): Promise<void> {
		await this.#indexes.change(shard, (index) => {
			const stamp = index.stamp + 1;
			const [, known = due] = index.entries.find((entry) => entry[0] === bucket) ?? [];
			const others = index.entries.filter((entry) => entry[0] !== bucket);
			return { stamp, entries: [...others, [bucket, Math.min(known, due), stamp]] };
		});
	}
}

/** A change that continued after the failure of another could remove a reminder that is set later. */
async function allFinished(changes: readonly Promise<unknown>[]): Promise<void> {
	await Promise.allSettled(changes);
	await Promise.all(changes);
}

/** The pages of versions 1 and 2 that may have reminders of the actor. */
function pagesOf(actor: string): readonly [Page, Page] {
	const page = pageOf(actor);
	return [{ shard: page.shard }, page];
}

/** Returns the same array if nothing matches. */
const without = <T>(all: readonly T[], matches: (one: T) => boolean): readonly T[] =>
	all.some(matches) ? all.filter((one) => !matches(one)) : all;
