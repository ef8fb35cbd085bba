/**
 * Encodes and decodes the keys of plain objects. Each list of keys is written once per message, and after that it takes
 * one byte.
 *
 * S1  Keys such as `__proto__` and `constructor` are data like any other. The decoder defines them as own fields, so no
 *     setter runs and no prototype changes.
 */
import { type Decoding, type Shape, sameKeys, slotOf } from "./decoding.js";
import type { Encoding } from "./encoding.js";
import { readCount, writeCount } from "./numbers.js";
import { KNOWN_OBJECT, OBJECT, SHAPE_SLOTS, SHORT_TEXT, SHORT_TEXT_MAX } from "./tags.js";
import { readText, writeText } from "./text.js";

/** Indexes up to this many times the number of keys count as close together. */
const DENSE_FACTOR = 4;

/** Release 0.3.0 refuses these keys. */
export const isNewKey = (key: string): boolean => key === "__proto__" || key === "constructor";

/** Writes the tag and, for a new shape, the keys. */
export function writeShape(encoding: Encoding, keys: readonly string[]): void {
	const { writer } = encoding;
	encoding.shapes ??= [];
	const slot = slotOf(keys);
	const known = encoding.shapes[slot];
	if (known !== undefined && sameKeys(known, keys)) {
		writer.ensure(1);
		writer.bytes[writer.position++] = KNOWN_OBJECT + slot;
		return;
	}
	writer.ensure(7);
	writer.bytes[writer.position++] = OBJECT;
	writer.bytes[writer.position++] = slot;
	writeCount(writer, keys.length);
	for (let i = 0; i < keys.length; i++) writeText(writer, keys[i]!);
	encoding.shapes[slot] = keys;
}

export function readShape(decoding: Decoding): Shape {
	const slot = decoding.byte();
	if (slot >= SHAPE_SLOTS) decoding.fail("an unknown slot");
	const count = readCount(decoding);
	if (count === 0) decoding.fail("a shape without keys");
	decoding.expect(count, 2);
	const keys: string[] = [];
	let guarded = false;
	let highestIndex = 0;
	for (let i = 0; i < count; i++) {
		let key = findKnownKey(decoding);
		if (key === undefined) {
			key = readText(decoding);
			if (isSuspect(key)) {
				guarded ||= inherited.has(key);
				highestIndex = Math.max(highestIndex, indexOf(key));
			} else key = knownKeys.keep(key);
		}
		keys.push(key);
	}
	guarded ||= count > 1 && keys[0] === keys[1];
	const shape: Shape = { keys, guarded, sparse: highestIndex > DENSE_FACTOR * count };
	decoding.shapes ??= [];
	decoding.shapes[slot] = shape;
	return shape;
}

function findKnownKey(decoding: Decoding): string | undefined {
	const { bytes, position, end } = decoding;
	const length = bytes[position]! - SHORT_TEXT;
	if (!(length > 0 && length <= SHORT_TEXT_MAX && position + length < end)) return undefined;
	const key = knownKeys.find(bytes, position + 1, length);
	if (key !== undefined) decoding.take(length + 1);
	return key;
}

const inherited: ReadonlySet<string> = new Set(Object.getOwnPropertyNames(Object.prototype));
/**
 * Marks the first characters of keys that may be inherited names or array indexes. Looking a whole key up costs more
 * than reading it, so this table is asked first.
 */
const suspects = new Uint8Array(128);
for (const name of [...inherited, ..."0123456789"]) suspects[name.charCodeAt(0)] = 1;

function isSuspect(key: string): boolean {
	const first = key.charCodeAt(0);
	return first < 128 && suspects[first] === 1 && (first <= 0x39 || inherited.has(key));
}

/** The array index that a key stands for. 0 for any other key, because index 0 needs no reserved memory either. */
function indexOf(key: string): number {
	const index = Number(key);
	return Number.isInteger(index) && String(index) === key ? index : 0;
}

const CACHE_SLOTS = 1024;

/**
 * Caches keys that were decoded recently, and finds them by their bytes. Without this, a third of the time for
 * decoding an object goes into creating a new string for every key and into V8's look-up of that string.
 *
 * K1  The cache affects only speed: the bytes of a key are always compared in full.
 * K2  The memory is limited to CACHE_SLOTS keys of at most SHORT_TEXT_MAX characters, whatever peers send.
 */
class KnownKeys {
	readonly #keys: string[] = new Array<string>(CACHE_SLOTS).fill("");

	/** The key made of the `length` Latin-1 characters at `at`, if it is cached. */
	find(bytes: Uint8Array, at: number, length: number): string | undefined {
		const key = this.#keys[slotFor(length, bytes[at]!, bytes[at + (length >> 1)]!, bytes[at + length - 1]!)]!;
		if (key.length !== length) return undefined;
		for (let i = 0; i < length; i++) if (key.charCodeAt(i) !== bytes[at + i]) return undefined;
		return key;
	}

	/** Returns an equal string, which is faster as a key. */
	keep(key: string): string {
		const { length } = key;
		if (length === 0 || length > SHORT_TEXT_MAX) return key;
		const slot = slotFor(length, key.charCodeAt(0), key.charCodeAt(length >> 1), key.charCodeAt(length - 1));
		// Object.keys returns the very string by which V8 knows the field.
		this.#keys[slot] = Object.keys({ [key]: 0 })[0]!;
		return this.#keys[slot];
	}
}

const slotFor = (length: number, first: number, middle: number, last: number): number =>
	(length * 37 + first * 7 + middle * 17 + last * 131) & (CACHE_SLOTS - 1);

/** Contains only keys that are not suspect. */
const knownKeys = new KnownKeys();
