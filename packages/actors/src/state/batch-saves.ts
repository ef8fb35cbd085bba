/**
 * Collects the saves of a node into batches, and bounds how many requests are in flight. Loads and deletes pass through.
 *
 * B1  saves start in the order in which they arrived, and each gets its own result. None is repeated.
 * B2  a queued save waits for as long as the store works. When a request fails, those that have waited too long fail with it, unwritten.
 * B3  a burst is spread over the connections. One large batch could exceed the timeout of a slow store while the others are idle.
 */
import {
	type Clock,
	LinkedQueue,
	nextTurn,
	realClock,
	SkeinError,
	type StateStore,
	type StateWrite,
} from "@skein/kernel";
import { RESPONSE_TIMEOUT_MS } from "@skein/kernel/database-client";

/** The contract of `saveMany` states these. A pool of `pg` has ten connections. */
const BATCHED = { maxSaves: 500, maxInFlight: 10 };
/** A burst of up to this many saves is not split. */
const MAX_UNSPLIT_SAVES = 100;
const MAX_BATCH_BYTES = 1024 * 1024;
/** Without `saveMany`. Redis and NATS pipeline these saves, and SQLite commits them together. */
const UNBATCHED = { maxSaves: 1, maxInFlight: 256 };

interface QueuedSave extends StateWrite {
	readonly queuedAt: number;
	resolve(revision: number | undefined): void;
	reject(error: unknown): void;
}

export function batchSaves(store: StateStore, clock: Pick<Clock, "now"> = realClock): StateStore {
	const queue = new SaveQueue(store, clock);
	return {
		load: (name) => store.load(name),
		save: (name, bytes, revision) => queue.save(name, bytes, revision),
		delete: (name, revision) => store.delete(name, revision),
		...(store.names && { names: () => store.names!() }),
		close() {
			queue.close();
			return store.close();
		},
	};
}

class SaveQueue {
	readonly #store: StateStore;
	readonly #clock: Pick<Clock, "now">;
	readonly #limits: typeof BATCHED;
	/** A linked list, because a drain queues a save for each actor, and `shift` copies a long array. */
	readonly #queue = new LinkedQueue<QueuedSave>();
	#inFlight = 0;
	/** The number of saves that are queued or in flight. */
	#pending = 0;
	#isScheduled = false;

	constructor(store: StateStore, clock: Pick<Clock, "now">) {
		this.#store = store;
		this.#clock = clock;
		this.#limits = store.saveMany === undefined ? UNBATCHED : BATCHED;
	}

	save(name: string, bytes: Uint8Array, revision: number): Promise<number | undefined> {
		return new Promise((resolve, reject) => {
			this.#queue.push({ name, bytes, revision, resolve, reject, queuedAt: this.#clock.now() });
			this.#pending += 1;
			if (this.#limits === UNBATCHED) this.#flush();
			else this.#flushInNextTurn();
		});
	}

	close(): void {
		this.#flush();
		const error = new SkeinError(
			"SKEIN_RUNTIME_CLOSED",
			"the node stopped before the actor store could save the state",
		);
		while (this.#queue.first !== undefined) this.#queue.shift()!.reject(error);
	}

	#flushInNextTurn(): void {
		if (this.#isScheduled) return;
		this.#isScheduled = true;
		nextTurn(() => {
			this.#isScheduled = false;
			this.#flush();
		});
	}

	#flush(): void {
		while (this.#queue.first !== undefined && this.#inFlight < this.#limits.maxInFlight)
			void this.#send(this.#takeBatch());
	}

	#takeBatch(): readonly QueuedSave[] {
		const batch = new Map<string, QueuedSave>();
		const { maxSaves, maxInFlight } = this.#limits;
		const share = Math.min(maxSaves, Math.max(MAX_UNSPLIT_SAVES, Math.ceil(this.#pending / maxInFlight)));
		let size = 0;
		while (this.#queue.first !== undefined && batch.size < share && !batch.has(this.#queue.first.name)) {
			size += this.#queue.first.bytes.length;
			if (size > MAX_BATCH_BYTES && batch.size > 0) break;
			batch.set(this.#queue.first.name, this.#queue.shift()!);
		}
		return [...batch.values()];
	}

	async #send(batch: readonly QueuedSave[]): Promise<void> {
		this.#inFlight += 1;
		try {
			const revisions = await this.#write(batch);
			for (const [at, { resolve }] of batch.entries()) resolve(revisions[at]);
		} catch (error) {
			for (const { reject } of batch) reject(error);
			const limit = this.#clock.now() - RESPONSE_TIMEOUT_MS;
			while (this.#queue.first !== undefined && this.#queue.first.queuedAt <= limit) {
				this.#queue.shift()!.reject(error);
				this.#pending -= 1;
			}
		}
		this.#pending -= batch.length;
		this.#inFlight -= 1;
		this.#flush();
	}

	async #write(batch: readonly StateWrite[]): Promise<readonly (number | undefined)[]> {
		const [{ name, bytes, revision }] = batch as [StateWrite];
		if (batch.length === 1) return [await this.#store.save(name, bytes, revision)];
		const revisions = await this.#store.saveMany!(
			batch.map(({ name, bytes, revision }) => ({ name, bytes, revision })),
		);
		// A missing result would look like a conflict.
		if (revisions?.length === batch.length) return revisions;
		const message = `saveMany of the actor store must return one result for each of its ${batch.length} writes`;
		throw new SkeinError("SKEIN_CONFIG_INVALID", message, { details: { key: "actors.store" } });
	}
}
