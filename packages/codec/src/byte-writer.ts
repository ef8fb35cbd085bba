/** The growing buffer that values are encoded into. One writer is used for many messages. */
import { type Attachment, type Frame, frameIn, LARGE_FRAME, realClock, SkeinError } from "@skein/kernel";

const INITIAL_BYTES = 4096;
/** `reset` releases a buffer that is larger than this, so that one huge message does not hold its memory for good. */
const KEPT_BYTES = 1024 * 1024;
/** How many buffers are kept for further attachments, and the longest of them. */
const SHELVED = 8;
const SHELVED_BYTES = 8 * 1024 * 1024;
/** After so many milliseconds in which nobody has brought or taken one, they are released. */
const SHELF_TIME = 1_000;

export class ByteWriter {
	/** A larger buffer replaces this one as the message grows, so read the field again after every write. */
	bytes: Uint8Array;
	/** A view of the same memory as `bytes`. */
	view: DataView;
	/** The position of the next byte. Move it back to discard what was written last. */
	position = 0;
	/** Buffers that the message refers to. If undefined, all bytes are written into the message. */
	attachments: Attachment[] | undefined = undefined;
	/** The encoder of the last message, kept for the next one. */
	encoder: unknown = undefined;
	/** True while a value is being encoded: a getter of that value must not write here. */
	busy = false;
	readonly #initialBytes: number;
	#shelf: ArrayBuffer[] = [];
	/** True if a buffer was put on the shelf since the timer last ran. Undefined while no timer runs. */
	#isShelfUsed: boolean | undefined;
	/** This object is used again for each small frame. It must not refer to large memory, which it would keep. */
	readonly #lent: Frame = frameIn(new Uint8Array());

	constructor(initialBytes: number = INITIAL_BYTES) {
		this.#initialBytes = initialBytes;
		this.bytes = Buffer.allocUnsafeSlow(initialBytes);
		this.view = new DataView(this.bytes.buffer);
	}

	/** Makes room for `count` more bytes. Throws SKEIN_CODEC_LIMIT if the machine does not have that much memory. */
	ensure(count: number): void {
		if (this.bytes.length - this.position < count) this.#grow(this.position + count);
	}

	dropAttachments(): void {
		if (this.attachments !== undefined && this.attachments.length > 0) this.attachments = [];
	}

	/** The buffers that the last message refers to, which now belong to the caller. Undefined if there are none. */
	takeAttachments(): Attachment[] | undefined {
		const { attachments } = this;
		if (attachments === undefined || attachments.length === 0) return undefined;
		this.attachments = [];
		return attachments;
	}

	/**
	 * Copies some bytes so that they can be attached. It uses memory that `recycle` brought back if a buffer of that
	 * size is there.
	 */
	copyToAttach(buffer: ArrayBufferLike, start: number, length: number): ArrayBuffer {
		const at = this.#shelf.findIndex((kept) => kept.byteLength === length);
		if (at < 0) return buffer.slice(start, start + length) as ArrayBuffer;
		const copy = this.#shelf.splice(at, 1)[0]!;
		new Uint8Array(copy).set(new Uint8Array(buffer, start, length));
		return copy;
	}

	/** Takes back attachments that nobody reads any more, because new memory costs as much as copying into it. */
	recycle(attachments: readonly Attachment[]): void {
		if (attachments.length === 0) return;
		for (const attachment of attachments) {
			if (attachment instanceof ArrayBuffer && attachment.byteLength <= SHELVED_BYTES) this.#shelf.push(attachment);
		}
		if (this.#shelf.length > SHELVED) this.#shelf = this.#shelf.slice(-SHELVED);
		if (this.#isShelfUsed === undefined && this.#shelf.length > 0) this.#lookLater();
		this.#isShelfUsed = true;
	}

	#lookLater(): void {
		realClock.schedule(SHELF_TIME, () => {
			if (this.#isShelfUsed === true) {
				this.#isShelfUsed = false;
				this.#lookLater();
			} else {
				this.#shelf = [];
				this.#isShelfUsed = undefined;
			}
		});
	}

	/** The message as a frame. Unless it is large or has attachments, the frame is valid only until the next message. */
	takeFrame(): Frame {
		const { bytes, view, position: end, attachments } = this;
		if (end > LARGE_FRAME || (attachments !== undefined && attachments.length > 0)) {
			if (end > LARGE_FRAME) this.give();
			return { bytes, view, start: 0, end, attachments: this.takeAttachments() };
		}
		const lent = this.#lent;
		lent.bytes = bytes;
		lent.view = view;
		lent.end = end;
		return lent;
	}

	/** Gives up the buffer: it belongs to whoever took `bytes`. */
	give(): void {
		this.#use(this.#initialBytes);
		this.position = 0;
	}

	/** Discards the message and its attachments, so that the next one can be written. */
	reset(): void {
		this.position = 0;
		if (this.attachments !== undefined && this.attachments.length > 0) this.attachments = [];
		if (this.bytes.length > KEPT_BYTES) this.#use(Math.min(this.#initialBytes, KEPT_BYTES));
	}

	#grow(needed: number): void {
		const old = this.bytes;
		const used = this.position;
		try {
			this.#use(Math.max(needed, old.length * 2));
		} catch (cause) {
			throw new SkeinError("SKEIN_CODEC_LIMIT", `out of memory for an encoded message of ${needed} bytes`, { cause });
		}
		this.bytes.set(used === old.length ? old : old.subarray(0, used));
	}

	#use(size: number): void {
		const bytes = Buffer.allocUnsafeSlow(size);
		this.view = new DataView(bytes.buffer);
		this.bytes = bytes;
	}
}
