/**
 * A ring in which every reader gets every message. Each reader has a record after the slots, with these words:
 *
 * ```
 * OWNER   the peer that reads; less than 0 while it claims the record, and 0 if the record is free
 * NEXT    the position of the message that it reads next
 * HELD    the position of the oldest message that it has not released, or NONE
 * MISSED  how many messages were overwritten before it had read them
 * PROCESS for diagnostics: if the reader is a connection, the process at its other end, or NONE if that is not known
 * AWAY    for diagnostics: how many messages that connection has got and not released
 * ```
 *
 * B1  A message stays READY while it is read, and its slot is free for the next one when all readers have released it. So
 *     what an ended reader held is free as soon as its record is.
 * B2  A producer that overwrites a message moves NEXT of all readers that have not read it. A reader moves NEXT, too, to take the
 *     message. Only one of them succeeds.
 * B3  A reader writes HELD before it moves NEXT, and a producer reads NEXT before HELD. So it never treats a message as
 *     released while a reader is about to read it.
 * B4  A producer that has found all readers past a message locks its slot, and checks whether another reader
 *     has joined since. One that joins later sees that the message is gone.
 * B5  A reader starts with the oldest message that is still in the ring. While there is no reader, messages that nobody has read
 *     wait.
 */

import { broken, CLOSED, LAP_SHIFT, NONE, OCCUPIED, Ring, STATE, STATE_MASK } from "./ring.js";
import { MAX_READERS, READER_RECORD, READER_WORDS, slotWord, WORD } from "./ring-memory.js";

const { owner: OWNER, next: NEXT, held: HELD, missed: MISSED } = READER_RECORD;

export class BroadcastRing extends Ring {
	/** The first word of this reader's record. 0 while it has none. */
	#record = 0;
	/** The positions of the messages that it holds, the oldest first. */
	#held: number[] = [];
	/** Where it resumes when it rejoins. */
	#next = NONE;
	#isPausing = false;
	/** How many messages this reader missed before it last joined. */
	#missed = 0;
	/** For producers: the first position that some reader has not released, and what JOINS was then. */
	#released = 0;
	#joins = NONE;

	override forReader(): BroadcastRing {
		return new BroadcastRing(this.memory, this.peerNumber);
	}

	/** Returns the slot of the next message for this reader. OCCUPIED if there are too many readers. */
	override take(): number {
		const { words } = this;
		if (this.#record === 0 && !this.#join()) return OCCUPIED;
		this.#isPausing = false;
		const place = this.#record;
		for (let attempt = 0; attempt < this.attempts; attempt++) {
			const position = Atomics.load(words, place + NEXT);
			const slot = position & this.indexMask;
			const lap = position >>> this.indexBits;
			const at = slotWord(this.memory, slot);
			const word = Atomics.load(words, at);
			const isOfLap = word >>> LAP_SHIFT === lap;
			if (isOfLap && (word & STATE_MASK) === STATE.ready) {
				const isFirst = this.#held.length === 0;
				if (isFirst) Atomics.store(words, place + HELD, position);
				if (Atomics.compareExchange(words, place + NEXT, position, this.after(position)) === position) {
					this.#held.push(position);
					return slot;
				}
				if (isFirst) Atomics.store(words, place + HELD, NONE);
				continue;
			}
			const writing = Atomics.load(words, WORD.writing);
			if (Atomics.load(words, at) !== word) continue;
			if (isOfLap && word !== lap << LAP_SHIFT) return NONE;
			if (isOfLap || word >>> LAP_SHIFT === ((lap - 1) & this.lapMask)) return (writing & 1) === 0 ? NONE : CLOSED;
			this.catchUp(place + NEXT, position, word);
			this.space.wake();
		}
		throw broken();
	}

	override release(slot: number, wakes = true): void {
		const index = this.#held.findIndex((position) => (position & this.indexMask) === slot);
		if (index >= 0) this.#held.splice(index, 1);
		// Nothing is freed while an older message is held. The task that held it may also have ended.
		if (index !== 0) return;
		Atomics.store(this.words, this.#record + HELD, this.#held[0] ?? NONE);
		if (this.#isPausing) this.pause();
		else if (wakes) this.space.wake();
	}

	/** Once it has released everything, this reader no longer blocks producers. It rejoins with `take`. */
	override pause(): void {
		this.#isPausing = this.#held.length > 0;
		if (this.#record === 0 || this.#isPausing) return;
		const place = this.#record;
		this.#next = Atomics.load(this.words, place + NEXT);
		this.#missed = this.missed();
		this.#record = 0;
		this.#clear(place);
		this.space.wake();
	}

	override vacate(): void {
		super.vacate();
		this.#held = [];
		this.pause();
		this.#next = NONE;
	}

	override evict(peer: number): void {
		for (let place = this.memory.readers; place < this.#end; place += READER_WORDS) {
			if (Math.abs(Atomics.load(this.words, place + OWNER)) === peer) this.#clear(place);
		}
		super.evict(peer);
	}

	/** The first word of this reader's record. 0 while it has none. */
	protected get place(): number {
		return this.#record;
	}

	/** Whether the maximum number of readers is reached. */
	get isOccupied(): boolean {
		const { words, memory } = this;
		for (let i = 0; i < MAX_READERS; i++) {
			if (Atomics.load(words, memory.readers + i * READER_WORDS + OWNER) === 0) return false;
		}
		return true;
	}

	override isLeft(): boolean {
		return Atomics.load(this.words, WORD.joins) > 0 && this.#slowest() === undefined;
	}

	override missed(): number {
		return this.#missed + (this.#record === 0 ? 0 : Atomics.load(this.words, this.#record + MISSED) >>> 0);
	}

	/** How many messages all readers have released. */
	override get taken(): number {
		const position = this.#slowest() ?? Atomics.load(this.words, WORD.heard);
		return (position >>> this.indexBits) * this.memory.slots + (position & this.indexMask);
	}

	protected override reclaimSlot(at: number, word: number, overwrites: boolean): boolean {
		const { words } = this;
		if ((word & STATE_MASK) !== STATE.ready) return false;
		const position = ((word >>> LAP_SHIFT) << this.indexBits) | this.#slotAt(at);
		if (!this.#isOver(position, overwrites)) return false;
		const taken = (word & ~(2 ** LAP_SHIFT - 1)) | this.peer | STATE.taken;
		if (Atomics.compareExchange(words, at, word, taken) !== word) return true;
		const isOver = Atomics.load(words, WORD.joins) === this.#joins || this.#isOver(position, overwrites);
		if (isOver) Atomics.store(words, WORD.head, this.after(position));
		Atomics.store(words, at, isOver ? this.freed(word) : word);
		// Others may have found the slot in between.
		(isOver ? this.space : this.items).wake();
		return isOver;
	}

	/** Whether no reader needs the message any more. With `overwrites`, readers that have not started to read it miss it. */
	#isOver(position: number, overwrites: boolean): boolean {
		const { words } = this;
		const joins = Atomics.load(words, WORD.joins);
		if (joins === this.#joins && this.#distance(position, this.#released) > 0) return true;
		if (overwrites) this.#skipReaders(position);
		let released = this.#slowest();
		if (released === undefined) {
			released = Atomics.load(words, WORD.heard);
			if (overwrites && this.#distance(position, released) <= 0) {
				// A reader that rejoins counts its own missed messages.
				if (joins === 0) this.countDropped();
				released = this.after(position);
			}
		}
		if (this.#distance(position, released) <= 0) return false;
		[this.#released, this.#joins] = [released, joins];
		return true;
	}

	/** Advances all readers that have not started to read the message, unless one of them holds it. */
	#skipReaders(position: number): void {
		const { words } = this;
		const { readers } = this.memory;
		const end = this.#end;
		for (let place = readers; place < end; place += READER_WORDS) {
			const held = Atomics.load(words, place + OWNER) > 0 ? Atomics.load(words, place + HELD) : NONE;
			if (held !== NONE && this.#distance(position, held) <= 0) return;
		}
		for (let place = readers; place < end; place += READER_WORDS) {
			while (Atomics.load(words, place + OWNER) > 0) {
				const next = Atomics.load(words, place + NEXT);
				if (this.#distance(position, next) > 0) break;
				const isMissed = Atomics.compareExchange(words, place + NEXT, next, this.after(next)) === next;
				if (isMissed && next === position) Atomics.add(words, place + MISSED, 1);
			}
		}
	}

	/** The first position that some reader has not released. Returns undefined if there is no reader. */
	#slowest(): number | undefined {
		const { words } = this;
		let slowest: number | undefined;
		const end = this.#end;
		for (let place = this.memory.readers; place < end; place += READER_WORDS) {
			if (Atomics.load(words, place + OWNER) <= 0) continue;
			const first = this.#unreleased(place);
			if (slowest === undefined || this.#distance(slowest, first) < 0) slowest = first;
		}
		return slowest;
	}

	/** The first position that the reader with this record has not released. NEXT must be read before HELD (B3). */
	#unreleased(place: number): number {
		const next = Atomics.load(this.words, place + NEXT);
		const held = Atomics.load(this.words, place + HELD);
		return held === NONE ? next : held;
	}

	#join(): boolean {
		const { words, peerNumber } = this;
		const { readers } = this.memory;
		for (let i = 0; i < MAX_READERS; i++) {
			const place = readers + i * READER_WORDS;
			if (Atomics.compareExchange(words, place + OWNER, 0, -peerNumber) !== 0) continue;
			for (let used = Atomics.load(words, WORD.places); used <= i; used = Atomics.load(words, WORD.places))
				Atomics.compareExchange(words, WORD.places, used, i + 1);
			const oldest = Atomics.load(words, WORD.head);
			const lag = this.#next === NONE ? 0 : this.#distance(this.#next, oldest);
			if (lag > 0) this.#missed += lag;
			Atomics.store(words, place + NEXT, lag > 0 || this.#next === NONE ? oldest : this.#next);
			Atomics.store(words, place + HELD, NONE);
			Atomics.store(words, place + MISSED, 0);
			Atomics.store(words, place + OWNER, peerNumber);
			Atomics.add(words, WORD.joins, 1);
			this.#record = place;
			if (this.#next === NONE) this.onOccupied();
			return true;
		}
		return false;
	}

	/** Frees a reader's record. If it was the last one, its unreleased messages wait for the next reader. */
	#clear(place: number): void {
		const { words } = this;
		if (Atomics.load(words, place + OWNER) > 0) {
			const released = this.#unreleased(place);
			const departed = Atomics.load(words, WORD.heard);
			// The last one may have left many laps ago.
			const ahead = this.#distance(Atomics.load(words, WORD.head), departed);
			const isKnown = ahead >= 0 && ahead <= this.memory.slots && this.#distance(departed, released) <= 0;
			if (!isKnown) Atomics.compareExchange(words, WORD.heard, departed, released);
		}
		words[place + READER_RECORD.process] = words[place + READER_RECORD.away] = 0;
		Atomics.store(words, place + OWNER, 0);
	}

	/** The index after the last record that was ever used. */
	get #end(): number {
		return this.memory.readers + Atomics.load(this.words, WORD.places) * READER_WORDS;
	}

	#slotAt(at: number): number {
		return (at - slotWord(this.memory, 0)) / this.memory.stride;
	}

	/** The signed distance from `from` to `to` in message order. Laps wrap around, so more than half of their range counts as negative. */
	#distance(from: number, to: number): number {
		const half = (this.lapMask + 1) / 2;
		const laps = (((to >>> this.indexBits) - (from >>> this.indexBits) + half) & this.lapMask) - half;
		return laps * this.memory.slots + (to & this.indexMask) - (from & this.indexMask);
	}
}
