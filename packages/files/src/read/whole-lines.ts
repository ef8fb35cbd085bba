/** Cuts encoded text at line endings, so that each piece can be decoded by itself. */
import { isAscii } from "node:buffer";
import { SkeinError } from "@skein/kernel";
import { joinBytes } from "./adjacent-bytes.js";
import { freeChunk } from "./free-chunk.js";
import type { TextEncoding } from "./text-encoding.js";

export interface LineRange {
	/** Names the file in errors. */
	readonly name: string;
	readonly encoding: TextEncoding;
	/** Byte offsets, in whole code units. */
	readonly start: number;
	readonly end: number;
	/** In characters. Here it only bounds the memory, because the exact length is known after decoding. */
	readonly maxLineLength: number;
}

const [LF, CR] = [0x0a, 0x0d];
/** Strings of this size stay in the CPU's cache, and are collected while they are young. */
const SLICE_BYTES = 64 * 1024;
const MAX_CHARACTER_BYTES = 4;

/**
 * Yields the bytes of the lines that begin in the range. Each piece is valid until the next one is requested.
 * @param chunks unless `start` is 0, they begin one code unit before it, which shows whether a line begins at `start`
 */
export async function* wholeLines(chunks: AsyncIterable<Uint8Array>, range: LineRange): AsyncGenerator<Buffer> {
	const { name, encoding, start, end, maxLineLength } = range;
	const { unitBytes } = encoding;
	let offset = Math.max(0, start - unitBytes);
	let isInRange = start === 0;
	/** The beginning of a line, and a lower bound for its characters. */
	let [held, heldLength]: [Uint8Array[], number] = [[], -encoding.markBytes];
	const release = (chunk: Uint8Array): void => {
		held = held.map((part) => (part.buffer === chunk.buffer ? new Uint8Array(part) : part));
		freeChunk(chunk);
	};
	for await (const slice of slices(chunks, encoding, release)) {
		const from = isInRange ? 0 : afterNextEnding(slice, 0, encoding);
		const remaining = end - offset;
		offset += slice.length;
		if (!isInRange && (from ?? slice.length) >= remaining) return;
		if (from === undefined) continue;
		isInRange = true;
		const stop = afterNextEnding(slice, Math.max(from, remaining - unitBytes), encoding);
		const to = stop ?? afterLastEnding(slice, encoding);
		if (to > from) {
			yield joinBytes([...held, slice.subarray(from, to)]);
			[held, heldLength] = [[], 0];
		}
		if (stop !== undefined) return;
		const rest = slice.subarray(to);
		held.push(rest);
		heldLength += rest.length / (isAscii(rest) ? unitBytes : MAX_CHARACTER_BYTES);
		if (heldLength > maxLineLength) throw lineTooLong(name, maxLineLength);
	}
	yield Buffer.concat(held);
}

export const lineTooLong = (name: string, maxLineLength: number): SkeinError =>
	new SkeinError(
		"SKEIN_FILES_INVALID",
		`EINVAL: ${name}: a line has more than ${maxLineLength} characters; is this a text file?`,
		{ details: { errno: "EINVAL", maxLineLength } },
	);

/** Yields the same bytes in small slices, none of which ends inside a code unit or between CR and LF. */
async function* slices(
	chunks: AsyncIterable<Uint8Array>,
	encoding: TextEncoding,
	release: (chunk: Uint8Array) => void,
): AsyncGenerator<Uint8Array> {
	const { unitBytes, unitAt } = encoding;
	let carried: Uint8Array = new Uint8Array();
	for await (const chunk of chunks) {
		try {
			for (let at = 0; at < chunk.length; at += SLICE_BYTES) {
				const part = chunk.subarray(at, at + SLICE_BYTES);
				const slice = carried.length === 0 ? part : Buffer.concat([carried, part]);
				let length = slice.length - (slice.length % unitBytes);
				if (length > 0 && unitAt(slice, length - unitBytes) === CR) length -= unitBytes;
				carried = new Uint8Array(slice.subarray(length));
				yield slice.subarray(0, length);
			}
		} finally {
			release(chunk);
		}
	}
	yield carried;
}

/** The native search passes over the middle of a long line many times faster than a loop. */
function mayHaveEnding({ buffer, byteOffset, length }: Uint8Array): boolean {
	const bytes = Buffer.from(buffer, byteOffset, length);
	return bytes.includes(LF) || bytes.includes(CR);
}

function afterNextEnding(bytes: Uint8Array, from: number, { unitBytes, unitAt }: TextEncoding): number | undefined {
	if (from >= bytes.length || !mayHaveEnding(bytes)) return undefined;
	for (let after = from + unitBytes; after <= bytes.length; after += unitBytes) {
		const unit = unitAt(bytes, after - unitBytes);
		if (unit === LF) return after;
		if (unit === CR && (after + unitBytes > bytes.length || unitAt(bytes, after) !== LF)) return after;
	}
	return undefined;
}

/** 0 if there is none. */
function afterLastEnding(bytes: Uint8Array, { unitBytes, unitAt }: TextEncoding): number {
	if (!mayHaveEnding(bytes)) return 0;
	for (let after = bytes.length - (bytes.length % unitBytes); after > 0; after -= unitBytes) {
		const unit = unitAt(bytes, after - unitBytes);
		if (unit === LF || unit === CR) return after;
	}
	return 0;
}
