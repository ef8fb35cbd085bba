import { isAscii, isUtf8 as isWholeUtf8 } from "node:buffer";

/** Decodes a file as editors and shells save it: in UTF-8 or UTF-16, with or without a byte-order mark. */
export const decodeText = (bytes: Uint8Array): string => new TextDecoder(textEncodingOf(bytes)).decode(bytes);

export const isUtf8 = (bytes: Uint8Array): boolean => textEncodingOf(bytes) === "utf-8";

/** The files that we read begin with an ASCII character, so a zero byte next to it means that each character has two bytes. */
export function textEncodingOf([first, second]: Uint8Array): string {
	if ((first === 0xff && second === 0xfe) || second === 0) return "utf-16le";
	return (first === 0xfe && second === 0xff) || first === 0 ? "utf-16be" : "utf-8";
}

/**
 * Decodes a user's text incrementally. Besides the encodings above, it may have that of older Windows programs and
 * spreadsheets: Windows-1252. The first piece that is not ASCII shows which one it is.
 */
export class TextPieces {
	#decoder: InstanceType<typeof TextDecoder> | undefined;
	/**
	 * What may be the beginning of a character, before the encoding is known. Undefined before the first piece.
	 */
	#held: Uint8Array | undefined;

	decode(piece: Uint8Array): string {
		if (this.#decoder !== undefined) return this.#decoder.decode(piece, { stream: true });
		const encoding = this.#held === undefined ? textEncodingOf(piece) : "utf-8";
		const bytes = this.#held === undefined || this.#held.length === 0 ? piece : Buffer.concat([this.#held, piece]);
		const whole = encoding === "utf-8" ? withoutCutEnd(bytes) : bytes;
		if (encoding === "utf-8" && isAscii(whole)) {
			this.#held = bytes.slice(whole.length);
			return utf8.decode(whole);
		}
		this.#decoder = new TextDecoder(encoding !== "utf-8" || isMostlyUtf8(whole) ? encoding : "windows-1252");
		return this.#decoder.decode(bytes, { stream: true });
	}

	/** What is left of a character that was cut off. */
	end(): string {
		return this.#decoder?.decode() ?? new TextDecoder("windows-1252").decode(this.#held);
	}
}

const utf8 = new TextDecoder();

/** Whether there are at least as many multi-byte characters as damaged ones. */
function isMostlyUtf8(bytes: Uint8Array): boolean {
	if (isWholeUtf8(bytes)) return true;
	const characters = utf8.decode(bytes).match(/\P{ASCII}/gu) ?? [];
	return 2 * characters.filter((character) => character === "\ufffd").length <= characters.length;
}

/** Leaves out a character at the end whose other bytes may be in the next piece. */
function withoutCutEnd(bytes: Uint8Array): Uint8Array {
	for (let at = bytes.length - 1; at >= 0 && at >= bytes.length - 3 && bytes[at]! >= 0x80; at -= 1) {
		if (bytes[at]! >= 0xc0) return bytes.subarray(0, at);
	}
	return bytes;
}
