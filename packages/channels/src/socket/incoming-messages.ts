/**
 * Writes messages from a socket into slots of a ring while their bytes arrive.
 *
 * I1  whatever the bytes are, nothing is written outside the slot that was chosen for them.
 */
import { SkeinError } from "@skein/kernel";
import type { Ring } from "../ring/ring.js";
import { messageStart } from "../ring/ring-memory.js";
import { BATCH_BYTES, CLOSE, COMPRESSED, CONFIRM, decompress, END, NUMBER } from "./outgoing-messages.js";

interface Marks {
	/** Called with the next sequence number if it does not follow from the previous message. */
	readonly onNumber?: (number: number) => void;
	/** Called when the other end asks whether its messages are in the ring. */
	readonly onConfirm?: () => void;
}

export class IncomingMessages {
	readonly #ring: Ring;
	readonly #memory: Uint8Array;
	readonly #nextSlot: () => number | Promise<number>;
	/** The length that is being read: its bytes so far, and how many there are. */
	#header = 0;
	#headerBytes = 0;
	/** The message that is being read: its slot or -1, how many bytes have arrived, and how many there will be. */
	#slot = -1;
	#filled = 0;
	#length = 0;
	/** The type of the control frame that is being read, and its bytes. */
	#mark: number | undefined;
	#frame: Buffer | undefined;
	/** Frames of compressed messages do not nest. */
	#isOpening = false;
	readonly #marks: Marks;

	/** `nextSlot` returns a claimed slot, or a negative number if the ring is closed. */
	constructor(ring: Ring, nextSlot: () => number | Promise<number>, marks: Marks) {
		this.#ring = ring;
		this.#memory = new Uint8Array(ring.memory.shared);
		this.#nextSlot = nextSlot;
		this.#marks = marks;
	}

	/**
	 * Returns END or CLOSE if one of them has arrived. @throws SKEIN_CHANNEL_LOST for bytes that are not a message of
	 * this channel
	 */
	async take(chunk: Buffer): Promise<number | undefined> {
		let at = 0;
		while (at < chunk.length) {
			if (this.#slot < 0) {
				if (this.#frame !== undefined) {
					at = this.#fillFrame(this.#frame, chunk, at);
					if (this.#filled < this.#frame.length) return undefined;
					const end = await this.#open(this.#frame);
					if (end !== undefined) return end;
					continue;
				}
				at = this.#readLength(chunk, at);
				if (this.#headerBytes < 4) return undefined;
				if (this.#mark !== undefined || this.#length > this.#ring.memory.messageBytes) {
					if (this.#length === END || this.#length === CLOSE) return this.#length;
					if (this.#length === CONFIRM && this.#mark === undefined) this.#marks.onConfirm?.();
					else this.#expectControlFrame();
					continue;
				}
				const slot = this.#nextSlot();
				this.#slot = typeof slot === "number" ? slot : await slot;
				if (this.#slot < 0) throw wrong("a message after the end of the stream");
				this.#filled = 0;
			}
			at = this.#fill(chunk, at);
		}
		return undefined;
	}

	/** Releases the slot of an incomplete message. Returns false if there is none. */
	drop(): boolean {
		if (this.#slot < 0) return false;
		this.#ring.abandon(this.#slot);
		this.#slot = -1;
		return true;
	}

	/** A control frame has a type, and then its length. */
	#expectControlFrame(): void {
		if (this.#mark !== undefined) {
			if (this.#length === 0 || this.#length > this.#maxBatchBytes)
				throw wrong(`a control block of ${this.#length} bytes`);
			this.#frame = Buffer.allocUnsafe(this.#length);
			this.#filled = 0;
		} else if (this.#length === NUMBER || this.#length === COMPRESSED) this.#mark = this.#length;
		else throw wrong(`a message of ${this.#length} bytes`);
	}

	/** The maximum size of one batch, in bytes. */
	get #maxBatchBytes(): number {
		return BATCH_BYTES + this.#ring.memory.messageBytes;
	}

	#fillFrame(frame: Buffer, chunk: Buffer, at: number): number {
		const count = chunk.copy(frame, this.#filled, at);
		this.#filled += count;
		return at + count;
	}

	async #open(frame: Buffer): Promise<number | undefined> {
		const mark = this.#mark;
		this.#frame = undefined;
		this.#mark = undefined;
		if (mark === NUMBER && frame.length === 8) {
			this.#marks.onNumber?.(frame.readDoubleLE());
			return undefined;
		}
		if (mark !== COMPRESSED || this.#isOpening) throw wrong("a control block at an invalid position");
		this.#isOpening = true;
		const end = await this.take(await decompress(frame, this.#maxBatchBytes));
		this.#isOpening = false;
		return end;
	}

	#readLength(chunk: Buffer, from: number): number {
		let at = from;
		if (this.#headerBytes === 4) this.#headerBytes = this.#header = 0;
		while (this.#headerBytes < 4 && at < chunk.length) {
			this.#header |= chunk[at++]! << (8 * this.#headerBytes);
			this.#headerBytes += 1;
		}
		this.#length = this.#header >>> 0;
		return at;
	}

	#fill(chunk: Buffer, at: number): number {
		const count = Math.min(this.#length - this.#filled, chunk.length - at);
		const start = messageStart(this.#ring.memory, this.#slot) + this.#filled;
		if (count > 64) this.#memory.set(chunk.subarray(at, at + count), start);
		else for (let i = 0; i < count; i++) this.#memory[start + i] = chunk[at + i]!;
		this.#filled += count;
		if (this.#filled === this.#length) {
			this.#ring.commit(this.#slot, this.#length);
			this.#slot = -1;
		}
		return at + count;
	}
}

const wrong = (what: string): SkeinError =>
	new SkeinError("SKEIN_CHANNEL_LOST", `the other end of a channel sent ${what}`);
