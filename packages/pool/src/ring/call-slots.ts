/**
 * The shared memory in which the nested calls of a thread wait, so that its node can take them even while the thread computes or blocks.
 *
 * A slot holds one frame, and a ticket that grows with each call. The call belongs to the side that swaps its ticket for 0. The node copies
 * the frame before that, so the thread may reuse a slot as soon as it has tried.
 *
 * ```
 * word    written by  meaning
 * WANTED  thread      1: it has calls that could stay in it
 * BUSY    thread      1: it has queued calls, or runs one
 * USED    thread      how many slots it has ever used
 * ROOT    thread      0, or 1 + the id of the call with which the nested task is aborted that has not reached its first await
 * SENDING thread      1: a call is on its way from its slot to the ring
 * OPEN    node        1: calls may stay in the thread
 * WAKE    node        1: the node must be woken when BUSY becomes 0
 * RECALLS node        how often it has begun to take all calls
 * ```
 */
import { copyBytes, copySmall, type Frame, frameIn, frameLength } from "@skein/kernel";

/** The operating system provides their memory when they are first used. */
const SLOT_COUNT = 8_192;
const SLOT_BYTES = 256;

export const SLOT_WORD = { wanted: 0, busy: 1, used: 2, open: 3, wake: 4, root: 5, recalls: 6, sending: 7 } as const;

const TICKETS_OFFSET = 64;
const DEADLINES_OFFSET = TICKETS_OFFSET + 4 * SLOT_COUNT;
const FRAMES_OFFSET = DEADLINES_OFFSET + 8 * SLOT_COUNT;
const MAX_TICKET = 2 ** 30 - 1;

export const allocateSlots = (): SharedArrayBuffer => new SharedArrayBuffer(FRAMES_OFFSET + SLOT_COUNT * SLOT_BYTES);

export interface QueuedSlot {
	readonly slot: number;
	readonly ticket: number;
}

export class CallSlots {
	readonly words: Int32Array;
	readonly #tickets: Int32Array;
	readonly #deadlines: Float64Array;
	readonly #bytes: Uint8Array;
	readonly #view: DataView;
	/** The rest is the state of the thread's end. */
	readonly #free: number[] = [];
	#used = 0;
	#ticket = 0;

	constructor(shared: SharedArrayBuffer) {
		this.words = new Int32Array(shared, 0, TICKETS_OFFSET / 4);
		this.#tickets = new Int32Array(shared, TICKETS_OFFSET, SLOT_COUNT);
		this.#deadlines = new Float64Array(shared, DEADLINES_OFFSET, SLOT_COUNT);
		this.#bytes = new Uint8Array(shared, FRAMES_OFFSET);
		this.#view = new DataView(shared, FRAMES_OFFSET);
	}

	/**
	 * Returns the slot, or -1 if the frame does not fit.
	 * @param deadline by the clock of calls; 0 if there is none
	 */
	put(frame: Frame, deadline: number): number {
		const length = frame.end - frame.start;
		const slot = length > SLOT_BYTES ? -1 : (this.#free.pop() ?? this.#grow());
		if (slot < 0) return slot;
		copySmall(frame, length, this.#view, slot * SLOT_BYTES);
		this.#deadlines[slot] = deadline;
		this.#ticket = (this.#ticket % MAX_TICKET) + 1;
		Atomics.store(this.#tickets, slot, this.#ticket);
		return slot;
	}

	/** For the thread. It is valid until `free`, and may be changed after `claim`. */
	frameAt(slot: number): Frame {
		const start = slot * SLOT_BYTES;
		const end = start + frameLength(this.#view, start);
		return { bytes: this.#bytes, view: this.#view, start, end, attachments: undefined };
	}

	/** For the thread. Returns false if the node has taken the call. */
	claim(slot: number): boolean {
		return Atomics.exchange(this.#tickets, slot, 0) !== 0;
	}

	/** For the thread. */
	get isHalfFull(): boolean {
		return this.#used - this.#free.length > SLOT_COUNT / 2;
	}

	isTaken(slot: number): boolean {
		return Atomics.load(this.#tickets, slot) === 0;
	}

	free(slot: number): void {
		this.#free.push(slot);
	}

	/** The calls that wait now, the oldest first. */
	list(): QueuedSlot[] {
		const queued: QueuedSlot[] = [];
		for (let slot = Atomics.load(this.words, SLOT_WORD.used) - 1; slot >= 0; slot -= 1) {
			const ticket = Atomics.load(this.#tickets, slot);
			if (ticket !== 0) queued.push({ slot, ticket });
		}
		return queued.sort((one, other) => one.ticket - other.ticket);
	}

	/** For the node. Returns undefined if the thread was first. */
	take({ slot, ticket }: QueuedSlot): { readonly frame: Frame; readonly deadline: number } | undefined {
		const frame = frameIn(copyBytes(this.#bytes, slot * SLOT_BYTES, (slot + 1) * SLOT_BYTES));
		const deadline = this.#deadlines[slot]!;
		if (Atomics.compareExchange(this.#tickets, slot, ticket, 0) !== ticket) return undefined;
		frame.end = frameLength(frame.view, 0);
		return { frame, deadline };
	}

	#grow(): number {
		if (this.#used === SLOT_COUNT) return -1;
		this.#used += 1;
		Atomics.store(this.words, SLOT_WORD.used, this.#used);
		return this.#used - 1;
	}
}

/** The time that a call has left when it leaves its slot, for its frame, in which 0 would mean no limit. */
export const remainingUntil = (deadline: number, now: number): number =>
	Math.min(Math.max(1, Math.ceil(deadline - now)), 0xffff_ffff);
