/**
 * Detects the encoding of a text file from its head, and decodes its lines. No single byte decides for a whole file:
 * UTF-16 is recognised by counting, and where the head is not clearly UTF-8, each line is UTF-8 or Windows-1252 by itself.
 *
 * Patterns in this file match "binary strings", which have one character for each byte.
 */
// biome-ignore-all lint/suspicious/noControlCharactersInRegex: the patterns match bytes
import { decoderOf, guessingDecoder, UTF8_SEQUENCE } from "@skein/kernel";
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
	const decode = encoding === undefined ? guessingDecoder(head) : decoderOf(encoding);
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

/** Recognises UTF-16 without a byte-order mark, or with a damaged one, by the zero bytes of its ASCII characters. */
function findUtf16(head: Buffer, binary: string): string | undefined {
	if (!head.includes(0)) return undefined;
	const little = { encoding: "utf-16le", ...countAscii(head, littleEndianAt) };
	const big = { encoding: "utf-16be", ...countAscii(head, bigEndianAt) };
	const [more, fewer] = little.count >= big.count ? [little, big] : [big, little];
	if (more.count > Math.ceil(head.length / 2) / 2) return more.encoding;
	// Line feeds are the best evidence: each has a zero byte in UTF-16, and elsewhere only by damage.
	const lineFeeds = binary.split("\n").length - 1;
	const byLines = [little, big].find(({ lines }) => lines >= 3 && lines > lineFeeds * 0.75);
	// Records of 8-bit text may end with a zero too, but it is valid UTF-8 without other control bytes.
	if (byLines !== undefined && !isPlainText(binary)) return byLines.encoding;
	// Chinese in UTF-16 has the byte of a line feed too, but also all other control bytes.
	const hasStrayZeros = more.count < Math.min(lineFeeds / 2, head.length / 32);
	if (hasStrayZeros && new Set(binary.match(/[\x01-\x08\x0e-\x1f]/g)).size <= 4) return undefined;
	// Other scripts have few zeros, but many bytes that text in UTF-8 does not have. A run of zeros counts once.
	const foreign = binary.replace(UTF8_SEQUENCE, "").match(/\0+|[\x01-\x08\x0e-\x1a\x80-\xff]/g) ?? [];
	if (foreign.length < Math.max(3, head.length / 8) || foreign.every((bytes) => bytes[0] === "\0")) return undefined;
	if (more.count >= 2 && more.count > 4 * fewer.count) return more.encoding;
	return [little, big].find(({ isFirst }) => isFirst)?.encoding;
}

/** Every second byte of Devanagari in UTF-16 is that of a tab. */
const isPlainText = (binary: string): boolean =>
	!/[\x01-\x08\x0e-\x1a\x80-\xff]|(?:\t[^\t]){5}/.test(binary.replace(UTF8_SEQUENCE, ""));

function countAscii(head: Buffer, unitAt: TextEncoding["unitAt"]): { count: number; lines: number; isFirst: boolean } {
	const isAsciiAt = (at: number): boolean => unitAt(head, at) >= 0x09 && unitAt(head, at) < 0x80;
	let [count, lines] = [0, 0];
	for (let at = 0; at + 1 < head.length; at += 2) {
		if (isAsciiAt(at)) count += 1;
		if (unitAt(head, at) === 0x0a) lines += 1;
	}
	return { count, lines, isFirst: isAsciiAt(0) };
}
