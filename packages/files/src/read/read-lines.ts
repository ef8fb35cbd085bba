/**
 * Reads the lines of a text file, or of a byte range of it.
 *
 * T1  a line belongs to the range that contains its first byte. All lines of a compressed file belong to byte 0.
 * T2  a line is decoded in the same way in every range: only its own bytes and the head of the file decide.
 */
import { fileError } from "../file-error.js";
import { type Compression, compressionOf, decompress } from "./decompress.js";
import { freeChunk } from "./free-chunk.js";
import { detectEncoding, type TextEncoding } from "./text-encoding.js";
import { lineTooLong, wholeLines } from "./whole-lines.js";

/** The options of `lines()`. */
export interface LinesOptions {
	/** The encoding of a file without a byte-order mark, such as `"shift_jis"`. By default, it is detected. */
	readonly encoding?: string | undefined;
	/** Lines that begin before this byte offset are left out. Default: 0. */
	readonly start?: number | undefined;
	/** Lines that begin at or after this byte offset are left out. Default: the end of the file. */
	readonly end?: number | undefined;
}

/** The options of `readText` and `readLineBatches`. */
export interface TextOptions extends LinesOptions {
	/** In characters, without the line ending. A longer line is an error with `details.maxLineLength`. Default: 64 Mi. */
	readonly maxLineLength?: number | undefined;
	/** Bypasses the cache, which is faster for bytes that are read only once. Default: false. */
	readonly once?: boolean | undefined;
}

/** The part of `OpenedFile` that text is read through. */
export interface TextFile {
	readonly name: string;
	readonly size: number;
	chunks(start: number, end: number, once: boolean): AsyncIterable<Uint8Array>;
}

/** Bytes that include the lines of a range. */
interface EncodedText {
	readonly chunks: AsyncIterable<Uint8Array>;
	readonly encoding: TextEncoding;
	readonly start: number;
	readonly end: number;
}

/** A file with longer lines is unlikely to be text, and would fill the memory. */
const MAX_LINE_LENGTH = 64 * 1024 * 1024;
/** The encoding is detected in this many bytes. No block is smaller, so they arrive in one request. */
const HEAD_BYTES = 64 * 1024;
/** This many bytes after a range are fetched with it, because its last line usually ends there. */
const TAIL_BYTES = 64 * 1024;

/** ASCII and a line ending, read as UTF-16: an unassigned character, or CJK directly before Gurmukhi or Malayalam. */
const EIGHT_BIT_LINE = /\u0a0d|[\u0a20-\u0a7e\u0d20-\u0d7e](?<=[\u2020-\u7e7e]{3}.)/;

/** Like `readText`, but yields non-empty arrays of lines without their endings. */
export async function* readLineBatches(file: TextFile, options?: TextOptions): AsyncGenerator<string[], void> {
	for await (const text of readText(file, options)) yield splitLines(text);
}

/**
 * Yields the text of a range in strings of about 64 KiB. Each has whole lines with their original endings. The strings
 * of adjoining ranges add up to the text of the file, decompressed and without its byte-order mark.
 * @throws EINVAL for invalid options, a line that is too long, or an unsupported format; EIO for damaged compressed data
 */
export async function* readText(file: TextFile, options: TextOptions = {}): AsyncGenerator<string, void> {
	const { name } = file;
	const { maxLineLength = MAX_LINE_LENGTH } = options;
	const found = await findText(file, options);
	if (found === undefined) return;
	const { chunks, encoding, start, end } = found;
	let markBytes = start === 0 ? encoding.markBytes : 0;
	let isMixed = false;
	for await (const bytes of wholeLines(chunks, { name, encoding, start, end, maxLineLength })) {
		const text = encoding.decode(bytes.subarray(markBytes));
		markBytes = 0;
		if (text.length > maxLineLength && splitLines(text).some((line) => line.length > maxLineLength))
			throw lineTooLong(name, maxLineLength);
		if (bytes.length % encoding.unitBytes !== 0)
			process.emitWarning(
				`${name} is UTF-16 but has an odd number of bytes; the text after a lost or added byte is misread`,
				"SkeinWarning",
			);
		else if (!isMixed && encoding.unitBytes === 2 && EIGHT_BIT_LINE.test(text)) {
			isMixed = true;
			process.emitWarning(
				`${name} is UTF-16, but seems to have lines of 8-bit text too, which are misread`,
				"SkeinWarning",
			);
		}
		if (text !== "") yield text;
	}
}

/**
 * Returns how a file is compressed, or undefined if it is not, so that its ranges can be read in parallel.
 * @throws EINVAL for an unsupported format
 */
export async function findCompression(file: TextFile): Promise<Compression | undefined> {
	return compressionOf(await headOf(file.chunks(0, HEAD_BYTES, true)), file.name);
}

/** Detection takes milliseconds, and all ranges of a file have the same head. */
let latest: { readonly head: Buffer; readonly label: string | undefined; readonly encoding: TextEncoding } | undefined;

/** Of open files that are read in ranges. */
const heads = new WeakMap<TextFile, Buffer>();

/** Undefined if no line can begin in the range. */
async function findText(file: TextFile, options: TextOptions): Promise<EncodedText | undefined> {
	const { name, size } = file;
	const { start = 0, end = Number.POSITIVE_INFINITY, once = false } = options;
	checkRange(name, start, end);
	if (start >= Math.min(end, size)) return undefined;
	const head = heads.get(file) ?? (await headOf(file.chunks(0, HEAD_BYTES, once)));
	if (start > 0) heads.set(file, head);
	/** Reads ahead up to `expectedEnd`, and beyond it in growing steps for as long as the caller keeps reading. */
	async function* read(offset: number, expectedEnd = size): AsyncGenerator<Uint8Array> {
		if (offset < head.length) yield head.subarray(offset);
		for (let [from, step] = [Math.max(offset, head.length), TAIL_BYTES]; from < size; step *= 4) {
			const to = Math.min(size, Math.max(from, expectedEnd) + step);
			yield* file.chunks(from, to, once);
			from = to;
		}
	}
	const compression = compressionOf(head, name);
	if (compression !== undefined) {
		if (start > 0) return undefined;
		const inner = await headOf(decompress((offset) => read(offset, 0), compression, name));
		if (compressionOf(inner, name) !== undefined)
			throw fileError("EINVAL", `${name} is compressed twice; decompress it first`);
		const encoding = detectEncoding(inner, name, options.encoding);
		return { chunks: decompress(read, compression, name), encoding, start, end: Number.POSITIVE_INFINITY };
	}
	if (latest === undefined || latest.label !== options.encoding || !latest.head.equals(head))
		latest = { head, label: options.encoding, encoding: detectEncoding(head, name, options.encoding) };
	const { encoding } = latest;
	const { unitBytes } = encoding;
	if (start === 0 && unitBytes === 1 && looksRandom(head))
		process.emitWarning(`${name} is read as text, but seems to be compressed, encrypted or binary`, "SkeinWarning");
	const [first, last] = [Math.ceil(start / unitBytes) * unitBytes, Math.ceil(end / unitBytes) * unitBytes];
	return { chunks: read(Math.max(0, first - unitBytes), last), encoding, start: first, end: last };
}

/** An eighth of random bytes are control characters, of all kinds. Text has few kinds. */
function looksRandom(head: Buffer): boolean {
	const sample = head.subarray(0, 4096);
	const controls = sample.filter((byte) => byte < 0x20);
	return controls.length > sample.length / 16 && new Set(controls).size > 24;
}

function checkRange(name: string, start: number, end: number): void {
	const isEnd = Number.isSafeInteger(end) || end === Number.POSITIVE_INFINITY;
	if (Number.isSafeInteger(start) && isEnd && start >= 0 && end >= 0) return;
	throw fileError("EINVAL", `${name}: start and end must be whole numbers of 0 or more, not ${start} and ${end}`);
}

async function headOf(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
	const parts: Uint8Array[] = [];
	let length = 0;
	for await (const chunk of chunks) {
		parts.push(chunk);
		length += chunk.length;
		if (length >= HEAD_BYTES) break;
	}
	const head = Buffer.concat(parts, Math.min(length, HEAD_BYTES));
	// When a thread first frees a buffer, V8 discards the optimised code that uses typed arrays. A parser has none yet.
	for (const part of parts) freeChunk(part);
	return head;
}

/** Returns the lines without their endings. */
export function splitLines(text: string): string[] {
	// Searching for a fixed string is many times faster than searching for a pattern.
	const unified = text.includes("\r") ? text.replaceAll("\r\n", "\n").replaceAll("\r", "\n") : text;
	const lines: string[] = [];
	let start = 0;
	// For text beyond Latin-1, this loop is about twice as fast as `split`.
	for (let end = unified.indexOf("\n"); end >= 0; end = unified.indexOf("\n", start)) {
		lines.push(unified.slice(start, end));
		start = end + 1;
	}
	// Text after the last line ending is a line only if it is not empty.
	if (start < unified.length) lines.push(unified.slice(start));
	return lines;
}
