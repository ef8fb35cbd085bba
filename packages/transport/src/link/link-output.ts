/**
 * Everything that a link sends. Small frames go through the writer and long ones in parts. It also decides who is
 * notified to wait.
 *
 * It does not know what the frames contain, nor whether the link is open.
 *
 * O1  if the link's owner has sent nothing for a while, the link reads before it writes. The peer may have ended the
 *     link in the meantime, and some operating systems discard what could still be read after a write to a closed socket.
 */
import {
	type Clock,
	FrameKind,
	frameCall,
	frameKind,
	frameLength,
	HEADER_BYTES,
	isStreamKind,
	writeHeader,
} from "@skein/kernel";
import type { ByteStream } from "../byte-stream.js";
import { PART_HEAD_BYTES, PART_PREAMBLE_BYTES } from "../frame/frame-checks.js";
import { createFrameWriter, type FrameWriter } from "../frame/frame-writer.js";

/** A node that closes a link in an orderly way waits longer than this for the other side. */
const IDLE_AFTER_MS = 100;

interface LinkOutputOptions {
	readonly stream: ByteStream;
	readonly highWaterMark: number;
	/** This is called when backpressure ends. */
	onAllSent(): void;
	readonly clock: Clock;
	onWrite?(bytes: number): void;
}

export class LinkOutput {
	readonly #highWaterMark: number;
	readonly #onAllSent: () => void;
	readonly #clock: Clock;
	#lastSent: number;
	readonly #writer: FrameWriter;
	readonly #bulk: BulkSender;
	/** Whether a sender is under backpressure. */
	#holdsBack = false;
	/** It is true while one of the link's own frames is being added. */
	#isOwn = false;

	constructor({ stream, highWaterMark, onAllSent, clock, onWrite }: LinkOutputOptions) {
		this.#highWaterMark = highWaterMark;
		this.#onAllSent = onAllSent;
		this.#clock = clock;
		this.#lastSent = clock.now();
		this.#writer = createFrameWriter({
			stream,
			highWaterMark,
			onAllSent: () => this.#allSent(),
			onEmpty: () => this.#onEmpty(),
			readsFirst: () => !this.#isOwn && this.#wasQuiet(),
			...(onWrite && { onWrite }),
		});
		this.#bulk = new BulkSender(this.#writer);
	}

	/** Has the same meaning as `send` of a link. */
	send(bytes: Uint8Array, start: number, end: number, tail: readonly Uint8Array[] | undefined): boolean {
		if (tail === undefined && end - start <= MAX_UNSPLIT_BYTES && !this.#bulk.isActive) {
			if (this.#writer.append(bytes, start, end)) return true;
		} else {
			this.#bulk.send(bytes, start, end, tail);
			if (!this.#isFull) return true;
		}
		this.#holdsBack = true;
		return false;
	}

	/** Adds one of the link's own frames. These cause no backpressure. */
	append(frame: Uint8Array): void {
		this.#isOwn = true;
		this.#writer.append(frame, 0, frame.length);
		this.#isOwn = false;
	}

	/** Whether more waits in the writer than allowed. */
	get isCrowded(): boolean {
		return this.#writer.pending > this.#highWaterMark;
	}

	/** This is called when nothing is pending in the stream, so that the next parts can be written. */
	streamAllSent(): void {
		this.#writer.allSent();
		this.#bulk.pump();
		this.#allSent();
	}

	/** Writes the waiting long frames, whatever the window. */
	writeBulk(): void {
		this.#bulk.flush();
	}

	flush(): void {
		this.#writer.flush();
	}

	#wasQuiet(): boolean {
		const now = this.#clock.now();
		const quiet = now - this.#lastSent > IDLE_AFTER_MS;
		this.#lastSent = now;
		return quiet;
	}

	get #isFull(): boolean {
		const inParts = this.#bulk.isActive ? MAX_BULK_BYTES : 0;
		return this.#bulk.waiting + this.#writer.pending - inParts > this.#highWaterMark;
	}

	#onEmpty(): void {
		if (this.#bulk.isActive) setImmediate(() => this.streamAllSent());
		else this.#allSent();
	}

	#allSent(): void {
		if (!this.#holdsBack || this.#isFull) return;
		this.#holdsBack = false;
		this.#onAllSent();
	}
}

/** A longer frame is sent in parts. */
const MAX_UNSPLIT_BYTES: number = 2 * 1024 * 1024;
const PART_BYTES = 512 * 1024;
const WINDOW_BYTES = 512 * 1024;
/** The maximum number of bytes of a stream that parts may fill. */
const MAX_BULK_BYTES: number = WINDOW_BYTES + PART_BYTES + PART_HEAD_BYTES;

/** Frames that must keep their order. The first one may have been sent in part. */
interface Queue {
	readonly lane: number;
	readonly frames: QueuedFrame[];
	/** How many bytes of the first frame were written. */
	sent: number;
}

interface QueuedFrame {
	/** The call of a frame that goes to a caller. Otherwise -1. */
	readonly call: number;
	readonly pieces: readonly Uint8Array[];
	readonly length: number;
}

/**
 * Sends long frames in parts, so that other frames of the link can be sent between them.
 *
 * B1  a part is written only while less than WINDOW_BYTES wait in the stream, so that other frames wait for at most
 *     that much.
 * B2  calls and aborts keep their order: after a long call they wait until its last part was written. The same is true
 *     for the values and ends of streams after a long one, and for the reply of a call after its own stream. Other
 *     replies and credit have no order.
 * B3  the reply that is being sent does not count as waiting, so it does not stop the peer from asking for more.
 * B4  nothing is copied. Parts are views of the frame, which its sender must not change any more.
 */
class BulkSender {
	/** The number of bytes that wait here. */
	pending = 0;
	readonly #writer: FrameWriter;
	readonly #calls: Queue = { lane: 0, frames: [], sent: 0 };
	readonly #replies: Queue = { lane: 1, frames: [], sent: 0 };
	readonly #streams: Queue = { lane: 2, frames: [], sent: 0 };
	readonly #queues: readonly Queue[] = [this.#calls, this.#replies, this.#streams];

	constructor(writer: FrameWriter) {
		this.#writer = writer;
	}

	get isActive(): boolean {
		return this.pending > 0;
	}

	/** The number of bytes that wait for others (B3). */
	get waiting(): number {
		const { frames, sent } = this.#replies;
		return frames.length === 0 ? this.pending : this.pending - (frames[0]!.length - sent);
	}

	/** Takes whole frames. `tail` holds further pieces of the last one. */
	send(bytes: Uint8Array, start: number, end: number, tail: readonly Uint8Array[] = []): void {
		const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
		for (let at = start; at < end;) {
			const length = frameLength(view, at);
			const next = Math.min(at + length, end);
			const queue = this.#queueOf(frameKind(view, at), frameCall(view, at));
			const waits = queue !== this.#replies && queue.frames.length > 0;
			if (length > MAX_UNSPLIT_BYTES || waits) {
				const call = frameKind(view, at) < FrameKind.itemsDown ? frameCall(view, at) : -1;
				this.#queue(queue, { pieces: [bytes.subarray(at, next), ...(next === end ? tail : [])], length, call });
			} else if (next === end && tail.length > 0) this.#writer.appendPieces([bytes.subarray(at, next), ...tail]);
			else this.#writer.append(bytes, at, next);
			at = next;
		}
		this.pump();
	}

	/** Writes parts while there is space. It must also be called when the stream has sent everything. */
	pump(window: number = WINDOW_BYTES): void {
		let turn = 0;
		while (this.pending > 0 && this.#writer.pending < window) {
			const queue = this.#queues[turn % this.#queues.length]!;
			if (queue.frames.length > 0) this.#sendNext(queue);
			turn += 1;
		}
	}

	/** Writes everything that waits, whatever the window, because the link is closing. */
	flush(): void {
		this.pump(Number.POSITIVE_INFINITY);
	}

	#queueOf(kind: number, call: number): Queue {
		if (kind === FrameKind.call || kind === FrameKind.abort) return this.#calls;
		if (isStreamKind(kind)) {
			return kind === FrameKind.credit || kind === FrameKind.creditDown ? this.#replies : this.#streams;
		}
		return this.#streams.frames.some((frame) => frame.call === call) ? this.#streams : this.#replies;
	}

	#queue(queue: Queue, frame: QueuedFrame): void {
		// A short frame that waits behind a long one is copied, because its sender will overwrite it.
		const isLong = frame.length > MAX_UNSPLIT_BYTES;
		queue.frames.push(isLong ? frame : { ...frame, pieces: frame.pieces.map((piece) => Uint8Array.from(piece)) });
		this.pending += frame.length;
	}

	#sendNext(queue: Queue): void {
		const frame = queue.frames[0]!;
		const size = frame.length <= MAX_UNSPLIT_BYTES ? frame.length : Math.min(PART_BYTES, frame.length - queue.sent);
		const pieces = cut(frame.pieces, queue.sent, size);
		if (frame.length > MAX_UNSPLIT_BYTES) pieces.unshift(headOfPart(queue, frame.length, size));
		this.#writer.appendPieces(pieces);
		queue.sent += size;
		this.pending -= size;
		if (queue.sent < frame.length) return;
		queue.frames.shift();
		queue.sent = 0;
	}
}

function headOfPart({ lane, sent }: Queue, length: number, size: number): Uint8Array {
	const head = new Uint8Array(PART_HEAD_BYTES);
	const view = new DataView(head.buffer);
	writeHeader(view, 0, { kind: FrameKind.part }, PART_PREAMBLE_BYTES + size);
	view.setUint32(HEADER_BYTES, lane, true);
	view.setUint32(HEADER_BYTES + 4, length, true);
	view.setUint32(HEADER_BYTES + 8, sent, true);
	return head;
}

/** Returns `size` bytes from `from` on, counted over all pieces together. */
function cut(pieces: readonly Uint8Array[], from: number, size: number): Uint8Array[] {
	const parts: Uint8Array[] = [];
	let skip = from;
	let left = size;
	for (const piece of pieces) {
		if (skip >= piece.length) skip -= piece.length;
		else {
			const part = piece.subarray(skip, skip + left);
			skip = 0;
			left -= part.length;
			if (part.length > 0) parts.push(part);
		}
		if (left === 0) break;
	}
	return parts;
}
