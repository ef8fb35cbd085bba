/**
 * Warns when the items of a map change the variables that its closure has captured. The items of one thread share their copy,
 * so such a change reaches some other items and never the caller.
 *
 * Comparing means encoding again. So only small values are compared after each chunk. For others it happens after the 1st, 4th, 16th, …
 * chunk, and only up to a number of bytes.
 */
import { ByteWriter, encodeValue } from "@skein/codec";
import { warnAtOnce } from "../disposal.js";

const MAX_SMALL_BYTES = 1024;
const MAX_COMPARED_BYTES = 2 * 1024 * 1024;

/** Functions that this thread has warned about. */
const warned = new Set<string>();
/** Spares the comparisons of small values a buffer each. */
const scratch = new ByteWriter();

export class ChangeCheck {
	readonly #values: readonly unknown[];
	/** Undefined if the values are not compared, or no longer. */
	#original: Buffer | undefined;
	#chunks = 0;
	#nextCheck = 1;
	#comparedBytes = 0;

	constructor(values: readonly unknown[], byteLength: number) {
		this.#values = values;
		// The bytes that arrived may differ from these, for example for an instance with its own `write`.
		if (byteLength <= MAX_COMPARED_BYTES / 2) this.#original = tryEncode(values);
	}

	/** @param id of the function */
	afterChunk(id: string): void {
		const original = this.#original;
		if (original === undefined || ++this.#chunks < this.#nextCheck || warned.has(id)) return;
		if (original.length > MAX_SMALL_BYTES) {
			this.#nextCheck *= 4;
			this.#comparedBytes += original.length;
			if (this.#comparedBytes + original.length > MAX_COMPARED_BYTES) this.#original = undefined;
		}
		if (tryEncode(this.#values, original.length > MAX_SMALL_BYTES ? undefined : scratch)?.equals(original)) return;
		warned.add(id);
		warnAtOnce(
			"SKEIN_MAP_INVALID",
			`spawnMap(${id}) has changed a variable that it captured. The items of a thread share one copy, so some of them see the change, and the caller does not; return the change as a result, change a structuredClone() of the variable, or keep a cache in a threadLocal()`,
		);
	}
}

/** Undefined if the values cannot be encoded, as after an item has stored a function in them. */
function tryEncode(values: readonly unknown[], writer = new ByteWriter()): Buffer | undefined {
	writer.reset();
	try {
		encodeValue(writer, values, "the captured variables");
	} catch {
		return undefined;
	}
	return Buffer.from(writer.bytes.buffer, writer.bytes.byteOffset, writer.position);
}
