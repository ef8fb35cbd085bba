/**
 * Collects the frames of a turn and writes them to a stream together.
 *
 * W1 All frames of one turn are sent in one write, in the order of `append`. If there are more than FLUSH_AT_BYTES or
 *    FLUSH_AT_FRAMES they are sent earlier, so that the peer can work on them while the next ones are encoded.
 * W2 Small frames are copied into one buffer, which is 2.5 times cheaper than a list of small chunks. Of a frame above
 *    MAX_COPY_BYTES only the header is copied, because copying all of it would cost more than an entry in the list.
 * W3 Bytes that the stream has not taken yet are never overwritten: memory is used again only when nothing is pending.
 * W4 Frames are numbered in the order in which they are sent. The numbers are written into copies, so the given bytes
 *    do not change.
 * W5 After `append` has returned false, `onAllSent` is called once, when everything was sent.
 * W6 If `readsFirst` asks for it, the frames of a turn are sent only after the event loop has read what the peer has
 *    sent.
 * W7 A frame is written whole or not at all, because the peer would take the next frames for its missing bytes. If
 *    adding it throws, it is rolled back. If its memory is gone before it is written, the stream is destroyed.
 */
import {
	atTurnEnd,
	copySmall,
	type Frame,
	type FrameKind,
	frameIn,
	frameLength,
	HEADER_BYTES,
	nextFrameNumber,
	setFrameNumber,
	writeHeader,
} from "@skein/kernel";
import type { ByteStream } from "../byte-stream.js";

/** The first buffer has space for a handshake, because many unknown peers never send more. */
const FIRST_CAPACITY_BYTES = 4 * 1024;
/** The buffer of a link that is in use. */
const NEXT_CAPACITY_BYTES = 64 * 1024;
/** Space for two full flushes, so that one can be in flight while the next is collected. */
const MAX_CAPACITY_BYTES = 512 * 1024;
const MAX_COPY_BYTES = 16 * 1024;
const FLUSH_AT_BYTES = 256 * 1024;
/**
 * A few hundred small calls keep a peer busy for some hundred microseconds, which is many times what a write
 * costs.
 */
const FLUSH_AT_FRAMES = 512;
/** Below this length, a loop over words is faster than a view and `set`. */
const MAX_LOOP_COPY_BYTES = 128;

/** Copying a small frame may overwrite this many bytes after it. */
const OVERRUN_BYTES = 3;
const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView => new DataView(buffer, byteOffset, length);

/** No chunk is empty when it is added, so the memory of an empty one was detached since. */
const isGone = ({ length }: Uint8Array): boolean => length === 0;

export interface FrameWriter {
	/** The bytes that were appended and not yet taken by the layer below the stream. */
	readonly pending: number;
	/** Returns false if more is pending than the high-water mark allows. `onAllSent` then follows. */
	append(bytes: Uint8Array, start: number, end: number): boolean;
	/** Adds the pieces of one frame, which are sent in one write. The first piece has the header. */
	appendPieces(pieces: readonly Uint8Array[]): boolean;
	flush(): void;
	/** This must be called when the stream has sent everything. */
	allSent(): void;
}

export interface FrameWriterOptions {
	readonly stream: ByteStream;
	readonly highWaterMark: number;
	onAllSent(): void;
	/** This is called with the first frame of a turn. Default: false. */
	readsFirst?(): boolean;
	/** This is called when a turn has ended with nothing pending. */
	onEmpty?(): void;
	onWrite?(bytes: number): void;
}

export function createFrameWriter(options: FrameWriterOptions): FrameWriter {
	return new Writer(options);
}

class Writer implements FrameWriter {
	private readonly options: FrameWriterOptions;
	private readonly stream: ByteStream;
	private readonly highWaterMark: number;
	private buffer: Uint8Array = Buffer.allocUnsafeSlow(FIRST_CAPACITY_BYTES);
	private bufferView: DataView = viewOf(this.buffer);
	/** The memory of the last frames. It is retained because it is usually one buffer that is used again. */
	private source: Frame = frameIn(new Uint8Array());
	/** The part `[cut, used)` of the buffer is not in `chunks` yet. */
	private cut = 0;
	private used = 0;
	private chunks: Uint8Array[] = [];
	/** The number of bytes that wait for the flush. */
	private gathered = 0;
	private frames = 0;
	/** The number of the next frame. */
	private number = 0;
	private turnEndIsDue = false;
	/** It is true while nothing may be sent before the peer's bytes were read (W6). */
	private isHeld = false;
	private blocked = false;
	private readonly onTurnEnd = (): void => {
		this.turnEndIsDue = false;
		this.isHeld = false;
		this.flush();
		if (this.stream.pending > 0) return;
		this.allSent();
		this.options.onEmpty?.();
	};

	constructor(options: FrameWriterOptions) {
		this.options = options;
		this.stream = options.stream;
		this.highWaterMark = options.highWaterMark;
	}

	get pending(): number {
		return this.gathered + this.stream.pending;
	}

	append(bytes: Uint8Array, start: number, end: number): boolean {
		if (bytes !== this.source.bytes) this.source = frameIn(bytes);
		const { source } = this;
		for (let at = start; at < end;) {
			const next = Math.min(at + Math.max(frameLength(source.view, at), HEADER_BYTES), end);
			source.start = at;
			if (next - at <= MAX_COPY_BYTES) this.gatherFrame(source, next - at);
			else this.gatherWhole(source, next - at, []);
			at = next;
		}
		return this.appended();
	}

	appendPieces(pieces: readonly Uint8Array[]): boolean {
		const [head, ...others] = pieces;
		const source = frameIn(head!);
		const size = pieces.reduce((sum, { length }) => sum + length, 0);
		if (size === frameLength(source.view, 0)) this.gatherWhole(source, head!.length, others);
		else this.stream.destroy();
		return this.appended();
	}

	/** Adds a frame that takes several steps (W7). */
	private gatherWhole(head: Frame, size: number, others: readonly Uint8Array[]): void {
		const { buffer, bufferView, cut, used, gathered, number } = this;
		const chunks = this.chunks.length;
		try {
			this.gatherFrame(head, size);
			for (const piece of others) this.gather(piece, 0, piece.length);
		} catch (error) {
			Object.assign(this, { buffer, bufferView, cut, used, gathered, number });
			this.chunks.length = chunks;
			throw error;
		}
	}

	/** Adds a frame of this many bytes, or the first piece of one. */
	private gatherFrame(source: Frame, size: number): void {
		const { bytes, start } = source;
		const copied = size > MAX_COPY_BYTES ? HEADER_BYTES : size;
		if (this.used + copied + OVERRUN_BYTES > this.buffer.length) this.renewBuffer();
		if (copied <= MAX_LOOP_COPY_BYTES) copySmall(source, copied, this.bufferView, this.used);
		else this.buffer.set(bytes.subarray(start, start + copied), this.used);
		setFrameNumber(this.bufferView, this.used, this.number);
		this.number = nextFrameNumber(this.number);
		this.used += copied;
		this.gathered += copied;
		if (copied < size) this.gather(bytes, start + copied, start + size);
	}

	private gather(bytes: Uint8Array, start: number, end: number): void {
		const size = end - start;
		if (size > MAX_COPY_BYTES) {
			this.seal();
			this.chunks.push(bytes.subarray(start, end));
		} else {
			if (this.used + size > this.buffer.length) this.renewBuffer();
			this.buffer.set(bytes.subarray(start, end), this.used);
			this.used += size;
		}
		this.gathered += size;
	}

	private appended(): boolean {
		this.frames += 1;
		if (!this.turnEndIsDue) this.beginTurn();
		if ((this.gathered >= FLUSH_AT_BYTES || this.frames >= FLUSH_AT_FRAMES) && !this.isHeld) this.flush();
		if (this.pending <= this.highWaterMark) return true;
		this.blocked = true;
		return false;
	}

	private beginTurn(): void {
		this.turnEndIsDue = true;
		this.isHeld = this.options.readsFirst?.() === true;
		if (!this.isHeld) atTurnEnd(this.onTurnEnd);
		// Two turns are needed, because the first may be the rest of a turn that has done its reading already.
		else setImmediate(() => setImmediate(this.onTurnEnd));
	}

	flush(): void {
		if (this.gathered === 0) return;
		this.seal();
		const { chunks, gathered } = this;
		this.chunks = [];
		this.gathered = 0;
		this.frames = 0;
		if (chunks.some(isGone)) this.stream.destroy();
		else this.stream.write(chunks);
		if (this.stream.pending === 0) this.cut = this.used = 0;
		this.options.onWrite?.(gathered);
	}

	allSent(): void {
		if (this.pending > 0) return;
		this.cut = this.used = 0;
		if (!this.blocked) return;
		this.blocked = false;
		this.options.onAllSent();
	}

	/** A link that fills its buffer gets a larger one. Most links never do. */
	private renewBuffer(): void {
		this.seal();
		this.buffer = Buffer.allocUnsafeSlow(
			Math.min(Math.max(2 * this.buffer.length, NEXT_CAPACITY_BYTES), MAX_CAPACITY_BYTES),
		);
		this.bufferView = viewOf(this.buffer);
		this.cut = this.used = 0;
	}

	private seal(): void {
		if (this.used > this.cut) this.chunks.push(this.buffer.subarray(this.cut, this.used));
		this.cut = this.used;
	}
}

/** Creates one of the link's own frames: header and payload in a new buffer. */
export function encodeFrame(kind: FrameKind, ...parts: readonly Uint8Array[]): Uint8Array {
	const payloadBytes = parts.reduce((sum, part) => sum + part.length, 0);
	const frame = new Uint8Array(HEADER_BYTES + payloadBytes);
	writeHeader(new DataView(frame.buffer), 0, { kind }, payloadBytes);
	let at = HEADER_BYTES;
	for (const part of parts) {
		frame.set(part, at);
		at += part.length;
	}
	return frame;
}
