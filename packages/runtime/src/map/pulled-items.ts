/**
 * Keeps the items of an iterator as they were when it gave them. It may fill the same object or buffer again for the next
 * item, long before a chunk is sent or retried.
 *
 * P1  the further items of a chunk are encoded when they are pulled, and these bytes are sent. They are decoded only if
 *     the chunk is split or sent again.
 * P2  the first item is an argument of the call, so it is copied. An item that is not plain data has a chunk of its own.
 */
import { hasReference, unpackValues, ValuePacker } from "@skein/codec";
import { copyBytes, NO_BYTES } from "@skein/kernel";
import { isAsyncIterable } from "@skein/pool/thread";
import { copyArguments, copyExceptReferences } from "../kept/call-arguments.js";

/** The maximum number of bytes of the further items of a chunk. A larger frame could not move between threads. */
export const MAX_PACKED_BYTES: number = 12 * 1024;

/** Items that were taken from the input together. */
export interface Batch {
	/** The items themselves, which their outcomes refer to. */
	readonly items: readonly unknown[];
	/** What is sent for them. Undefined if they are sent themselves. */
	readonly copies?: ItemCopies | undefined;
}

export class ItemCopies {
	/** The index of the first item. */
	readonly from: number;
	readonly count: number;
	readonly first: unknown;
	/** The further items. */
	readonly packed: Uint8Array;
	#all: readonly unknown[] | undefined;

	constructor(from: number, first: unknown, further: ValuePacker) {
		const bytes = further.bytes();
		this.from = from;
		this.count = 1 + further.count;
		this.first = first;
		this.packed = bytes.length === 0 ? NO_BYTES : copyBytes(bytes, 0, bytes.length);
	}

	/** The values of `count` items from this index on. */
	values(from: number, count: number): unknown[] {
		this.#all ??= [this.first, ...unpackValues(this.packed)];
		return this.#all.slice(from - this.from, from - this.from + count);
	}
}

export class PulledItems {
	readonly #packer = new ValuePacker(MAX_PACKED_BYTES);
	/** Batches that take no further item. */
	readonly #closed: Batch[] = [];
	#items: unknown[] = [];
	#first: unknown;
	#from = 0;

	/** The number of items in the batch that is being filled. */
	get count(): number {
		return this.#items.length;
	}

	/** True if nothing more should be pulled before a batch is taken. */
	get isFull(): boolean {
		return this.#closed.length > 0;
	}

	get isEmpty(): boolean {
		return this.#items.length === 0 && this.#closed.length === 0;
	}

	add(item: unknown): void {
		const packer = this.#packer;
		if (this.#items.length > 0) {
			if (packer.add(item)) {
				this.#items.push(item);
				return;
			}
			this.#close();
		}
		const isPlain = packer.add(item);
		packer.clear();
		this.#first = copyItem(item, isPlain);
		this.#items.push(item);
		if (!isPlain) this.#close();
	}

	/** The oldest batch, whose items can share a call. Undefined if there are no items. */
	take(): Batch | undefined {
		if (this.#closed.length === 0 && this.#items.length > 0) this.#close();
		return this.#closed.shift();
	}

	/** Removes all items, and returns them. */
	drain(): unknown[] {
		if (this.#items.length > 0) this.#close();
		return this.#closed.splice(0).flatMap(({ items }) => items);
	}

	#close(): void {
		const items = this.#items;
		this.#closed.push({ items, copies: new ItemCopies(this.#from, this.#first, this.#packer) });
		this.#from += items.length;
		this.#items = [];
		this.#first = undefined;
		this.#packer.clear();
	}
}

/** Large and transferred buffers of the copy are marked, so that sending it does not copy them again. */
function copyItem(item: unknown, isPlain: boolean): unknown {
	try {
		if (isPlain) return copyArguments([item])[0];
		if (isAsyncIterable(item)) return item;
		return hasReference(item) ? copyExceptReferences(item) : copyArguments([item])[0];
	} catch {
		// Sending the item reports the cause, and the next one is not pulled before that.
		return item;
	}
}
