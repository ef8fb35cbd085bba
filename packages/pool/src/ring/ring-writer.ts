/**
 * The writing end of a ring.
 *
 * W1  after `publish`, the reader sees whole frames, in the order in which they were written.
 * W2  nothing is overwritten before the reader has freed it.
 * W3  a sleeping reader is woken at most once per sleep. A reader that fell asleep without seeing what was published is
 *     always woken: it first says that it sleeps and then checks one last time, while the writer first publishes and
 *     then checks whether the reader sleeps.
 */
import { copySmall, type Frame, frameCall, frameLength } from "@skein/kernel";
import { around, claim, IN_RING, paddedSize, RING_BYTES, type RingMemory, ringFlags, WORD } from "./ring-memory.js";

/** Up to this many bytes, a loop is faster than `set` with a subarray. */
const MAX_LOOP_COPY_BYTES = 128;

export class RingWriter {
	readonly memory: RingMemory;
	#tail = 0;
	#published = 0;
	/** The reader's `head` when the writer last read it. */
	#head = 0;
	#woken = 0;

	constructor(memory: RingMemory) {
		this.memory = memory;
	}

	/** Whether there is capacity for a frame of `length` bytes now. */
	fits(length: number): boolean {
		const index = this.#tail & (RING_BYTES - 1);
		const padded = paddedSize(length);
		const needed = index + padded > RING_BYTES ? RING_BYTES - index + padded : padded;
		if (RING_BYTES - around(this.#tail - this.#head) >= needed) return true;
		this.#head = Atomics.load(this.memory.words, WORD.head);
		return RING_BYTES - around(this.#tail - this.#head) >= needed;
	}

	/** Copies a frame and returns its position. The caller has checked that there is capacity. */
	write(frame: Frame, length: number): number {
		const { memory } = this;
		let index = this.#tail & (RING_BYTES - 1);
		const padded = paddedSize(length);
		if (index + padded > RING_BYTES) {
			memory.view.setUint32(index, 0, true);
			this.#tail = around(this.#tail + RING_BYTES - index);
			index = 0;
		}
		if (length <= MAX_LOOP_COPY_BYTES) copySmall(frame, length, memory.view, index);
		else memory.bytes.set(frame.bytes.subarray(frame.start, frame.start + length), index);
		const position = this.#tail;
		this.#tail = around(position + padded);
		return position;
	}

	/** The offset of a frame in `memory`. */
	offsetOf(position: number): number {
		return position & (RING_BYTES - 1);
	}

	publish(): void {
		this.#published = this.#tail;
		Atomics.store(this.memory.words, WORD.tail, this.#tail);
	}

	/** Call this after `publish`. It returns true if the reader sleeps and needs a message, but only once per sleep. */
	wake(): boolean {
		const sleep = Atomics.load(this.memory.words, WORD.sleep);
		if (sleep === 0 || sleep === this.#woken) return false;
		this.#woken = sleep;
		return true;
	}

	/** Asks to be woken when there is capacity. Returns false if there is capacity for `length` bytes already. */
	awaitCapacity(length: number): boolean {
		Atomics.store(this.memory.words, WORD.wants, 1);
		return !this.fits(length);
	}

	/**
	 * Withdraws a call that the reader has not started. With `mayBePosted`, also one whose bytes are in a message
	 * outside the ring.
	 */
	withdraw(position: number, call: number, mayBePosted: boolean): boolean {
		const { memory } = this;
		if (!this.#holds(position, call)) return false;
		const at = this.offsetOf(position);
		if (!mayBePosted && (ringFlags(memory.view, at) & IN_RING.posted) !== 0) return false;
		return claim(memory, at, IN_RING.withdrawn);
	}

	/** Whether the reader has started the call, or has finished with it. */
	hasStarted(position: number, call: number): boolean {
		return (
			!this.#holds(position, call) || (ringFlags(this.memory.view, this.offsetOf(position)) & IN_RING.started) !== 0
		);
	}

	/** Whether the frame of the call is still at `position`. */
	#holds(position: number, call: number): boolean {
		const { memory } = this;
		this.#head = Atomics.load(memory.words, WORD.head);
		if (around(position - this.#head) >= around(this.#tail - this.#head)) return false;
		return frameCall(memory.view, this.offsetOf(position)) === call;
	}

	/** Changes when the reader has read something, has begun another turn, or has slept again. */
	get heartbeat(): number {
		const { words } = this.memory;
		const turns = 2 * Atomics.load(words, WORD.turns) + Math.sign(Atomics.load(words, WORD.sleep));
		return (turns & 0xf_ffff) * 2 ** 31 + Atomics.load(words, WORD.head);
	}

	/** The number of the reader's abandoned tasks: their calls have settled, but their functions still run. */
	get left(): number {
		return this.memory.words[WORD.left]!;
	}

	/** After how many milliseconds of being blocked the reader may run an overdue direct task. 0 if it has no direct tasks. */
	get watchAfter(): number {
		return this.memory.words[WORD.watchAfter]!;
	}

	/** When the direct task that the reader is starting is overdue, in milliseconds. Infinity if there is none. */
	get overdueAt(): number {
		return Atomics.load(this.memory.words, WORD.overdueAt) * 1000 || Number.POSITIVE_INFINITY;
	}

	/** The positions of the frames that were published and not freed, the oldest first. */
	*pending(): Generator<number> {
		const { memory } = this;
		this.#head = Atomics.load(memory.words, WORD.head);
		for (let position = this.#head; position !== this.#published;) {
			const at = this.offsetOf(position);
			const length = frameLength(memory.view, at);
			if (length !== 0) yield position;
			position = around(position + (length === 0 ? RING_BYTES - at : paddedSize(length)));
		}
	}
}
