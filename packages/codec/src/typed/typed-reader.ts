/**
 * What a generated decoder reads from: one message, with one string section out of which its short strings are sliced, and
 * with the values that only the generic codec can read.
 *
 * R1  A generated decoder does not check each read of fixed size. A read beyond the end is noticed at the latest when
 *     `finish` compares the positions, which is before any value is handed out.
 * R2  A declared count is compared with the bytes that remain before anything is allocated for it.
 * R3  A string that a program retains holds at most WINDOW_LENGTH characters of its message in memory.
 */
import { SkeinError } from "@skein/kernel";
import { decodeValue } from "../decode-value.js";
import type { AttachedBytes } from "../decoding.js";
import { isGraph } from "../graph.js";
import { defaultCodecLimits } from "../limits.js";
import { latin1Slice, ucs2Slice } from "../text.js";

/** Smaller lengths count characters of the string section. The two numbers above announce a string that is stored inline. */
export const OWN_LATIN1 = 254;
export const OWN_UTF16 = 255;

const WINDOW_LENGTH = 4096;
/** Up to this length, reading character by character is faster than a native call. */
const MAX_TINY_LENGTH = 16;
const { maxCollection, maxDepth, maxBytes } = defaultCodecLimits;
const MAX_EMPTY = 1_024;
const EMPTY = new Uint8Array(0);
const EMPTY_VIEW = new DataView(EMPTY.buffer);

/** Where a message is. `view` is a view of the same memory as `bytes`. */
export interface MessageRange {
	readonly bytes: Uint8Array;
	readonly view: DataView;
	readonly start: number;
	readonly end: number;
	/** Whether decoded views may use the message's memory, because nobody else will use it. Default false. */
	readonly owned?: boolean;
	/** Buffers that came as attachments; only messages in the generic encoding have any. */
	readonly attachments?: readonly AttachedBytes[] | undefined;
}

export class TypedReader {
	bytes: Uint8Array = EMPTY;
	view: DataView = EMPTY_VIEW;
	position = 0;
	/** Where the values end. The string section follows. */
	end = 0;
	/** True if a value came through the generic codec and may not have its type. */
	suspect = false;
	/** Whether decoded views may use the memory of the message. */
	owned = false;
	depth = 0;
	#start = 0;
	#window = "";
	/** The position in the window, in characters. */
	#cursor = 0;
	/** The position in the string section, in bytes, of the first character after the window. */
	#textAt = 0;
	#textEnd = 0;
	#wide = false;

	open({ bytes, view, start, end, owned = false }: MessageRange): void {
		if (!(start >= 0 && start <= end && end <= bytes.length)) this.bad(`the range ${start}..${end} is out of bounds`);
		if (end - start > maxBytes) throw limit(`a message of ${end - start} bytes`);
		this.bytes = bytes;
		this.view = view;
		this.position = start;
		this.end = end;
		this.owned = owned;
		this.suspect = false;
		this.depth = 0;
		this.#start = start;
	}

	/**
	 * Reads the length of the string section, which is at the start of every message with strings. Returns the
	 * position of the values.
	 */
	openText(): number {
		const at = this.position;
		if (this.end - at < 4) this.bad("unexpected end of input in the header");
		const head = this.view.getUint32(at, true);
		const size = head >>> 1;
		this.#wide = (head & 1) === 1;
		if (size > this.end - at - 4 || (this.#wide && size % 2 !== 0)) this.bad("a string longer than the message");
		this.#textEnd = this.end;
		this.end -= size;
		this.#textAt = this.end;
		this.#cursor = 0;
		this.#window = "";
		if (!this.#wide && size <= MAX_TINY_LENGTH) this.#window = this.#tiny(size);
		else this.#show(0);
		return at + 4;
	}

	/** The next `length` characters of the string section. */
	cut(length: number): string {
		const from = this.#cursor;
		const to = from + length;
		if (to > this.#window.length) return this.#further(length);
		this.#cursor = to;
		return this.#window.substring(from, to);
	}

	/** Reads a string that is stored inline at `position`. */
	long(kind: number): string {
		const length = this.view.getUint32(this.position, true);
		const size = kind === OWN_UTF16 ? length * 2 : length;
		const from = this.position + 4;
		if (kind < OWN_LATIN1 || size > this.end - from) this.bad("a string longer than the message");
		this.position = from + size;
		return (kind === OWN_UTF16 ? ucs2Slice : latin1Slice).call(this.bytes, from, from + size);
	}

	/**
	 * Checks a declared count against the bytes after `at`. If members take no bytes (`minBytes` is 0), the limit is
	 * MAX_EMPTY.
	 */
	count(at: number, minBytes: number): number {
		const count = this.view.getUint32(at, true);
		if (count > (minBytes === 0 ? MAX_EMPTY : maxCollection)) throw limit(`a collection of ${count} members`);
		if (count * minBytes > this.end - at - 4) this.bad(`${count} members declared in too few bytes`);
		return count;
	}

	/** Reads a value of the generic codec at `position`. */
	any(): unknown {
		const from = this.position + 4;
		const to = from + this.view.getUint32(this.position, true);
		if (to > this.end) this.bad("a value longer than the message");
		this.position = to;
		const value = decodeValue(this.bytes, from, to);
		return isGraph(value) ? this.bad("a cycle in the encoding of a contract") : value;
	}

	/** The bytes of a typed array, aligned. They are the message's own memory if we may use it. */
	elements(size: number): { buffer: ArrayBuffer; at: number; count: number } {
		const length = this.view.getUint32(this.position, true);
		const from = aligned(this.position + 4 - this.#start, size) + this.#start;
		if (length > this.end - from || length % size !== 0) this.bad("a typed array longer than the message");
		this.position = from + length;
		const at = this.bytes.byteOffset + from;
		const { buffer } = this.bytes;
		if (this.owned && at % size === 0) return { buffer: buffer as ArrayBuffer, at, count: length / size };
		const copy = new Uint8Array(length);
		copy.set(new Uint8Array(buffer, at, length));
		return { buffer: copy.buffer, at: 0, count: length / size };
	}

	enter(): void {
		if (++this.depth > maxDepth) throw limit(`nesting deeper than ${maxDepth}`);
	}

	/** @throws SKEIN_CODEC_MALFORMED unless exactly all bytes were read */
	finish(): void {
		if (this.position !== this.end) this.bad("the length does not match the values");
		if (this.#cursor !== this.#window.length || this.#textAt !== this.#textEnd) this.bad("trailing string data");
	}

	/** Stops referring to the message, so that its memory can be freed. */
	close(): void {
		this.bytes = EMPTY;
		this.view = EMPTY_VIEW;
		this.#window = "";
		this.#cursor = 0;
		this.#textAt = this.#textEnd;
	}

	bad(what: string): never {
		throw new SkeinError("SKEIN_CODEC_MALFORMED", `malformed encoded value: ${what}`);
	}

	/** Slices a string that is longer than the rest of the window, after it has moved the window on. */
	#further(length: number): string {
		this.#show(length);
		if (this.#cursor + length > this.#window.length) this.bad("a string longer than the message");
		const from = this.#cursor;
		this.#cursor += length;
		return this.#window.substring(from, this.#cursor);
	}

	#show(minBytes: number): void {
		const rest = this.#window.substring(this.#cursor);
		const unit = this.#wide ? 2 : 1;
		const from = this.#textAt;
		const to = Math.min(this.#textEnd, from + Math.max(WINDOW_LENGTH, minBytes) * unit);
		const slice = this.#wide ? ucs2Slice : latin1Slice;
		this.#window = rest + (to > from ? slice.call(this.bytes, from, to) : "");
		this.#textAt = to;
		this.#cursor = 0;
	}

	#tiny(size: number): string {
		const { bytes } = this;
		const at = this.#textAt;
		const { fromCharCode } = String;
		this.#textAt = this.#textEnd;
		switch (size) {
			case 0:
				return "";
			case 1:
				return fromCharCode(bytes[at]!);
			case 2:
				return fromCharCode(bytes[at]!, bytes[at + 1]!);
			case 3:
				return fromCharCode(bytes[at]!, bytes[at + 1]!, bytes[at + 2]!);
			case 4:
				return fromCharCode(bytes[at]!, bytes[at + 1]!, bytes[at + 2]!, bytes[at + 3]!);
			default: {
				let text = fromCharCode(bytes[at]!, bytes[at + 1]!, bytes[at + 2]!, bytes[at + 3]!);
				for (let i = 4; i < size; i++) text += fromCharCode(bytes[at + i]!);
				return text;
			}
		}
	}
}

export const aligned = (offset: number, size: number): number => Math.ceil(offset / size) * size;

const limit = (what: string): SkeinError =>
	new SkeinError("SKEIN_CODEC_LIMIT", `an encoded value exceeds a limit: ${what}`);
