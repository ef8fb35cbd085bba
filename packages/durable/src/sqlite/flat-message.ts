/**
 * A message to another thread as one array of values and one buffer. Structured clone is slow for many small objects, because it
 * writes the keys of each, and for many small byte arrays, because each gets memory outside of the heap.
 */
import { exact } from "../sql/exchange.js";

/** Larger byte arrays are cloned, which saves a copy. It also bounds the buffer, which each array that is read keeps in memory. */
const MAX_JOINED_BYTES = 256;

export interface FlatMessage {
	readonly values: readonly unknown[];
	readonly bytes: Uint8Array;
}

export class FlatWriter {
	readonly #values: unknown[] = [];
	readonly #joined: Uint8Array[] = [];
	#length = 0;

	value(value: unknown): this {
		this.#values.push(value);
		return this;
	}

	bytes(bytes: Uint8Array): this {
		if (bytes.length > MAX_JOINED_BYTES) return this.value(exact(bytes));
		this.#joined.push(bytes);
		this.#length += bytes.length;
		return this.value(bytes.length);
	}

	list<T>(items: readonly T[], write: (out: FlatWriter, item: T) => unknown): this {
		this.value(items.length);
		for (const item of items) write(this, item);
		return this;
	}

	end(): FlatMessage {
		const bytes = new Uint8Array(this.#length);
		let position = 0;
		for (const part of this.#joined) {
			bytes.set(part, position);
			position += part.length;
		}
		return { values: this.#values, bytes };
	}
}

/** Its methods must be called in the same order as those of the writer. */
export class FlatReader {
	readonly #message: FlatMessage;
	#index = 0;
	#position = 0;

	constructor(message: FlatMessage) {
		this.#message = message;
	}

	value<T>(): T {
		return this.#message.values[this.#index++] as T;
	}

	bytes(): Uint8Array {
		const next = this.value<number | Uint8Array>();
		if (typeof next !== "number") return next;
		this.#position += next;
		return this.#message.bytes.subarray(this.#position - next, this.#position);
	}

	list<T>(read: (input: FlatReader) => T): T[] {
		const items: T[] = [];
		for (let left = this.value<number>(); left > 0; left -= 1) items.push(read(this));
		return items;
	}
}
