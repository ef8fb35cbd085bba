/**
 * Fires the reminders of one shard on this node.
 *
 * R1  a reminder is in the store until its method has finished. So the method is called at least once, whatever restarts meanwhile.
 * R2  a node stores a lease, and renews it while the method runs. So no other node calls it, not even one that sees other members. If the
 *     node is gone, another one calls the method after `LEASE_MS`.
 * R3  a reminder that was replaced or cancelled is not in the store any more, and no method is called for it.
 * R4  a page or index that cannot be read or written is retried, and does not hold up the other pages.
 */
import { type Clock, errorMessage, realDate, type Timer, wait } from "@skein/kernel";
import { postponed, RETRY_DELAY_MS, warn } from "./reminder-delivery.js";
import { earliestOf, nameOfIndex, nameOfPage, type Page, type StoredReminder } from "./reminder-record.js";
import type { StoredReminders } from "./stored-reminders.js";

const LEASE_MS = 60_000;
/** The interval at which the store is polled without a notification. */
export const POLL_MS = 20_000;
/** The time until the store is read again when a method has finished and others still run. */
const REPOLL_DELAY_MS = 50;
/** How many methods of one shard are called at the same time. */
const MAX_CONCURRENT_CALLS = 100;
/** The node warns when a record has failed in this many polls in a row. */
export const WARN_AFTER_POLLS = 3;

export interface ShardOptions {
	readonly stored: StoredReminders;
	readonly clock: Clock;
	/** The shards of this node whose polls keep failing. Only the first one warns, because an outage of the store affects all. */
	readonly failing: Set<number>;
	/** The instance of this node. */
	self(): string;
	/** Whether it is this node's job to fire the reminders that the shard has in that version. */
	owns(shard: number, version: 1 | 2): boolean;
	mayFire(reminder: StoredReminder): boolean;
	/** Called when this node has changed a reminder that another one fires from now on. Never rejects. */
	onHandover(actor: string, version: 1 | 2): Promise<void>;
	deliver(reminder: StoredReminder, isStored: () => Promise<boolean>): Promise<StoredReminder | undefined>;
}

/** Undefined stands for the page of version 1. */
type Bucket = number | undefined;

export class ReminderShard {
	readonly #shard: number;
	readonly #options: ShardOptions;
	/** The calls in flight, by the numbers of their reminders. */
	readonly #calls = new Map<string, { readonly bucket: Bucket; readonly ended: Promise<void> }>();
	/** Until when a bucket need not be read although it is due, because its reminders are leased or cannot be fired here. */
	readonly #idleUntil = new Map<Bucket, number>();
	readonly #changed = new Set<Bucket>();
	/** One poll runs at a time, and at most one waits. */
	#polled: Promise<void> = Promise.resolve();
	#isQueued = false;
	#failedPolls = 0;
	#timer: Timer | undefined;
	#isClosed = false;

	constructor(shard: number, options: ShardOptions) {
		this.#shard = shard;
		this.#options = options;
	}

	/** Fires what is due, and polls again when the next reminder is. */
	poll(changed?: Page): void {
		if (changed !== undefined) this.#changed.add(changed.bucket);
		if (this.#isQueued) return;
		this.#isQueued = true;
		this.#polled = this.#polled
			.then(() => this.#poll())
			.then(
				(next) => this.#pollIn(next === undefined ? undefined : Math.max(0, next - realDate())),
				() => this.#pollIn(RETRY_DELAY_MS),
			);
	}

	/** Resolves when the methods that were called have finished. No others are called any more. */
	async drain(): Promise<void> {
		this.#isClosed = true;
		this.#timer?.cancel();
		// A poll in flight may have leased reminders already. Those leases must not outlive the node.
		await this.#polled;
		await Promise.all(Array.from(this.#calls.values(), ({ ended }) => ended));
	}

	#pollIn(delay: number | undefined): void {
		this.#timer?.cancel();
		// A call may have finished during the poll.
		const actual = this.#changed.size > 0 ? Math.min(REPOLL_DELAY_MS, delay ?? REPOLL_DELAY_MS) : delay;
		if (actual !== undefined && !this.#isClosed) this.#timer = this.#options.clock.schedule(actual, () => this.poll());
	}

	/** Resolves with the time of the next poll, or with undefined if this node has no part in the shard. */
	async #poll(): Promise<number | undefined> {
		const { owns, stored } = this.#options;
		const shard = this.#shard;
		this.#isQueued = false;
		for (const bucket of this.#changed) this.#idleUntil.delete(bucket);
		this.#changed.clear();
		const [ownsV1, ownsV2] = [owns(shard, 1), owns(shard, 2)];
		const busy = new Set(Array.from(this.#calls.values(), ({ bucket }) => bucket));
		if (this.#isClosed || !(ownsV1 || ownsV2 || busy.size > 0)) {
			this.#report(undefined);
			return undefined;
		}
		const now = realDate();
		for (const [bucket, until] of this.#idleUntil)
			if (until <= now || until > now + POLL_MS) this.#idleUntil.delete(bucket);
		let failure: string | undefined;
		const noteFailure = (record: string, error: unknown): [] => {
			failure ??= `${record} of the actor store: ${errorMessage(error)}`;
			return [];
		};
		const entries = ownsV2 ? await stored.index(shard).catch((error) => noteFailure(nameOfIndex(shard), error)) : [];
		const due = entries.filter((entry) => entry[1] <= now).sort((one, other) => one[1] - other[1]);
		const stamps = new Map<Bucket, number>(due.map(([bucket, , stamp]) => [bucket, stamp]));
		let next = Math.min(now + POLL_MS, ...entries.flatMap(([, at]) => (at > now ? [at] : [])));
		for (const bucket of new Set([...(ownsV1 ? [undefined] : []), ...stamps.keys(), ...busy])) {
			if (this.#isClosed) break;
			if (this.#calls.size >= MAX_CONCURRENT_CALLS && !busy.has(bucket)) continue;
			const isOwner = bucket === undefined ? ownsV1 : ownsV2;
			try {
				next = Math.min(next, this.#idleUntil.get(bucket) ?? (await this.#visit(bucket, isOwner, stamps.get(bucket))));
			} catch (error) {
				noteFailure(nameOfPage(this.#pageOf(bucket)), error);
			}
		}
		this.#report(failure);
		return failure === undefined ? next : Math.min(next, realDate() + RETRY_DELAY_MS);
	}

	#report(failure: string | undefined): void {
		const { failing } = this.#options;
		this.#failedPolls = failure === undefined ? 0 : this.#failedPolls + 1;
		if (this.#failedPolls < WARN_AFTER_POLLS) failing.delete(this.#shard);
		else {
			if (failing.size === 0)
				warn(`cannot read or write the record ${failure}; its reminders do not fire until that succeeds`);
			failing.add(this.#shard);
		}
	}

	/** Fires what is due in one page, and renews its leases. Resolves with the time at which it must be read again. */
	async #visit(bucket: Bucket, isOwner: boolean, stamp: number | undefined): Promise<number> {
		const { stored, mayFire } = this.#options;
		const page = this.#pageOf(bucket);
		const by = this.#options.self();
		const now = realDate();
		const isReady = (one: StoredReminder): boolean => {
			const isFree = one.call === undefined || one.call.until <= now || one.call.by === by;
			return isOwner && one.due <= now && isFree && !this.#calls.has(one.number) && stored.isOwn(one) && mayFire(one);
		};
		const needsRenewal = ({ number, call }: StoredReminder): boolean =>
			this.#calls.has(number) && call?.by === by && call.until - now < LEASE_MS - POLL_MS / 2;
		let taken: readonly StoredReminder[] = [];
		const all = await stored.pages.change(page, (before) => {
			taken = before.filter(isReady).slice(0, Math.max(0, MAX_CONCURRENT_CALLS - this.#calls.size));
			const leased = new Set([...taken, ...before.filter(needsRenewal)]);
			if (leased.size === 0) return before;
			return before.map((one) => (leased.has(one) ? { ...one, call: { by, until: realDate() + LEASE_MS } } : one));
		});
		// The same batch may have cancelled one.
		const stays = new Set(all.map(({ number }) => number));
		for (const one of taken)
			if (stays.has(one.number)) this.#calls.set(one.number, { bucket, ended: this.#fire(bucket, one) });
		if (bucket !== undefined && stamp !== undefined && earliestOf(all) > now)
			return stored.raise({ shard: this.#shard, bucket }, stamp);
		const next = Math.min(now + POLL_MS, earliestOf(all.filter(({ due }) => due > now)));
		// What is still ready waits for the end of a call.
		if (!all.some(isReady) && earliestOf(all) <= now) this.#idleUntil.set(bucket, next);
		return next;
	}

	async #fire(bucket: Bucket, reminder: StoredReminder): Promise<void> {
		const { stored, clock, deliver } = this.#options;
		// If the node started to stop while it stored the lease, it releases the reminder to the other nodes.
		const next = this.#isClosed
			? { ...reminder, call: undefined }
			: await deliver(reminder, () => this.#isStored(bucket, reminder)).catch((error: unknown) => {
					warn(`the reminder for ${reminder.method} has no next time on this node: ${errorMessage(error)}`);
					return postponed(reminder, LEASE_MS);
				});
		const change = (all: readonly StoredReminder[]): readonly StoredReminder[] =>
			all.flatMap((one) => (one.number !== reminder.number ? [one] : next === undefined ? [] : [next]));
		for (;;) {
			try {
				await stored.pages.change(this.#pageOf(bucket), change);
				break;
			} catch {
				if (this.#isClosed) break;
				await wait(clock, RETRY_DELAY_MS);
			}
		}
		const version = bucket === undefined ? 1 : 2;
		// The new owner has seen the lease, and would not read the page again before its next poll.
		if (next !== undefined && !this.#options.owns(this.#shard, version))
			await this.#options.onHandover(reminder.actor, version);
		this.#calls.delete(reminder.number);
		const isPlanned = this.#changed.size > 0;
		this.#changed.add(bucket);
		// Many methods may finish together.
		if (this.#calls.size === 0 || !isPlanned) this.#pollIn(this.#calls.size === 0 ? 0 : REPOLL_DELAY_MS);
	}

	/** If the store cannot be read, the reminder counts as unchanged. */
	#isStored(bucket: Bucket, { number }: StoredReminder): Promise<boolean> {
		const page = this.#options.stored.pages.change(this.#pageOf(bucket), (all) => all);
		return page.then(
			(all) => all.some((one) => one.number === number),
			() => true,
		);
	}

	#pageOf(bucket: Bucket): Page {
		return bucket === undefined ? { shard: this.#shard } : { shard: this.#shard, bucket };
	}
}
