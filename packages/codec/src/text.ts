/**
 * Encodes and decodes strings.
 *
 * T1  Every string comes back exactly, lone surrogates included.
 * T2  A string whose characters all fit in a byte takes one byte per character, and any other string takes two.
 * V8 stores strings in the same two forms, so a long string is copied as memory. Short strings are faster character by
 *    character than through a native call.
 */
import type { ByteWriter } from "./byte-writer.js";
import type { Decoding } from "./decoding.js";
import { readCount, writeCount } from "./numbers.js";
import { LATIN1, SHORT_TEXT, SHORT_TEXT_MAX, UTF16 } from "./tags.js";

const MAX_COPIED_LENGTH = 12;
const MAX_SLICE_LENGTH = 3 * MAX_COPIED_LENGTH;
const WINDOW_BYTES = 512;
/** V8 knows without searching that this never matches a string which it stores in one byte per character. */
const WIDE = /[^\0-\xff]/;

export function writeText(writer: ByteWriter, text: string): void {
	const { length } = text;
	if (length > SHORT_TEXT_MAX || !writeShortText(writer, text)) writeLongText(writer, text);
}

/** Returns false, and writes nothing, if the string needs two bytes per character. */
function writeShortText(writer: ByteWriter, text: string): boolean {
	const { length } = text;
	writer.ensure(length + 1);
	const { bytes } = writer;
	const at = writer.position + 1;
	for (let i = 0; i < length; i++) {
		const unit = text.charCodeAt(i);
		if (unit > 0xff) return false;
		bytes[at + i] = unit;
	}
	bytes[at - 1] = SHORT_TEXT | length;
	writer.position = at + length;
	return true;
}

function writeLongText(writer: ByteWriter, text: string): void {
	const { length } = text;
	const wide = WIDE.test(text);
	writer.ensure(6 + length * (wide ? 2 : 1));
	writer.bytes[writer.position++] = wide ? UTF16 : LATIN1;
	writeCount(writer, length);
	const written = (wide ? ucs2Write : latin1Write).call(writer.bytes, text, writer.position);
	writer.position += written;
}

/** Reads a string where nothing else is allowed, such as a key or a name. */
export function readText(decoding: Decoding): string {
	const tag = decoding.byte();
	if (tag >= SHORT_TEXT && tag <= SHORT_TEXT + SHORT_TEXT_MAX) return readLatin1(decoding, tag - SHORT_TEXT);
	if (tag === LATIN1) return readLatin1(decoding, readCount(decoding));
	if (tag === UTF16) return readUtf16(decoding);
	return decoding.fail("expected a string");
}

export function readUtf16(decoding: Decoding): string {
	const size = readCount(decoding) * 2;
	const at = decoding.take(size);
	return ucs2Slice.call(decoding.bytes, at, at + size);
}

export function readLatin1(decoding: Decoding, length: number): string {
	const at = decoding.take(length);
	const b = decoding.bytes;
	const { fromCharCode } = String;
	switch (length) {
		case 0:
			return "";
		case 1:
			return fromCharCode(b[at]!);
		case 2:
			return fromCharCode(b[at]!, b[at + 1]!);
		case 3:
			return fromCharCode(b[at]!, b[at + 1]!, b[at + 2]!);
		case 4:
			return fromCharCode(b[at]!, b[at + 1]!, b[at + 2]!, b[at + 3]!);
		case 5:
			return fromCharCode(b[at]!, b[at + 1]!, b[at + 2]!, b[at + 3]!, b[at + 4]!);
		case 6:
			return fromCharCode(b[at]!, b[at + 1]!, b[at + 2]!, b[at + 3]!, b[at + 4]!, b[at + 5]!);
		case 7:
			return fromCharCode(b[at]!, b[at + 1]!, b[at + 2]!, b[at + 3]!, b[at + 4]!, b[at + 5]!, b[at + 6]!);
		default:
			return length <= MAX_SLICE_LENGTH ? cut(decoding, at, length) : latin1Slice.call(b, at, at + length);
	}
}

/**
 * Slices a short string out of a longer one that was decoded for many such slices: one native call costs as much as five slices. V8 copies
 * a slice of up to MAX_COPIED_LENGTH characters. A longer slice would retain the whole longer string, so it is joined from copied parts.
 */
function cut(decoding: Decoding, at: number, length: number): string {
	if (at < decoding.windowStart || at + length > decoding.windowEnd) {
		decoding.windowStart = at;
		decoding.windowEnd = Math.min(at + WINDOW_BYTES, decoding.end);
		decoding.window = latin1Slice.call(decoding.bytes, at, decoding.windowEnd);
	}
	const from = at - decoding.windowStart;
	const to = from + length;
	let text = decoding.window.substring(from, Math.min(from + MAX_COPIED_LENGTH, to));
	for (let next = from + MAX_COPIED_LENGTH; next < to; next += MAX_COPIED_LENGTH) {
		text += decoding.window.substring(next, Math.min(next + MAX_COPIED_LENGTH, to));
	}
	return text;
}

/**
 * Node's own conversions between memory and strings, which work for any Uint8Array. `Buffer#toString` and `#write` use
 * them, too.
 */

interface NativeText {
	latin1Slice(this: Uint8Array, start: number, end: number): string;
	ucs2Slice(this: Uint8Array, start: number, end: number): string;
	hexSlice(this: Uint8Array, start: number, end: number): string;
	latin1Write(this: Uint8Array, text: string, at: number): number;
	ucs2Write(this: Uint8Array, text: string, at: number): number;
}

/** The checks of the public methods would take a third of the time for a short string. */
export const { latin1Slice, ucs2Slice, hexSlice, latin1Write, ucs2Write } = Buffer.prototype as unknown as NativeText;
