/** The growing buffer that values are encoded into. One writer is used for many messages. */
import { type Attachment, type Frame, frameIn, LARGE_FRAME_BYTES, realClock, SkeinError } from "@skein/kernel";

const INITIAL_BYTES = 4096;
/** `reset` releases a buffer that is larger than this, so that one huge message does not hold its memory permanently. */
const MAX_RETAINED_BYTES = 1024 * 1024;
/** How many buffers are pooled for later attachments, and their maximum size. */
const MAX_POOLED = 8;
const MAX_POOLED_BYTES = 8 * 1024 * 1024;
/** Pooled buffers are released after this long without use. */
const POOL_IDLE_MS = 1_000;

export class ByteWriter {
	/** A larger buffer replaces this one as the message grows, so read the field again after every write. */
	bytes: Uint8Array;
	/** A view of the same memory as `bytes`. */
	view: DataView;
	/** The position of the next byte. Move it back to discard what was written last. */
	position = 0;
	/** Buffers that the message refers to. If undefined, all bytes are written into the message. */
	attachments: Attachment[] | undefined = undefined;
	/** The encoder of the last message, cached for the next one. */
	encoder: unknown = undefined;
	/** True while a value is being encoded: a getter of that value must not write here. */
	busy = false;
	readonly #initialBytes: number;
	#pool: ArrayBuffer[] = [];
	/** True if a buffer was added to the pool since the timer last ran. Undefined while no timer runs. */
	#isPoolUsed: boolean | undefined;
	/** This object is reused for each small frame. It must not refer to large memory, which it would retain. */
	readonly #lent: Frame = frameIn(new Uint8Array());

	constructor(initialBytes: number = INITIAL_BYTES) {
		this.#initialBytes = initialBytes;
		this.bytes = Buffer.allocUnsafeSlow(initialBytes);
		this.view = new DataView(this.bytes.buffer);
	}

	/** Reserves `count` more bytes. Throws SKEIN_CODEC_LIMIT if the machine does not have that much memory. */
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
	 * Copies some bytes so that they can be attached. It uses memory from the pool if a buffer of that
	 * size is there.
	 */
	copyToAttach(buffer: ArrayBufferLike, start: number, length: number): ArrayBuffer {
		const at = this.#pool.findIndex((kept) => kept.byteLength === length);
		if (at < 0) return new Uint8Array(buffer, start, length).slice().buffer;
		const copy = this.#pool.splice(at, 1)[0]!;
		new Uint8Array(copy).set(new Uint8Array(buffer, start, length));
		return copy;
	}

	/** Returns unused attachments to the pool, because allocating memory costs as much as copying into it. */
	recycle(attachments: readonly Attachment[]): void {
		if (attachments.length === 0) return;
		for (const attachment of attachments) {
			if (attachment instanceof ArrayBuffer && attachment.byteLength <= MAX_POOLED_BYTES) this.#pool.push(attachment);
		}
		if (this.#pool.length > MAX_POOLED) this.#pool = this.#pool.slice(-MAX_POOLED);
		if (this.#isPoolUsed === undefined && this.#pool.length > 0) this.#scheduleRelease();
		this.#isPoolUsed = true;
	}

	#scheduleRelease(): void {
		realClock.schedule(POOL_IDLE_MS, () => {
			if (this.#isPoolUsed === true) {
				this.#isPoolUsed = false;
				this.#scheduleRelease();
			} else {
				this.#pool = [];
				this.#isPoolUsed = undefined;
			}
		});
	}

	/** The message as a frame. Unless it is large or has attachments, the frame is valid only until the next message. */
	takeFrame(): Frame {
		const { bytes, view, position: end, attachments } = this;
		if (end > LARGE_FRAME_BYTES || (attachments !== undefined && attachments.length > 0)) {
			if (end > LARGE_FRAME_BYTES) this.give();
			return { bytes, view, start: 0, end, attachments: this.takeAttachments() };
		}
		const lent = this.#lent;
		lent.bytes = bytes;
		lent.view = view;
		lent.end = end;
		return lent;
	}

	/** Hands the buffer over to the code that took `bytes`. */
	give(): void {
		this.#use(this.#initialBytes);
		this.position = 0;
	}

	/** Discards the message and its attachments, so that the next one can be written. */
	reset(): void {
		this.position = 0;
		if (this.attachments !== undefined && this.attachments.length > 0) this.attachments = [];
		if (this.bytes.length > MAX_RETAINED_BYTES) this.#use(Math.min(this.#initialBytes, MAX_RETAINED_BYTES));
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
