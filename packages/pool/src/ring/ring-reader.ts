/**
 * The reading end of a ring.
 *
 * A reader has two positions: up to `seen` it has scanned the frames, and up to `head` it has finished with them. A
 * thread first scans new frames for urgent ones, and then works on the older ones.
 *
 * R1  a frame stays readable and unchanged until `free` has passed it.
 * R2  `sleep` never sleeps while something published was not read: see W3 of the writer.
 */
import { type Frame, FrameKind, frameCall, frameKind, frameLength } from "@skein/kernel";
import { around, claim, IN_RING, paddedSize, RING_BYTES, type RingMemory, WORD } from "./ring-memory.js";

/** After this many bytes that were read and not freed, the writer is notified even in the middle of a run. */
const FREE_AT_BYTES = RING_BYTES / 4;

export class RingReader {
	readonly memory: RingMemory;
	/** The position up to which the reader has scanned the frames. */
	seen = 0;
	/** The position up to which the reader has finished with the frames. */
	head = 0;
	#freed = 0;
	#sleeps = 0;

	constructor(memory: RingMemory) {
		this.memory = memory;
	}

	/** The offset in `memory` of the frame at `position`, or -1 if the writer continued at the beginning of the memory. */
	at(position: number): number {
		const index = position & (RING_BYTES - 1);
		return this.memory.view.getUint32(index, true) === 0 ? -1 : index;
	}

	/** The frame at `position`. Undefined if the writer continued at the beginning of the memory. */
	frameAt(position: number): Frame | undefined {
		const { bytes, view } = this.memory;
		const start = this.at(position);
		return start < 0
			? undefined
			: { bytes, view, start, end: start + frameLength(view, start), attachments: undefined };
	}

	after(position: number): number {
		const index = position & (RING_BYTES - 1);
		const length = frameLength(this.memory.view, index);
		return around(position + (length === 0 ? RING_BYTES - index : paddedSize(length)));
	}

	/** Withdraws a call that was seen and has not started. Returns false if there is none. */
	withdraw(call: number): boolean {
		const { memory } = this;
		for (let position = this.head; position !== this.seen; position = this.after(position)) {
			const at = this.at(position);
			if (at < 0 || frameCall(memory.view, at) !== call || frameKind(memory.view, at) !== FrameKind.call) continue;
			if (claim(memory, at, IN_RING.withdrawn)) return true;
		}
		return false;
	}

	/** The position up to which frames can be read now. */
	tail(): number {
		return Atomics.load(this.memory.words, WORD.tail);
	}

	/** Moves `head`. The writer learns of it when enough bytes have been read, or at `free`. */
	done(position: number): void {
		this.head = position;
		if (around(position - this.#freed) >= FREE_AT_BYTES) this.#publish();
	}

	/** Releases everything before `head` to the writer. Returns true if the writer waits for capacity and must be woken. */
	free(): boolean {
		if (this.#freed !== this.head) this.#publish();
		const { words } = this.memory;
		if (Atomics.load(words, WORD.wants) === 0) return false;
		Atomics.store(words, WORD.wants, 0);
		return true;
	}

	wake(): void {
		this.memory.words[WORD.turns]! += 1;
		Atomics.store(this.memory.words, WORD.sleep, 0);
	}

	/**
	 * From now on the writer must send a message to wake the reader. Returns false if something was published in the
	 * meantime, so that the reader stays awake.
	 */
	sleep(): boolean {
		this.#sleeps = (this.#sleeps + 1) & 0x3fff_ffff;
		Atomics.store(this.memory.words, WORD.sleep, this.#sleeps + 1);
		if (this.tail() === this.seen) return true;
		this.wake();
		return false;
	}

	#publish(): void {
		this.#freed = this.head;
		Atomics.store(this.memory.words, WORD.head, this.head);
	}
}
