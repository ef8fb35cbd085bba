/**
 * Detects the encoding of a text file from its head, and decodes its lines. No single byte decides for a whole file:
 * UTF-16 is recognised by counting, and where the head is not clearly UTF-8, each line is UTF-8 or Windows-1252 by itself.
 *
 * Patterns in this file match "binary strings", which have one character for each byte.
 */
// biome-ignore-all lint/suspicious/noControlCharactersInRegex: the patterns match bytes
import { isAscii, isUtf8 } from "node:buffer";
import { fileError } from "../file-error.js";

export interface TextEncoding {
	/** The length of the byte-order mark, or 0. */
	readonly markBytes: number;
	/** The size of a code unit: 2 for UTF-16, and otherwise 1. */
	readonly unitBytes: number;
	unitAt(bytes: Uint8Array, offset: number): number;
	/** @param lines whole lines */
	decode(lines: Buffer): string;
}

const MARKS = [
	["\xef\xbb\xbf", "utf-8"],
	["\xff\xfe", "utf-16le"],
	["\xfe\xff", "utf-16be"],
] as const;

/**
 * @param name names the file in errors
 * @param label a name that `TextDecoder` accepts. As in browsers, a byte-order mark overrides it.
 * @throws EINVAL
 */
export function detectEncoding(head: Buffer, name: string, label?: string): TextEncoding {
	const binary = head.toString("latin1");
	if (/^(?:\xff\xfe\0\0(?:..[\0-\x10]\0|$)|\0\0\xfe\xff)/s.test(binary))
		throw fileError("EINVAL", `${name} is encoded in UTF-32, which is not supported; convert it to UTF-8`);
	const given = label === undefined ? undefined : encodingNamed(label, name);
	const [mark = "", marked] = MARKS.find(([mark]) => binary.startsWith(mark)) ?? [];
	const encoding = marked ?? given ?? findUtf16(head, binary);
	const decode = encoding === undefined ? guessingDecoder(binary) : decoderOf(encoding);
	const unitAt = encoding === "utf-16le" ? littleEndianAt : encoding === "utf-16be" ? bigEndianAt : byteAt;
	return { markBytes: mark.length, unitBytes: unitAt === byteAt ? 1 : 2, unitAt, decode };
}

const byteAt = (bytes: Uint8Array, at: number): number => bytes[at]!;
const littleEndianAt = (bytes: Uint8Array, at: number): number => bytes[at]! | (bytes[at + 1]! << 8);
const bigEndianAt = (bytes: Uint8Array, at: number): number => (bytes[at]! << 8) | bytes[at + 1]!;

function encodingNamed(label: string, name: string): string {
	try {
		return new TextDecoder(label).encoding;
	} catch (error) {
		const hint = 'use a name such as "utf-8", "windows-1252" or "shift_jis"';
		throw fileError("EINVAL", `${name}: unknown encoding "${label}"; ${hint}`, error);
	}
}

function decoderOf(encoding: string): TextEncoding["decode"] {
	if (encoding === "utf-8") return decodeUtf8;
	const decoder = new TextDecoder(encoding, { ignoreBOM: true });
	// Without `stream`, some versions of Node decode Windows-1252 as Latin-1, which lacks "€".
	return (lines) => decoder.decode(lines, { stream: true }) + decoder.decode();
}

const decodeUtf8 = (lines: Buffer): string => lines.toString(isAscii(lines) ? "latin1" : "utf8");

/** Recognises UTF-16 without a byte-order mark, or with a damaged one, by the zero bytes of its ASCII characters. */
function findUtf16(head: Buffer, binary: string): string | undefined {
	if (!head.includes(0)) return undefined;
	const little = { encoding: "utf-16le", ...countAscii(head, littleEndianAt) };
	const big = { encoding: "utf-16be", ...countAscii(head, bigEndianAt) };
	const [more, fewer] = little.count >= big.count ? [little, big] : [big, little];
	if (more.count > Math.ceil(head.length / 2) / 2) return more.encoding;
	// Other scripts have few zeros, but many bytes that text in UTF-8 does not have. A run of zeros counts once.
	const foreign = countOf(binary.replace(SEQUENCE, ""), /\0+|[\x01-\x08\x0e-\x1a\x80-\xff]/g);
	if (foreign < Math.max(3, head.length / 8)) return undefined;
	if (more.count >= 2 && more.count > 4 * fewer.count) return more.encoding;
	return [little, big].find(({ isFirst }) => isFirst)?.encoding;
}

function countAscii(head: Buffer, unitAt: TextEncoding["unitAt"]): { count: number; isFirst: boolean } {
	const isAsciiAt = (at: number): boolean => unitAt(head, at) >= 0x09 && unitAt(head, at) < 0x80;
	let count = 0;
	for (let at = 0; at + 1 < head.length; at += 2) if (isAsciiAt(at)) count += 1;
	return { count, isFirst: isAsciiAt(0) };
}

/** A multi-byte character of UTF-8. */
const SEQUENCE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}/g;
/** The beginning of one, at the end of the head. */
const CUT_SEQUENCE = /[\xc2-\xf4][\x80-\xbf]{0,2}$/;
/**
 * Text in Windows-1252 that is valid UTF-8 by accident: an accented letter and punctuation at the end of a word, as in
 * "Gruß…", "CAFÉ®" and "été »". In UTF-8, that would be a word that changes its script.
 */
const LOOKALIKE =
	/(?:[A-Z][\xc7\xc9-\xcb\xcd\xd1-\xdd]|[A-Za-z]\xdf|\d\xd7)[\x80-\xbf]|[a-z][\xe0-\xef][\x85\x92-\x94\xa0\xab\xae\xbb]{2}/g;

const countOf = (binary: string, pattern: RegExp): number => binary.match(pattern)?.length ?? 0;
const countInvalid = (binary: string): number => countOf(binary.replace(SEQUENCE, ""), /[\x80-\xff]/g);

/** Whether there are multi-byte characters, and at least as many as invalid bytes. */
function isClearlyUtf8(binary: string): boolean {
	const sequences = countOf(binary, SEQUENCE);
	return sequences > 0 && sequences - countOf(binary, LOOKALIKE) >= Math.max(1, countInvalid(binary));
}

function guessingDecoder(binaryHead: string): TextEncoding["decode"] {
	if (isClearlyUtf8(binaryHead)) return decodeUtf8;
	const isHeadValid = countInvalid(binaryHead.replace(CUT_SEQUENCE, "")) === 0;
	const decodeWindows = decoderOf("windows-1252");
	const isTrusted = (bytes: Buffer): boolean => (isHeadValid ? isUtf8(bytes) : isAscii(bytes));
	return (lines) => {
		if (isTrusted(lines)) return decodeUtf8(lines);
		const binary = lines.toString("latin1");
		if (binary.search(SEQUENCE) < 0) return decodeWindows(lines);
		return binary.replace(/[^\r\n]+/g, (line, at: number) => {
			const bytes = lines.subarray(at, at + line.length);
			return isTrusted(bytes) || isClearlyUtf8(line) ? decodeUtf8(bytes) : decodeWindows(bytes);
		});
	};
}
