/**
 * Encodes and decodes Date, RegExp, URL, Map, Set, big integers, and the results of regular expressions. Fields that a
 * program has added to them are not sent.
 */
import type { Decoding } from "./decoding.js";
import type { Encoding } from "./encoding.js";
import { readCount, readFloat64, writeCount, writeFloat64, writeNumber } from "./numbers.js";
import { Refusal, type Step } from "./refusal.js";
import { BIGINT, BIGINT64, DATE, MAP, MATCH, REGEXP, SET, URL_TEXT } from "./tags.js";
import { hexSlice, readText, writeText } from "./text.js";

const MAX_PATTERN_LENGTH = 64 * 1024;
/** These methods are taken from the built-in prototypes. They throw for a value that only looks like an instance. */
const timeOf = Date.prototype.getTime;

export function writeDate({ writer }: Encoding, value: Date): void {
	const time = timeOf.call(value);
	writer.ensure(9);
	writer.bytes[writer.position++] = DATE;
	writeFloat64(writer, time);
}

export function readDate(decoding: Decoding): Date {
	return new Date(readFloat64(decoding));
}

export function writeRegExp(encoding: Encoding, value: RegExp): void {
	const source = String(Reflect.get(RegExp.prototype, "source", value));
	const flags = String(Reflect.get(RegExp.prototype, "flags", value));
	if (source.length > MAX_PATTERN_LENGTH) {
		encoding.refuseSize(`a pattern of ${source.length} characters exceeds the limit of ${MAX_PATTERN_LENGTH}`);
		return;
	}
	const { writer } = encoding;
	writer.ensure(1);
	writer.bytes[writer.position++] = REGEXP;
	writeText(writer, source);
	writeText(writer, flags);
}

export function readRegExp(decoding: Decoding): RegExp {
	const source = readText(decoding);
	const flags = readText(decoding);
	if (source.length > MAX_PATTERN_LENGTH) decoding.exceed(`a pattern of ${source.length} characters`);
	try {
		return new RegExp(source, flags);
	} catch {
		return decoding.fail("an invalid regular expression");
	}
}

export function writeUrl({ writer }: Encoding, value: URL): void {
	const href = String(Reflect.get(URL.prototype, "href", value));
	writer.ensure(1);
	writer.bytes[writer.position++] = URL_TEXT;
	writeText(writer, href);
}

export function readUrl(decoding: Decoding): URL {
	const href = readText(decoding);
	try {
		return new URL(href);
	} catch {
		return decoding.fail("an invalid URL");
	}
}

const sizeOfMap = Object.getOwnPropertyDescriptor(Map.prototype, "size")!.get as (this: unknown) => number;
const sizeOfSet = Object.getOwnPropertyDescriptor(Set.prototype, "size")!.get as (this: unknown) => number;
const entriesOf = Map.prototype.entries;
const membersOf = Set.prototype.values;

const changed = (): Refusal => new Refusal("SKEIN_CODEC_UNSENDABLE", "it was modified while it was being encoded");

/** Throws a TypeError for a value that only looks like a Map. */
export function writeMap(encoding: Encoding, map: Map<unknown, unknown>): void {
	const size = sizeOfMap.call(map);
	if (!encoding.enter(map, size)) return;
	begin(encoding, MAP, size);
	let order = 0;
	let step: Step | undefined;
	try {
		for (const [key, value] of entriesOf.call(map)) {
			if (++order > size) break;
			step = { kind: "key", order };
			if (typeof key === "object") encoding.hasObjectKeys = true;
			encoding.encode(encoding, key);
			step = { kind: "entry", key, order };
			encoding.encode(encoding, value);
		}
		step = undefined;
		if (order !== size) throw changed();
	} catch (error) {
		throw step === undefined ? error : Refusal.within(error, step);
	}
	encoding.leave();
}

/** Throws a TypeError for a value that only looks like a Set. */
export function writeSet(encoding: Encoding, set: Set<unknown>): void {
	const size = sizeOfSet.call(set);
	if (!encoding.enter(set, size)) return;
	begin(encoding, SET, size);
	let order = 0;
	try {
		for (const member of membersOf.call(set)) {
			if (++order > size) break;
			if (typeof member === "object") encoding.hasObjectKeys = true;
			encoding.encode(encoding, member);
		}
	} catch (error) {
		throw Refusal.within(error, { kind: "member", order });
	}
	if (order !== size) throw changed();
	encoding.leave();
}

function begin(encoding: Encoding, tag: number, size: number): void {
	const { writer } = encoding;
	writer.ensure(6);
	writer.bytes[writer.position++] = tag;
	writeCount(writer, size);
}

export function readMap(decoding: Decoding, decode: (decoding: Decoding) => unknown): Map<unknown, unknown> {
	const size = readCount(decoding);
	decoding.enter(size, 2);
	const map = new Map<unknown, unknown>();
	for (let i = 0; i < size; i++) {
		const key = decode(decoding);
		map.set(key, decode(decoding));
	}
	decoding.leave();
	return map;
}

export function readSet(decoding: Decoding, decode: (decoding: Decoding) => unknown): Set<unknown> {
	const size = readCount(decoding);
	decoding.enter(size, 1);
	const set = new Set<unknown>();
	for (let i = 0; i < size; i++) set.add(decode(decoding));
	decoding.leave();
	return set;
}

/** Encodes and decodes bigints: in eight bytes if they are enough, else as sign and magnitude. */
export function writeBigInt(encoding: Encoding, value: bigint): void {
	const { writer, limits } = encoding;
	if (BigInt.asIntN(64, value) === value) {
		writer.ensure(9);
		writer.bytes[writer.position] = BIGINT64;
		writer.view.setBigInt64(writer.position + 1, value, true);
		writer.position += 9;
		return;
	}
	const hex = (value < 0n ? -value : value).toString(16);
	const size = (hex.length + 1) >> 1;
	if (size > limits.maxBigInt) {
		encoding.refuseSize(`a bigint of ${size} bytes exceeds the limit of ${limits.maxBigInt}`);
		return;
	}
	writer.ensure(size + 7);
	writer.bytes[writer.position++] = BIGINT;
	writer.bytes[writer.position++] = value < 0n ? 1 : 0;
	writeCount(writer, size);
	writer.bytes.set(Buffer.from(hex.padStart(size * 2, "0"), "hex"), writer.position);
	writer.position += size;
}

export function readBigInt(decoding: Decoding): bigint {
	const sign = decoding.byte();
	if (sign > 1) decoding.fail("a bigint with an unknown sign");
	const size = readCount(decoding);
	if (size === 0) decoding.fail("a bigint without bytes");
	if (size > decoding.limits.maxBigInt) decoding.exceed(`a bigint of ${size} bytes`);
	const at = decoding.take(size);
	const magnitude = BigInt(`0x${hexSlice.call(decoding.bytes, at, at + size)}`);
	return sign === 1 ? -magnitude : magnitude;
}

interface Match extends Array<unknown> {
	readonly index: number;
	readonly groups: unknown;
}

/** Encodes and decodes what `match`, `matchAll` and `exec` return: an array with the position of the match and its groups. */
export const isMatch = (array: readonly unknown[]): array is Match =>
	typeof (array as Partial<Match>).index === "number" && Object.hasOwn(array, "groups");

/**
 * Writes what precedes the array. The searched string is not sent, because each of a thousand matches would contain
 * all of it.
 */
export function writeMatch(encoding: Encoding, { index, groups }: Match): void {
	const { writer } = encoding;
	writer.ensure(1);
	writer.bytes[writer.position++] = MATCH;
	writeNumber(writer, index);
	encoding.encode(encoding, groups);
}

export function readMatch(decoding: Decoding, decode: (decoding: Decoding) => unknown): unknown[] {
	decoding.enter(3, 1);
	const index = decode(decoding);
	const groups = decode(decoding);
	const array = decode(decoding);
	if (typeof index !== "number" || !Array.isArray(array)) return decoding.fail("a match that is not an array");
	decoding.leave();
	return Object.assign(array, { index, groups });
}
