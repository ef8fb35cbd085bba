/**
 * A ring of slots for one or many producers and one or many consumers. Messages are written and read in the ring, without
 * a copy.
 *
 * The state of a slot is one word with the lap, the thread that holds the slot, and its phase. In each lap the phases
 * are
 *
 * ```
 * FREE ── claim ─▶ CLAIMED ── commit ─▶ READY ── take ─▶ TAKEN ── release ─▶ FREE of the next lap
 *                     └──────────────────── abandon ────────────────────────────┘
 * ```
 *
 * R1  The thread that changes FREE to CLAIMED, or READY to TAKEN, holds the slot; nobody else writes or reads its message.
 * R2  Messages are taken in the order in which their slots were claimed. A slot that is claimed and not committed
 *     delays those after it.
 * R3  TAIL and HEAD may lag behind the slots, because a thread can be stopped between two steps. Any thread that notices this
 *     advances them.
 * R4  After `close`, messages whose slots were claimed before still arrive, and no others. A producer reads WRITING
 *     after it has claimed a slot, and a consumer reads WRITING before it reads the slot. So a claim that the last
 *     consumer did not see is released.
 * R5  When a thread has ended, others can release what it held, wherever it was stopped.
 * R6  If there is only one producer, WRITER names it, and only it moves TAIL, so it needs no atomic step for that. The same
 *     holds for the only consumer, READER and HEAD. The next thread can take over after that one has left or ended.
 * R7  A ring that grows has several parts, which are used in turns. A turn ends like a ring that is closed (R4), and the
 *     next one begins at the same moment, because one word says both. Producers begin it when their part is full and
 *     consumers have left the next one. Consumers follow when they have taken everything. A consumer that finds no
 *     message at all lets producers go back to the first part. Before a consumer takes a message, it makes sure that
 *     it has seen this message in the current turn.
 *
 * Each call of `Atomics` costs more than all plain steps of a method together. So a word is read plainly if this thread
 * holds its slot, and also TAIL and HEAD, which are only hints (R3).
 */
import { SkeinError } from "@skein/kernel";
import { Gate } from "./gate.js";
import {
	beginTurn,
	countSlots,
	countTo,
	FREE,
	leaveTurn,
	type Part,
	partOf,
	type RingMemory,
	slotWord,
	WORD,
} from "./ring-memory.js";

/** Returned in place of a slot if there is none now. */
export const NONE = -1;
/** Returned in place of a slot if there will never be one again. */
export const CLOSED = -2;
/** Returned in place of a slot if another thread holds this side of the ring exclusively. */
export const OCCUPIED = -3;

export const STATE = { free: 0, claimed: 1, ready: 2, taken: 3 } as const;
export const STATE_MASK = 7;
const PEER_SHIFT = 3;
const PEER_MASK = 255;
export const LAP_SHIFT = 11;
const LAP_BITS = 20;

export class Ring {
	readonly memory: RingMemory;
	/** Opens when there is a message to take. */
	readonly items: Gate;
	/** Opens when there is a free slot. */
	readonly space: Gate;
	/** Called when this thread acquires a side exclusively (R6). */
	onOccupied: () => void = () => undefined;
	protected readonly words: Int32Array;
	readonly #dropped: BigInt64Array;
	/** This thread's peer id in the slot states. */
	protected readonly peer: number;
	readonly #isOnlyWriter: boolean;
	readonly #isOnlyReader: boolean;
	#mayWrite: boolean;
	#mayRead: boolean;
	readonly #parts: readonly Part[];
	/** A slot needs more attempts only if the ring's memory is corrupt. */
	protected readonly attempts: number;
	/** WRITING and READING when this thread went to the parts that it uses. Others may have advanced since (R7). */
	#writing = 0;
	#reading = 0;
	#to: Part;
	#from: Part;
	protected readonly indexBits: number;
	protected readonly indexMask: number;
	protected readonly lapMask: number;

	/** `peer` is the result of `enterRing`. */
	constructor(memory: RingMemory, peer: number) {
		const { words, slots, bell, parts } = memory;
		this.memory = memory;
		this.items = new Gate(words, WORD.items, bell);
		this.space = new Gate(words, WORD.room, bell);
		this.words = words;
		this.#dropped = new BigInt64Array(memory.shared, 4 * WORD.dropped, 1);
		this.peer = peer << PEER_SHIFT;
		this.#isOnlyWriter = memory.hasOneProducer;
		this.#isOnlyReader = memory.hasOneConsumer;
		this.#mayWrite = !this.#isOnlyWriter;
		this.#mayRead = !this.#isOnlyReader;
		this.#parts = parts;
		this.attempts = 4 * slots + 2 ** 16;
		this.#to = this.#from = parts[0]!;
		this.indexBits = 32 - Math.clz32(slots - 1);
		this.indexMask = 2 ** this.indexBits - 1;
		this.lapMask = 2 ** Math.min(LAP_BITS, 30 - this.indexBits) - 1;
	}

	/**
	 * Returns the next slot for a message. NONE if all are full, and CLOSED after `close`. With `overwrites`, the oldest
	 * message is dropped to free a slot, unless a thread holds its slot.
	 */
	claim(overwrites = false): number {
		const words = this.words;
		if (!this.#mayWrite) {
			if (!this.#occupy(WORD.writer)) return OCCUPIED;
			this.#mayWrite = true;
		}
		for (let attempt = 0; attempt < this.attempts; attempt++) {
			const tail = words[this.#to.tail]!;
			const slot = tail & this.indexMask;
			if (slot > this.#to.last) break;
			const at = slotWord(this.memory, slot);
			const word = Atomics.load(words, at);
			const lap = tail >>> this.indexBits;
			if (word === lap << LAP_SHIFT) {
				if (Atomics.compareExchange(words, at, word, word | this.peer | STATE.claimed) !== word) continue;
				this.#advance(this.#to.tail, tail, this.#to, this.#isOnlyWriter);
				if (Atomics.load(words, WORD.writing) === this.#writing) return slot;
				this.abandon(slot);
				if (!this.#followWriters()) return CLOSED;
				continue;
			}
			if (word >>> LAP_SHIFT === ((lap - 1) & this.lapMask)) {
				if (Atomics.load(words, WORD.writing) !== this.#writing) {
					if (!this.#followWriters()) return CLOSED;
					continue;
				}
				if (beginTurn(this.memory, this.#writing)) continue;
				if (!this.reclaimSlot(at, word, overwrites)) return NONE;
				continue;
			}
			this.catchUp(this.#to.tail, tail, word, this.#to);
		}
		throw broken();
	}

	/** Publishes a claimed slot with a message of `length` bytes. `wakes` is false if the caller wakes the readers later. */
	commit(slot: number, length: number, wakes = true): void {
		const at = slotWord(this.memory, slot);
		this.words[at + 1] = length;
		Atomics.store(this.words, at, (this.words[at]! & ~STATE_MASK) | STATE.ready);
		if (wakes) this.items.wake();
	}

	/** Releases a claimed slot without a message. Consumers that reach it see that its lap is over. */
	abandon(slot: number): void {
		this.#free(slot);
		this.items.wake();
	}

	/** Returns the slot of the oldest message. NONE if there is none yet, and CLOSED if there will be none any more. */
	take(): number {
		const words = this.words;
		if (!this.#mayRead) {
			if (!this.#occupy(WORD.reader)) return OCCUPIED;
			this.#mayRead = true;
		}
		for (let attempt = 0; attempt < this.attempts; attempt++) {
			const head = words[this.#from.head]!;
			const slot = head & this.indexMask;
			if (slot > this.#from.last) break;
			const at = slotWord(this.memory, slot);
			const word = Atomics.load(words, at);
			if (this.#parts.length > 1 && Atomics.load(words, WORD.reading) !== this.#reading) {
				this.#reading = Atomics.load(words, WORD.reading);
				this.#from = partOf(this.memory, this.#reading);
				continue;
			}
			const lap = head >>> this.indexBits;
			const state = word & STATE_MASK;
			if (word >>> LAP_SHIFT === lap && state === STATE.ready) {
				const taken = (lap << LAP_SHIFT) | this.peer | STATE.taken;
				if (Atomics.compareExchange(words, at, word, taken) !== word) continue;
				this.#advance(this.#from.head, head, this.#from, this.#isOnlyReader);
				return slot;
			}
			const writing = Atomics.load(words, WORD.writing);
			if (Atomics.load(words, at) !== word) continue;
			if (word === lap << LAP_SHIFT || word >>> LAP_SHIFT === ((lap - 1) & this.lapMask)) {
				if (leaveTurn(this.memory, this.#reading, writing)) {
					this.space.wake();
					continue;
				}
				return (writing & 1) === 0 ? NONE : CLOSED;
			}
			if (word >>> LAP_SHIFT === lap && state === STATE.claimed) return NONE;
			this.catchUp(this.#from.head, head, word, this.#from);
		}
		throw broken();
	}

	/** The bytes of the message in a slot that was taken. */
	length(slot: number): number {
		const length = this.words[slotWord(this.memory, slot) + 1]!;
		if (length < 0 || length > this.memory.messageBytes) throw broken();
		return length;
	}

	/** Releases a slot that was taken. `wakes` is false if the caller wakes the writers later. */
	release(slot: number, wakes = true): void {
		this.#free(slot, wakes);
	}

	#free(slot: number, wakes = true): void {
		const at = slotWord(this.memory, slot);
		Atomics.store(this.words, at, this.freed(this.words[at]!));
		if (wakes) this.space.wake();
	}

	protected get peerNumber(): number {
		return this.peer >>> PEER_SHIFT;
	}

	countDropped(count = 1n): void {
		Atomics.add(this.#dropped, 0, count);
	}

	get dropped(): number {
		return Number(Atomics.load(this.#dropped, 0));
	}

	/** How many slots were claimed for messages. This wraps around after a million laps, as laps do. */
	get claimed(): number {
		return countTo(this.memory, "tail");
	}

	/** How many messages were taken, counted in the same way. */
	get taken(): number {
		return countTo(this.memory, "head");
	}

	/** How many slots are in use now (R7). */
	get slots(): number {
		return countSlots(this.memory);
	}

	/** Releases the sides that this thread held exclusively. */
	vacate(): void {
		this.#vacate(this.peerNumber);
		this.#mayWrite = !this.#isOnlyWriter;
		this.#mayRead = !this.#isOnlyReader;
	}

	/** Releases what an ended thread held. Messages that it was writing or reading are lost. */
	evict(peer: number): void {
		const words = this.words;
		this.#vacate(peer);
		for (let slot = 0; slot < this.memory.slots; slot++) {
			const at = slotWord(this.memory, slot);
			const word = Atomics.load(words, at);
			if (((word >>> PEER_SHIFT) & PEER_MASK) !== peer) continue;
			const state = word & STATE_MASK;
			if (state === STATE.claimed || state === STATE.taken) Atomics.store(words, at, this.freed(word));
		}
		this.items.wakeAll();
		this.space.wakeAll();
	}

	get isClosed(): boolean {
		return (Atomics.load(this.words, WORD.writing) & 1) !== 0;
	}

	close(): void {
		Atomics.or(this.words, WORD.writing, 1);
		this.items.wake();
		this.space.wake();
	}

	/**
	 * Called when a producer needs a slot that still holds a message of the previous lap. Returns false if the message must stay. Otherwise
	 * the producer checks the slot again.
	 */
	protected reclaimSlot(at: number, word: number, overwrites: boolean): boolean {
		if (!overwrites || (word & STATE_MASK) !== STATE.ready) return false;
		if (Atomics.compareExchange(this.words, at, word, this.freed(word)) === word) this.countDropped();
		return true;
	}

	/** These exist only if every reader gets every message. The first one returns the ring for one more reader. */
	forReader?(): Ring;
	/** Called when a reading loop has ended. From then on it does not block producers. */
	pause?(): void;
	/** Whether there were readers, and now there are none. */
	isLeft?(): boolean;
	/** How many messages others have got, and this reader has not. */
	missed?(): number;

	/** Returns false if another thread has this side (R6). */
	#occupy(side: number): boolean {
		const peer = this.peerNumber;
		const owner = Atomics.compareExchange(this.words, side, FREE, peer);
		if (owner === FREE) this.onOccupied();
		return owner === FREE || owner === peer;
	}

	#vacate(peer: number): void {
		for (const side of [WORD.writer, WORD.reader]) Atomics.compareExchange(this.words, side, peer, FREE);
	}

	/** Returns false if the ring is closed. */
	#followWriters(): boolean {
		const writing = Atomics.load(this.words, WORD.writing);
		if ((writing & 1) !== 0) return false;
		this.#writing = writing;
		this.#to = partOf(this.memory, writing >>> 1);
		return true;
	}

	/** The state of the same slot when it is free in the next lap. */
	protected freed(word: number): number {
		return (((word >>> LAP_SHIFT) + 1) & this.lapMask) << LAP_SHIFT;
	}

	/**
	 * Advances TAIL or HEAD past a finished slot (R3). If messages were overwritten, HEAD can lag by many laps. Everything more than two
	 * laps older than a slot's current lap is finished.
	 */
	protected catchUp(side: number, position: number, word: number, part: Part = this.#from): void {
		const lap = position >>> this.indexBits;
		const lag = ((word >>> LAP_SHIFT) - lap) & this.lapMask;
		const skipped = (((lap + Math.max(0, lag - 2)) & this.lapMask) << this.indexBits) | (position & this.indexMask);
		Atomics.compareExchange(this.words, side, position, this.after(skipped, part));
	}

	/** Advances TAIL or HEAD from `position`, unless another thread has done so. `isAlone` says that no other thread can. */
	#advance(side: number, position: number, part: Part, isAlone = false): void {
		const after = this.after(position, part);
		if (isAlone) this.words[side] = after;
		else Atomics.compareExchange(this.words, side, position, after);
	}

	protected after(position: number, { first, last }: Part = this.#from): number {
		if ((position & this.indexMask) !== last) return position + 1;
		return ((((position >>> this.indexBits) + 1) & this.lapMask) << this.indexBits) | first;
	}
}

export const broken = (): SkeinError =>
	new SkeinError("SKEIN_CHANNEL_LOST", "the memory of a channel was overwritten and is corrupt; reopen the channel");
