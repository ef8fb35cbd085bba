/**
 * The requests for whose replies programs wait, in memory that the threads of a mount share. A message to the deadline thread for
 * each would double the cost of a small request. The kernel never uses an id twice, so a thread that comes late
 * cannot remove the next request in a slot.
 */

/** Each waiting thread has one request, and the kernel allows only a few more in the background. */
const MAX_REQUESTS = 16_384;
const FREE_SLOT = 0n;

export class WaitingRequests {
	readonly memory: SharedArrayBuffer;
	readonly #ids: BigUint64Array;
	/** The length of a write of mapped memory, or 0. */
	readonly #mappedBytes: Int32Array;
	#next = 0;

	constructor(memory = new SharedArrayBuffer(12 * MAX_REQUESTS)) {
		this.memory = memory;
		this.#ids = new BigUint64Array(memory, 0, MAX_REQUESTS);
		this.#mappedBytes = new Int32Array(memory, 8 * MAX_REQUESTS);
	}

	/** Only the reader thread adds requests. Returns the slot, or undefined if none is free. */
	add(id: bigint, mappedBytes: number): number | undefined {
		for (let count = 0; count < MAX_REQUESTS; count += 1) {
			const slot = this.#next;
			this.#next = (slot + 1) % MAX_REQUESTS;
			if (Atomics.load(this.#ids, slot) !== FREE_SLOT) continue;
			Atomics.store(this.#mappedBytes, slot, mappedBytes);
			Atomics.store(this.#ids, slot, id);
			return slot;
		}
		return undefined;
	}

	has(slot: number, id: bigint): boolean {
		return Atomics.load(this.#ids, slot) === id;
	}

	/** Returns false if another thread was first. */
	remove(slot: number, id: bigint): boolean {
		return Atomics.compareExchange(this.#ids, slot, id, FREE_SLOT) === id;
	}

	/** Removes all requests, also those that are being served. */
	*removeAll(): Generator<{ readonly id: bigint; readonly mappedBytes: number }> {
		for (let slot = 0; slot < MAX_REQUESTS; slot += 1) {
			const id = Atomics.load(this.#ids, slot);
			const mappedBytes = Atomics.load(this.#mappedBytes, slot);
			if (id !== FREE_SLOT && this.remove(slot, id)) yield { id, mappedBytes };
		}
	}
}
