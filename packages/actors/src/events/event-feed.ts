/** The queue of updates from a node to one listening process. A process that reads too slowly delays nobody, and later gets snapshots. */
import { LinkedQueue } from "@skein/kernel";
import { fitsBatch } from "../topics/subscriptions.js";
import type { FeedBatch, FeedUpdate } from "./event-calls.js";
import { ENTRY_OVERHEAD_BYTES, sizeOf } from "./event-log.js";

const MAX_QUEUED_BYTES = 32 * 2 ** 20;

const sizeOfUpdate = ({ id, slice }: FeedUpdate): number =>
	ENTRY_OVERHEAD_BYTES + id.length + sizeOf(slice?.entries ?? []);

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
			if (this.#stale.size + this.#queue.size > 0) {
				// They take turns, so that neither starves the other.
				if (this.#queue.size > 0) yield this.#takeUpdates();
				if (this.#stale.size > 0) yield this.#takeSnapshots();
			} else if (this.#needsFlush) {
				this.#needsFlush = false;
				yield "flush";
			} else
				await new Promise<void>((resolve) => {
					this.#wake = resolve;
				});
		}
	}

	#takeUpdates(): FeedUpdate[] {
		const batch: FeedUpdate[] = [];
		for (let bytes = 0; this.#queue.size > 0;) {
			const size = sizeOfUpdate(this.#queue.first!);
			if (!fitsBatch(bytes, size)) break;
			batch.push(this.#queue.shift()!);
			bytes += size;
			this.#bytes -= size;
		}
		return batch;
	}

	#takeSnapshots(): FeedUpdate[] {
		const batch: FeedUpdate[] = [];
		let bytes = 0;
		for (const id of this.#stale) {
			const snapshot = this.#snapshotOf(id);
			const size = sizeOfUpdate(snapshot);
			if (!fitsBatch(bytes, size)) break;
			this.#stale.delete(id);
			batch.push(snapshot);
			bytes += size;
		}
		return batch;
	}
}
