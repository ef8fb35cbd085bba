/** The queue of updates from a node to one listening process. A process that reads too slowly delays nobody, and later gets snapshots. */
import { LinkedQueue } from "@skein/kernel";
import { MAX_BATCH_BYTES } from "../topics/subscriptions.js";
import type { FeedBatch, FeedUpdate } from "./event-calls.js";
import { ENTRY_OVERHEAD, sizeOf } from "./event-log.js";

const MAX_QUEUED_BYTES = 32 * 2 ** 20;

const sizeOfUpdate = ({ id, slice }: FeedUpdate): number => ENTRY_OVERHEAD + id.length + sizeOf(slice?.entries ?? []);

export class EventFeed {
	readonly followed: Set<string> = new Set();
	/** Called when the process has confirmed a flush, or is gone. */
	onFlushed: (() => void) | undefined;
	readonly #snapshotOf: (id: string) => FeedUpdate;
	readonly #queue = new LinkedQueue<FeedUpdate>();
	/** The actors whose next update is a snapshot. It is taken when it is sent, so it needs no memory until then. */
	readonly #stale = new Set<string>();
	#bytes = 0;
	#needsFlush = false;
	#wake = (): void => undefined;

	constructor(snapshotOf: (id: string) => FeedUpdate) {
		this.#snapshotOf = snapshotOf;
	}

	sendSnapshot(id: string): void {
		this.#stale.add(id);
		this.#wake();
	}

	send(update: FeedUpdate): void {
		if (this.#stale.has(update.id)) return;
		this.#queue.push(update);
		this.#bytes += sizeOfUpdate(update);
		if (this.#bytes > MAX_QUEUED_BYTES) {
			for (const { id } of this.#queue) this.#stale.add(id);
			this.#queue.clear();
			this.#bytes = 0;
		}
		this.#wake();
	}

	/** Resolves when the process has all updates so far, or is gone. */
	flush(): Promise<void> {
		this.#needsFlush = true;
		this.#wake();
		return new Promise((resolve) => {
			this.onFlushed = resolve;
		});
	}

	async *read(signal: AbortSignal): AsyncGenerator<FeedBatch, void, undefined> {
		signal.addEventListener("abort", () => this.#wake(), { once: true });
		yield [];
		while (!signal.aborted) {
			if (this.#stale.size + this.#queue.size > 0) yield this.#takeBatch();
			else if (this.#needsFlush) {
				this.#needsFlush = false;
				yield "flush";
			} else
				await new Promise<void>((resolve) => {
					this.#wake = resolve;
				});
		}
	}

	/** Queued updates and snapshots each get a share, so that neither starves the other. */
	#takeBatch(): FeedUpdate[] {
		const batch: FeedUpdate[] = [];
		const target = this.#bytes - MAX_BATCH_BYTES;
		while (this.#queue.size > 0 && this.#bytes > target) {
			batch.push(this.#queue.shift()!);
			this.#bytes -= sizeOfUpdate(batch.at(-1)!);
		}
		let bytes = 0;
		for (const id of this.#stale) {
			this.#stale.delete(id);
			batch.push(this.#snapshotOf(id));
			bytes += sizeOfUpdate(batch.at(-1)!);
			if (bytes >= MAX_BATCH_BYTES) break;
		}
		return batch;
	}
}
