/**
 * Three strings that say where a call goes, such as the name of an actor and that of its method. The same ones are sent many
 * times, so the sender encodes them once, and the receiver caches them. They travel as an array like any other. This
 * saves about a tenth of the processor time of a call to an actor.
 *
 * The class is shared by all copies of this package, because the copy that created the strings may not be the one that
 * sends them.
 */

import { globalSlot } from "@skein/kernel";
import { ByteWriter } from "./byte-writer.js";
import type { Decoding } from "./decoding.js";
import type { Encoding } from "./encoding.js";
import { SHORT_ARRAY, SHORT_TEXT, SHORT_TEXT_MAX } from "./tags.js";
import { readText, writeText } from "./text.js";

type Three = readonly [string, string, string];

class Texts {
	readonly bytes: Uint8Array;
	readonly texts: Three;

	constructor(bytes: Uint8Array, texts: Three) {
		this.bytes = bytes;
		this.texts = texts;
	}
}

let scratch: ByteWriter | undefined;

export const SentTexts: typeof Texts = globalSlot("skein.sent-texts", () => Texts);

/** Returns what can be sent in place of the strings. */
export function encodeTexts<T extends Three>(texts: T): T {
	scratch ??= new ByteWriter(256);
	const writer = scratch;
	writer.position = 0;
	writer.bytes[writer.position++] = SHORT_ARRAY + texts.length;
	for (const text of texts) writeText(writer, text);
	return new SentTexts(new Uint8Array(writer.bytes.subarray(0, writer.position)), texts) as unknown as T;
}

/** The inverse of `encodeTexts`. Other values stay as they are. Undefined if the class is that of an earlier release. */
export const textsOf = (value: unknown): unknown => (value instanceof SentTexts ? value.texts : value);

export function writeTexts({ writer }: Encoding, { bytes }: Texts): void {
	const { length } = bytes;
	writer.ensure(length);
	const { bytes: to, position } = writer;
	for (let at = 0; at < length; at += 1) to[position + at] = bytes[at]!;
	writer.position = position + length;
}

/** The size of the cache. A power of two. */
const CACHE_SLOTS = 256;
/** A direct-mapped cache of recently read strings. */
const recent: (Three | undefined)[] = new Array<Three | undefined>(CACHE_SLOTS).fill(undefined);

/** Reads an array of three short strings. Returns undefined, and reads nothing, if the next values are something else. */
export function readTexts(decoding: Decoding): string[] | undefined {
	const { bytes, position: first } = decoding;
	const second = endOfString(bytes, first);
	const third = endOfString(bytes, second);
	const end = endOfString(bytes, third);
	if (!(end <= decoding.end)) return undefined;
	const place = (31 * bytes[third - 1]! + 7 * bytes[third - 2]! + bytes[end - 1]!) & (CACHE_SLOTS - 1);
	let known = recent[place];
	if (
		known !== undefined &&
		isText(known[1], bytes, second) &&
		isText(known[2], bytes, third) &&
		isText(known[0], bytes, first)
	)
		decoding.position = end;
	else {
		known = [readText(decoding), readText(decoding), readText(decoding)];
		recent[place] = known;
	}
	return [known[0], known[1], known[2]];
}

/** The position after the short string at `at`. NaN if there is none. */
function endOfString(bytes: Uint8Array, at: number): number {
	const length = bytes[at]! - SHORT_TEXT;
	return length >= 0 && length <= SHORT_TEXT_MAX ? at + 1 + length : Number.NaN;
}

function isText(text: string, bytes: Uint8Array, at: number): boolean {
	const { length } = text;
	if (length !== bytes[at]! - SHORT_TEXT) return false;
	// Ids that differ often share a prefix.
	for (let i = length - 1; i >= 0; i -= 1) if (text.charCodeAt(i) !== bytes[at + 1 + i]) return false;
	return true;
}
