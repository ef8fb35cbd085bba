/**
 * Encodes values one after the other into one list, in the format of arguments. The values share the definitions of
 * their shapes, and each is copied when it is added.
 *
 * It takes only plain data: what is encoded without side effects, and is always decoded at once.
 */
import { ByteWriter } from "./byte-writer.js";
import { decodeList } from "./decode-value.js";
import { encodeAny } from "./encode-any.js";
import { Encoding } from "./encoding.js";
import { takeLate } from "./late-values.js";
import { defaultCodecLimits } from "./limits.js";
import { readPacked, writeRecord } from "./records.js";
import { Refusal } from "./refusal.js";

/** The count is written last, so it always takes three bytes. */
const COUNT_BYTES = 3;

class InlineWriter extends ByteWriter {
	override copyToAttach(): never {
		throw new Refusal("SKEIN_CODEC_LIMIT", "a large buffer");
	}
}

export class ValuePacker {
	count = 0;
	readonly #writer = new InlineWriter(1024);
	readonly #encoding: Encoding;
	/** The first byte of the last object. */
	#lastTag = 0;
	/** True if the object before it had the same one. The next one then probably has that shape, too. */
	#isRepeating = false;

	/** @param maxBytes less than 2 MiB */
	constructor(maxBytes: number) {
		const limits = { ...defaultCodecLimits, maxBytes, maxCollection: maxBytes };
		this.#encoding = new Encoding(this.#writer, { limits, lenient: false, isTrial: true, encode: encodeAny });
		this.#encoding.isPlainOnly = true;
		this.clear();
	}

	get byteLength(): number {
		return this.#writer.position;
	}

	clear(): void {
		this.count = 0;
		this.#writer.attachments = [];
		this.#writer.position = COUNT_BYTES;
		this.#encoding.restart();
	}

	/** Returns false, and adds nothing, if the value is not plain data or does not fit. */
	add(value: unknown): boolean {
		const writer = this.#writer;
		const encoding = this.#encoding;
		const { position } = writer;
		try {
			if (typeof value !== "object") encodeAny(encoding, value);
			else if (!this.#isRepeating || !writeRecord(encoding, value, this.#lastTag)) {
				encodeAny(encoding, value);
				this.#isRepeating = writer.bytes[position] === this.#lastTag;
				this.#lastTag = writer.bytes[position]!;
			}
			if (writer.position <= encoding.limits.maxBytes && writer.attachments!.length === 0) {
				this.count += 1;
				return true;
			}
		} catch {
			// The value is sent by itself instead, which either works or reports the cause.
		}
		writer.dropAttachments();
		encoding.rewind(position, 0);
		return false;
	}

	/** The list so far, which is valid until the next change. Empty if there are no values. */
	bytes(): Uint8Array {
		const { bytes, position } = this.#writer;
		bytes[0] = (this.count & 0x7f) | 0x80;
		bytes[1] = ((this.count >>> 7) & 0x7f) | 0x80;
		bytes[2] = this.count >>> 14;
		return bytes.subarray(0, this.count === 0 ? 0 : position);
	}
}

/** @throws SKEIN_CODEC_MALFORMED, SKEIN_CODEC_LIMIT */
export function unpackValues(bytes: Uint8Array): unknown[] {
	if (bytes.length === 0) return [];
	const values = decodeList(bytes, readPacked);
	if (takeLate() === undefined) return values;
	throw new Refusal("SKEIN_CODEC_MALFORMED", "only plain data is allowed here").toError("a packed list");
}
