/**
 * The fast path of a packed list for records: plain objects with the keys of an earlier one. Most maps have such items and
 * results. These functions do not recurse for numbers and strings, and see no other messages, so V8 can specialize them.
 *
 * R1  The bytes and the values are those of `encodeAny` and `decodeAfter`, and each field is read once.
 */
import type { ByteWriter } from "./byte-writer.js";
import { decodeAfter } from "./decode-value.js";
import type { Decoding } from "./decoding.js";
import { encodeAny } from "./encode-any.js";
import type { Encoding } from "./encoding.js";
import { readFloat64, readInt16, readInt32 } from "./numbers.js";
import { Refusal } from "./refusal.js";
import { FIRST_TAG, FLOAT64, INT16, INT32, KNOWN_OBJECT, SHORT_ARRAY, SHORT_TEXT, SHORT_TEXT_MAX } from "./tags.js";
import { readLatin1 } from "./text.js";

type Fields = Record<string, unknown>;

const MAX_SHORT_BYTES = 1 + SHORT_TEXT_MAX;

/**
 * Returns false, and writes nothing, unless the value is a plain object with the keys that the tag stands for.
 * @param encoding a strict one, without a graph
 */
export function writeRecord(encoding: Encoding, value: object | null, tag: number): boolean {
	const keys = isKnownObject(tag) ? encoding.shapes?.[tag - KNOWN_OBJECT] : undefined;
	if (keys === undefined || !isRecord(value, keys)) return false;
	const { writer } = encoding;
	const reserved = 1 + MAX_SHORT_BYTES * keys.length;
	writer.ensure(reserved);
	let at = writer.position;
	writer.bytes[at++] = tag;
	let read = 0;
	for (const key in value) {
		if (key !== keys[read]) break;
		read++;
		const field = value[key];
		const end = putShort(writer, at, field);
		if (end > at) at = end;
		else {
			writer.position = at;
			encoding.enter(value, keys.length);
			encodeAny(encoding, field);
			encoding.leave();
			writer.ensure(reserved);
			at = writer.position;
		}
	}
	if (read !== keys.length) throw new Refusal("SKEIN_CODEC_UNSENDABLE", "it was modified while it was being encoded");
	writer.position = at;
	return true;
}

/** Decodes any value of a packed list. */
export function readPacked(decoding: Decoding): unknown {
	const tag = decoding.byte();
	const shape = isKnownObject(tag) ? decoding.shapes?.[tag - KNOWN_OBJECT] : undefined;
	if (shape === undefined || shape.guarded || shape.sparse) return decodeAfter(decoding, tag);
	const { keys } = shape;
	const { length } = keys;
	const record: Fields = {};
	decoding.enter(length, 1);
	// An assignment that has only ever seen one key is several times as fast as one in a loop over keys.
	record[keys[0]!] = readField(decoding);
	if (length > 1) record[keys[1]!] = readField(decoding);
	if (length > 2) record[keys[2]!] = readField(decoding);
	if (length > 3) record[keys[3]!] = readField(decoding);
	for (let i = 4; i < length; i++) record[keys[i]!] = readField(decoding);
	decoding.leave();
	return record;
}

const isKnownObject = (tag: number): boolean => tag >= KNOWN_OBJECT && tag < FIRST_TAG;

/** Unlike `Object.keys`, this allocates nothing. */
function isRecord(value: object | null, keys: readonly string[]): value is Fields {
	if (value === null || Object.getPrototypeOf(value) !== Object.prototype) return false;
	let count = 0;
	for (const key in value) {
		// biome-ignore lint/suspicious/noPrototypeBuiltins: inside `for in`, V8 removes this call, but not `Object.hasOwn`
		if (key !== keys[count++] || !Object.prototype.hasOwnProperty.call(value, key)) return false;
	}
	return count === keys.length;
}

/** Writes a common number or a short Latin-1 string into reserved memory, and returns its end. Returns `at` for other values. */
function putShort({ bytes, view }: ByteWriter, at: number, value: unknown): number {
	if (typeof value === "number") return putNumber(view, at, value);
	if (typeof value !== "string" || value.length > SHORT_TEXT_MAX) return at;
	const { length } = value;
	bytes[at] = SHORT_TEXT | length;
	let end = at + 1;
	for (let i = 0; i < length; i++) {
		const unit = value.charCodeAt(i);
		if (unit > 0xff) return at;
		bytes[end++] = unit;
	}
	return end;
}

/** Leaves negative integers to `writeNumber`. */
function putNumber(view: DataView, at: number, value: number): number {
	if ((value | 0) !== value || Object.is(value, -0)) {
		view.setUint8(at, FLOAT64);
		view.setFloat64(at + 1, value, true);
		return at + 9;
	}
	if (value < 0) return at;
	if (value < 0x80) {
		view.setUint8(at, value);
		return at + 1;
	}
	view.setUint8(at, value < 0x8000 ? INT16 : INT32);
	view.setInt32(at + 1, value, true);
	return at + (value < 0x8000 ? 3 : 5);
}

function readField(decoding: Decoding): unknown {
	const tag = decoding.byte();
	if (tag < SHORT_TEXT) return tag;
	if (tag < SHORT_ARRAY) return readLatin1(decoding, tag - SHORT_TEXT);
	if (tag === INT16) return readInt16(decoding);
	if (tag === INT32) return readInt32(decoding);
	return tag === FLOAT64 ? readFloat64(decoding) : decodeAfter(decoding, tag);
}
