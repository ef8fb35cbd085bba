/**
 * Protects a map from an iterator that fills one object or buffer again for each item, as a loop over `read` does.
 * A map pulls several items before it encodes them, so they would all have the content of the last one.
 */
import { unmark } from "@skein/codec";
import { copyArguments } from "../kept/call-arguments.js";

/** This many objects are sent before the next item is pulled, so that they are intact if it turns out to reuse them. */
const PROBED_OBJECTS = 4;

export class ReusedItems {
	/** True if the last item has to be sent before the next one is pulled. */
	isProbing = false;
	#probes = PROBED_OBJECTS;
	#last: object | undefined;
	#isReused = false;

	/** Returns the item, or a copy once the input has yielded the same memory twice in a row. */
	keep(item: unknown): unknown {
		this.isProbing = false;
		if (typeof item !== "object" || item === null) return item;
		this.#isReused ||= isSameMemory(item, this.#last);
		if (this.#isReused) return copy(item);
		this.#last = item;
		this.isProbing = --this.#probes >= 0;
		return item;
	}
}

const isSameMemory = (a: object, b: object | undefined): boolean =>
	a === b || (ArrayBuffer.isView(a) && ArrayBuffer.isView(b) && a.byteOffset === b.byteOffset && a.buffer === b.buffer);

function copy(item: object): unknown {
	try {
		const copies = copyArguments([item]);
		// The item may be sent again, and is part of its outcome.
		unmark(copies);
		return copies[0];
	} catch {
		// Sending the item either works, as for a stream, or reports the cause.
		return item;
	}
}
