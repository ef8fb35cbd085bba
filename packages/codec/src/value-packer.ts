/**
 * Encodes values one after the other into one list, which `decodeArguments` reads. The values share the definitions of
 * their shapes, and each is copied when it is added.
 *
 * It takes only plain data: what is encoded without side effects, and is always decoded at once.
 */
import { ByteWriter } from "./byte-writer.js";
import { decodeArguments } from "./decode-value.js";
import { encodeAny } from "./encode-any.js";
import { Encoding } from "./encoding.js";
import { takeLate } from "./late-values.js";
import { defaultCodecLimits } from "./limits.js";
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

	/** @param maxBytes less than 2 MiB */
	constructor(maxBytes: number) {
		const limits = { ...defaultCodecLimits, maxBytes, maxCollection: maxBytes };
		this.#encoding = new Encoding(this.#writer, { limits, lenient: false, isTrial: true, encode: encodeAny });
		this.#encoding.isPlainOnly = true;
		this.clear();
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
			encodeAny(encoding, value);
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
	const values = decodeArguments(bytes, 0, bytes.length);
	if (takeLate() === undefined) return values;
	throw new Refusal("SKEIN_CODEC_MALFORMED", "only plain data is allowed here").toError("a packed list");
}
