/**
 * One message while it is decoded: the current position, the bounds that no read may leave, and the shapes defined so
 * far.
 *
 * D1  Every read goes through `take` or `byte`, so nothing outside start..end is ever read.
 * D2  A declared count is compared with the bytes that remain before anything is allocated for it.
 */
import { type Attachment, SkeinError } from "@skein/kernel";
import type { CodecLimits } from "./limits.js";
import { SHAPE_SLOTS } from "./tags.js";

/** Where an encoded value is. Without `attachments` there are none. */
export interface Payload {
	readonly bytes: Uint8Array;
	readonly start: number;
	readonly end: number;
	readonly attachments?: readonly AttachedBytes[] | undefined;
}

const NONE: readonly AttachedBytes[] = [];

export class Decoding {
	readonly bytes: Uint8Array;
	readonly end: number;
	readonly limits: CodecLimits;
	readonly attachments: readonly AttachedBytes[];
	position: number;
	depth = 0;
	/** Indexed by slot. Created when the first object is read. */
	shapes: (Shape | undefined)[] | undefined;
	readonly start: number;
	/** The bytes from windowStart to windowEnd as Latin-1 text; see text.ts. */
	window: string;
	windowStart: number;
	windowEnd: number;
	/** A view of the bytes. Created only after enough floats were read to be worth it. */
	view: DataView | undefined;
	floats: number;
	/** How many references the graph that is being read has had so far. Undefined outside of a graph. */
	references: number | undefined;
	/** True once a message with cycles was read. */
	wasGraph: boolean | undefined;

	constructor({ bytes, start, end, attachments = NONE }: Payload, limits: CodecLimits) {
		this.bytes = bytes;
		this.attachments = attachments;
		this.position = start;
		this.end = end;
		this.limits = limits;
		this.start = start;
		this.shapes = undefined;
		this.window = "";
		this.windowStart = start;
		this.windowEnd = start;
		this.view = undefined;
		this.floats = 0;
	}

	byte(): number {
		if (this.position >= this.end) this.fail("unexpected end of input");
		return this.bytes[this.position++]!;
	}

	/** Skips `size` bytes and returns the position where they start. */
	take(size: number): number {
		const at = this.position;
		if (size > this.end - at) this.fail(`unexpected end of input in a value of ${size} bytes`);
		this.position = at + size;
		return at;
	}

	/** Enters a container of `count` members that take at least `minBytes` bytes each. */
	enter(count: number, minBytes: number): void {
		if (++this.depth > this.limits.maxDepth) this.exceed(`nesting deeper than ${this.limits.maxDepth}`);
		this.expect(count, minBytes);
	}

	/** Checks `count` declared members of at least `minBytes` bytes each against the limits and the bytes that remain. */
	expect(count: number, minBytes: number): void {
		if (count > this.limits.maxCollection) this.exceed(`a collection of ${count} members`);
		if (count * minBytes > this.end - this.position) this.fail(`${count} members declared in too few bytes`);
	}

	leave(): void {
		this.depth -= 1;
	}

	fail(what: string): never {
		throw new SkeinError(
			"SKEIN_CODEC_MALFORMED",
			`malformed encoded value: ${what} (at byte ${this.position - this.start})`,
		);
	}

	exceed(what: string): never {
		throw new SkeinError("SKEIN_CODEC_LIMIT", `an encoded value exceeds a limit: ${what}`);
	}
}

/** An attachment as a decoder gets it. A Uint8Array is a part of a larger frame. */
export type AttachedBytes = Attachment | Uint8Array;

/** The list of an object's keys, and the slot under which both ends remember it during one message. */
export interface Shape {
	readonly keys: readonly string[];
	/**
	 * True if a key is also a name of Object.prototype. If that prototype is frozen, assigning such a key would fail. Also
	 * true if the first key occurs twice (X2 in error-extras.ts).
	 */
	readonly guarded: boolean;
	/** True if the array indexes are so far apart that V8 must not reserve memory for those between them. */
	readonly sparse: boolean;
}

/** Any choice can be decoded. A good one seldom gives two shapes of a message the same slot. */
export function slotOf(keys: readonly string[]): number {
	const first = keys[0]!;
	const last = keys[keys.length - 1]!;
	const mixed = keys.length * 7 + first.length * 5 + last.length * 3 + first.charCodeAt(0) + last.charCodeAt(0) * 11;
	return mixed & (SHAPE_SLOTS - 1);
}

export function sameKeys(a: readonly string[], b: readonly string[]): boolean {
	if (a.length !== b.length) return false;
	for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
	return true;
}
