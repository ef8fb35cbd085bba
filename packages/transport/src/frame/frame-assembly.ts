/**
 * Collects one frame that arrives in pieces.
 *
 * A1 The memory in use depends on the bytes that arrived and never on the declared length: a peer that declares 64 MiB
 *    and sends 40 bytes costs at most FIRST_CAPACITY_BYTES. So the first bytes of a frame are copied, and the others may be read
 *    directly to their place. Only the head of a part is collected here.
 * A2 A bad header is refused as soon as it is complete, before memory for the frame is allocated.
 */
import { FrameKind, frameKind, frameLength, HEADER_BYTES } from "@skein/kernel";
import { findHeaderProblem, PART_HEAD_BYTES } from "./frame-checks.js";

/** This much memory is given to a frame before more of its bytes have arrived. */
const FIRST_CAPACITY_BYTES = 64 * 1024;
/**
 * After that, a frame that is not sent in parts gets all of its memory at once if it is no longer than this, so it is
 * not copied again.
 */
const SECOND_CAPACITY_BYTES = 2 * 1024 * 1024;
const GROWTH_FACTOR = 4;
/**
 * If less space than this is left, nothing is read directly into it, because the bytes after the frame could not be read
 * at the same time.
 */
export const MIN_FREE_BYTES: number = 32 * 1024;

export interface FrameAssembly {
	/** The complete frame. It is valid until `clear`. */
	readonly bytes: Uint8Array;
	readonly isEmpty: boolean;
	/** The number of bytes that have arrived. */
	readonly size: number;
	readonly isComplete: boolean;
	/** Memory for the next bytes, if a separate read for them is worth it. */
	findReadBuffer(): Uint8Array | undefined;
	/**
	 * Takes the bytes in `chunk[from, …)` that belong to the frame, and returns the position after them. @throws
	 * SKEIN_LINK_FRAME
	 */
	take(chunk: Uint8Array, from: number): number;
	clear(): void;
}

/** Whether the bytes were read directly to where they belong. */
export const isInPlace = (chunk: Uint8Array, target: Uint8Array, at: number): boolean =>
	chunk.buffer === target.buffer && chunk.byteOffset === target.byteOffset + at;

export function createFrameAssembly(limit: number): FrameAssembly {
	return new Assembly(limit);
}

class Assembly implements FrameAssembly {
	bytes: Uint8Array = Buffer.allocUnsafe(HEADER_BYTES);
	private readonly limit: number;
	size = 0;
	/** 0 until the header is complete. */
	private length = 0;

	constructor(limit: number) {
		this.limit = limit;
	}

	get isEmpty(): boolean {
		return this.size === 0;
	}

	get isComplete(): boolean {
		return this.length !== 0 && this.size === this.length;
	}

	findReadBuffer(): Uint8Array | undefined {
		return this.bytes.length - this.size < MIN_FREE_BYTES ? undefined : this.bytes.subarray(this.size);
	}

	take(chunk: Uint8Array, from: number): number {
		let at = from;
		if (this.length === 0) {
			at = this.copy(chunk, at, HEADER_BYTES - this.size);
			if (this.size < HEADER_BYTES) return at;
			this.readHeader();
		}
		const wanted = Math.min(this.length - this.size, chunk.length - at);
		this.grow(this.size + wanted);
		return this.copy(chunk, at, wanted);
	}

	clear(): void {
		this.bytes = Buffer.allocUnsafe(HEADER_BYTES);
		this.size = 0;
		this.length = 0;
	}

	private readHeader(): void {
		const view = new DataView(this.bytes.buffer, this.bytes.byteOffset, HEADER_BYTES);
		const problem = findHeaderProblem(view, 0, this.limit);
		if (problem !== undefined) throw problem;
		const length = frameLength(view, 0);
		this.length = frameKind(view, 0) === FrameKind.part ? Math.min(length, PART_HEAD_BYTES) : length;
	}

	private copy(chunk: Uint8Array, from: number, wanted: number): number {
		const to = Math.min(chunk.length, from + wanted);
		if (!isInPlace(chunk, this.bytes, this.size)) this.bytes.set(chunk.subarray(from, to), this.size);
		this.size += to - from;
		return to;
	}

	/** The full memory has exactly the length of the frame, so a complete frame need not be cut. */
	private grow(needed: number): void {
		if (needed <= this.bytes.length) return;
		const min = needed <= FIRST_CAPACITY_BYTES ? FIRST_CAPACITY_BYTES : SECOND_CAPACITY_BYTES;
		const capacity = Math.min(this.length, Math.max(min, needed, this.bytes.length * GROWTH_FACTOR));
		const larger = Buffer.allocUnsafe(capacity);
		larger.set(this.bytes.subarray(0, this.size));
		this.bytes = larger;
	}
}
