/** Messages of different lengths: bytes, and any value that can also be an argument of a distributed function. */
import { ByteWriter, decodeValue, encodeValue, takeLate } from "@skein/codec";
import { SkeinError } from "@skein/kernel";
import { checkCount } from "./elements.js";
import type { MessageType, Values } from "./message-type.js";

const writer = new ByteWriter();

/**
 * A message type for any sendable value that takes at most `length` bytes when encoded. A slot holds the encoded bytes,
 * so use `send`, `receive` and `values`.
 *
 * @example value<Order>(4096)
 */
export function value<T>(length: number): MessageType<Uint8Array, T> {
	checkCount("the maximum message length", length);
	return {
		description: { kind: "value", length },
		bytes: length,
		view: (memory, start, used) => new Uint8Array(memory, start, used),
		fill(data: Uint8Array, given: Values<T>) {
			writer.reset();
			encodeValue(writer, given, "the message");
			const used = writer.position;
			if (used > length) {
				const message = `a message of this channel can have at most ${length} bytes, but this value needs ${used}`;
				throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
			}
			data.set(writer.bytes.subarray(0, used));
			return used;
		},
		copy(data) {
			const own = data.slice();
			const decoded = decodeValue(own, 0, own.length) as T;
			if (takeLate() === undefined) return decoded;
			const message =
				"a message contains a value that must be fetched first, such as a shared object; pass it as an argument instead";
			throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
		},
	};
}

/**
 * Messages of up to `length` bytes. A slot to write into always has `length` bytes, and `slot.commit(n)` sends the
 * first n.
 * @example bytes(65_536)
 */
export function bytes(length: number): MessageType<Uint8Array> {
	checkCount("the maximum message length", length);
	return {
		description: { kind: "bytes", length },
		bytes: length,
		view: (memory, start, used) => new Uint8Array(memory, start, used),
		fill(data, values) {
			if (!(values.length <= length)) {
				const message = `a message of this channel can have at most ${length} bytes, but ${values.length} were given`;
				throw new SkeinError("SKEIN_CHANNEL_MESSAGE", message);
			}
			data.set(values);
			return values.length;
		},
		copy: (data) => data.slice(),
	};
}
