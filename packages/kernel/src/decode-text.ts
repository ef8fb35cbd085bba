import { isAscii, isUtf8 as isWholeUtf8 } from "node:buffer";

/** Decodes a file as editors and shells save it: in UTF-8 or UTF-16, with or without a byte-order mark. */
export const decodeText = (bytes: Uint8Array): string => new TextDecoder(textEncodingOf(bytes)).decode(bytes);

export const isUtf8 = (bytes: Uint8Array): boolean => textEncodingOf(bytes) === "utf-8";

/** The files that we read begin with an ASCII character, so a zero byte next to it means that each character has two bytes. */
export function textEncodingOf([first, second]: Uint8Array): string {
	if ((first === 0xff && second === 0xfe) || second === 0) return "utf-16le";
	return (first === 0xfe && second === 0xff) || first === 0 ? "utf-16be" : "utf-8";
}

/** Decodes whole lines, and keeps a byte-order mark. */
type LineDecoder = (lines: Buffer) => string;

/** @param encoding a name as `TextDecoder` reports it */
export function decoderOf(encoding: string): LineDecoder {
	if (encoding === "utf-8") return decodeUtf8;
	const decoder = new TextDecoder(encoding, { ignoreBOM: true });
	return (lines) => decoder.decode(lines);
}

const decodeUtf8 = (lines: Buffer): string => lines.toString(isAscii(lines) ? "latin1" : "utf8");

/** A multi-byte character of UTF-8. These patterns match strings that have one character for each byte. */
export const UTF8_SEQUENCE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}/g;
/** The beginning of one, at the end of the head. */
const CUT_SEQUENCE = /[\xc2-\xf4][\x80-\xbf]{0,2}$/;
/**
 * Text in Windows-1252 that is valid UTF-8 by accident: an accented letter and punctuation at the end of a word, as in
 * "Gruß…", "CAFÉ®" and "été »". In UTF-8, that would be a word that changes its script.
 */
const LOOKALIKE =
	/(?:[A-Z][\xc7\xc9-\xcb\xcd\xd1-\xdd]|[A-Za-z]\xdf|\d\xd7)[\x80-\xbf]|[a-z][\xe0-\xef][\x85\x92-\x94\xa0\xab\xae\xbb]{2}/g;

const countOf = (binary: string, pattern: RegExp): number => binary.match(pattern)?.length ?? 0;
const countInvalid = (binary: string): number => countOf(binary.replace(UTF8_SEQUENCE, ""), /[\x80-\xff]/g);

/** Whether there are multi-byte characters, and at least as many as invalid bytes. */
function isClearlyUtf8(binary: string): boolean {
	const sequences = countOf(binary, UTF8_SEQUENCE);
	return sequences > 0 && sequences - countOf(binary, LOOKALIKE) >= Math.max(1, countInvalid(binary));
}

/** Unless the head of a text is clearly UTF-8, each of its lines is UTF-8 or Windows-1252 by itself. */
export function guessingDecoder(head: Buffer): LineDecoder {
	const binaryHead = head.toString("latin1");
	if (isClearlyUtf8(binaryHead)) return decodeUtf8;
	const isHeadValid = countInvalid(binaryHead.replace(CUT_SEQUENCE, "")) === 0;
	const decodeWindows = decoderOf("windows-1252");
	const isTrusted = (bytes: Buffer): boolean => (isHeadValid ? isWholeUtf8(bytes) : isAscii(bytes));
	return (lines) => {
		if (isTrusted(lines)) return decodeUtf8(lines);
		const binary = lines.toString("latin1");
		if (binary.search(UTF8_SEQUENCE) < 0) return decodeWindows(lines);
		return binary.replace(/[^\r\n]+/g, (line, at: number) => {
			const bytes = lines.subarray(at, at + line.length);
			return isTrusted(bytes) || isClearlyUtf8(line) ? decodeUtf8(bytes) : decodeWindows(bytes);
		});
	};
}
