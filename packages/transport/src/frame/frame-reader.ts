/**
 * Splits a byte stream into frames. Data frames in a row are passed on together, without leaving the chunk that they
 * arrived in. A frame of the link itself ends such a run, so that the order of the two is preserved. Only a frame that
 * continues in the next chunk, and the content of a part, have to be moved, and most of their bytes are read directly
 * to the right place.
 *
 * R1 A header is checked before anything is allocated for its frame. The good frames before it are delivered.
 * R2 Frames have the numbers that their sender gave them, so a lost, repeated or misplaced frame is noticed. The
 *    numbers are removed before a frame is passed on.
 * R3 After `stop` the sink is not called again.
 */
import {
	FrameKind,
	frameKind,
	frameLength,
	frameSections,
	HEADER_BYTES,
	nextFrameNumber,
	setFrameNumber,
} from "@skein/kernel";
import { createFrameAssembly, type FrameAssembly, isInPlace, MIN_FREE_BYTES } from "./frame-assembly.js";
import { findHeaderProblem, findNumberProblem, isDataKind, PART_HEAD_BYTES } from "./frame-checks.js";

export interface FrameSink {
	/** Gets whole data frames in `bytes[start, end)`, valid only until this returns. */
	onRun(bytes: Uint8Array, start: number, end: number): void;
	/** Gets one of the link's own frames, valid only until this returns. */
	onLinkFrame(kind: number, payload: Uint8Array): void;
	/**
	 * This is called when a part with `size` bytes after its preamble begins. Returns the memory for those bytes. The
	 * preamble is valid only until this returns.
	 * @throws SKEIN_LINK_FRAME
	 */
	openPart(preamble: Uint8Array, size: number): Uint8Array;
	/** This is called when the part is complete. */
	closePart(): void;
}

export interface FrameReader {
	/** The number of bytes pushed so far. */
	readonly received: number;
	/** How many of them belong to a frame that is not complete. */
	readonly incomplete: number;
	/** @throws SKEIN_LINK_FRAME, and whatever the sink throws */
	push(chunk: Uint8Array): void;
	/** Memory in which the next chunk may arrive, so that it need not be copied there. */
	findReadBuffer(): Uint8Array | undefined;
	stop(): void;
}

export function createFrameReader(limit: number, sink: FrameSink): FrameReader {
	return new Reader(limit, sink);
}

class Reader implements FrameReader {
	received = 0;
	private readonly limit: number;
	private readonly sink: FrameSink;
	private readonly tail: FrameAssembly;
	/** The memory for the content of the current part, and how much of it has arrived. */
	private part: Uint8Array | undefined;
	private filled = 0;
	/** The number of the next frame. */
	private number = 0;
	private stopped = false;

	constructor(limit: number, sink: FrameSink) {
		this.limit = limit;
		this.sink = sink;
		this.tail = createFrameAssembly(limit);
	}

	get incomplete(): number {
		return this.part === undefined ? this.tail.size : PART_HEAD_BYTES + this.filled;
	}

	stop(): void {
		this.stopped = true;
	}

	findReadBuffer(): Uint8Array | undefined {
		if (this.stopped) return undefined;
		if (this.part === undefined) return this.tail.findReadBuffer();
		return this.part.length - this.filled < MIN_FREE_BYTES ? undefined : this.part.subarray(this.filled);
	}

	/**
	 * A chunk that was read directly into a frame ends with that frame, and may no longer be usable once the frame was
	 * passed on.
	 */
	push(chunk: Uint8Array): void {
		if (this.stopped) return;
		const end = chunk.length;
		this.received += end;
		let at = 0;
		if (!this.tail.isEmpty) {
			at = this.tail.take(chunk, 0);
			if (!this.tail.isComplete) return;
			const whole = this.tail.bytes;
			this.tail.clear();
			this.scan(whole, 0);
		}
		if (this.part !== undefined) at = this.fill(chunk, at);
		if (this.stopped || at === end) return;
		at = this.scan(chunk, at);
		if (!this.stopped && at < end) this.tail.take(chunk, at);
	}

	/** Delivers the whole frames from `from` on, and returns the position of the first incomplete one. */
	private scan(bytes: Uint8Array, from: number): number {
		const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
		const end = bytes.length;
		let at = from;
		let runStart = from;
		while (end - at >= HEADER_BYTES) {
			const problem = findHeaderProblem(view, at, this.limit) ?? findNumberProblem(view, at, this.number);
			if (problem !== undefined) {
				this.deliver(bytes, runStart, at);
				throw problem;
			}
			const length = frameLength(view, at);
			const kind = frameKind(view, at);
			if ((kind === FrameKind.part ? PART_HEAD_BYTES : length) > end - at) break;
			setFrameNumber(view, at, 0);
			this.number = nextFrameNumber(this.number);
			if (!isDataKind(kind)) {
				this.deliver(bytes, runStart, at);
				if (this.stopped) return end;
				at = kind === FrameKind.part ? this.openPart(bytes, at, length) : this.deliverLinkFrame(bytes, view, at);
				if (this.stopped) return end;
				runStart = at;
			} else at += length;
		}
		this.deliver(bytes, runStart, at);
		return at;
	}

	private deliver(bytes: Uint8Array, start: number, end: number): void {
		if (end > start) this.sink.onRun(bytes, start, end);
	}

	/** Returns the position after the frame. */
	private deliverLinkFrame(bytes: Uint8Array, view: DataView, at: number): number {
		const end = at + frameLength(view, at);
		this.sink.onLinkFrame(frameKind(view, at), bytes.subarray(at + HEADER_BYTES + frameSections(view, at), end));
		return end;
	}

	/** Returns the position after the bytes of the part that are in this chunk. */
	private openPart(bytes: Uint8Array, at: number, length: number): number {
		this.part = this.sink.openPart(bytes.subarray(at + HEADER_BYTES, at + PART_HEAD_BYTES), length - PART_HEAD_BYTES);
		this.filled = 0;
		return this.fill(bytes, at + PART_HEAD_BYTES);
	}

	private fill(chunk: Uint8Array, from: number): number {
		const part = this.part!;
		const to = Math.min(chunk.length, from + part.length - this.filled);
		if (!isInPlace(chunk, part, this.filled)) part.set(chunk.subarray(from, to), this.filled);
		this.filled += to - from;
		if (this.filled === part.length) {
			this.part = undefined;
			this.sink.closePart();
		}
		return to;
	}
}
