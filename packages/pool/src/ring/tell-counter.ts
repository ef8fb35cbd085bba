/**
 * Counts the tells of a thread that have neither arrived nor failed, in the ring from its node. A thread that is blocked reads no
 * confirmations and sends no reports, so whoever sends it a confirmation counts that here, and the node can read the result at any time.
 */
import { type RingMemory, WORD } from "./ring-memory.js";

export class TellCounter {
	readonly #words: Int32Array;
	/** The number of tells for which the thread has no outcome. Only its own instance knows it. */
	open = 0;
	/** How many confirmations the thread has read, modulo 2^32. */
	#read = 0;

	constructor(toThread: RingMemory) {
		this.#words = toThread.words;
	}

	get unconfirmed(): number {
		const confirmed = Atomics.load(this.#words, WORD.confirmedTells);
		return Math.max(0, (Atomics.load(this.#words, WORD.sentTells) - confirmed) | 0);
	}

	/** The node or another thread calls this before it sends a confirmation. */
	confirm(): void {
		Atomics.add(this.#words, WORD.confirmedTells, 1);
	}

	/** The thread calls this when it reads such a confirmation, before `count`. */
	onConfirmed(): void {
		// Otherwise `count` has skipped this one.
		if (this.#read !== Atomics.load(this.#words, WORD.confirmedTells)) this.#read = (this.#read + 1) | 0;
	}

	/** The thread calls this when it makes a tell, and when one has an outcome. The change is 0 for the confirmation of one that it had given up. */
	count(change: 1 | 0 | -1): void {
		// It never reads the confirmations in a ring that it has given up.
		if (this.open === 0) this.#read = Atomics.load(this.#words, WORD.confirmedTells);
		this.open += change;
		this.#words[WORD.sentTells] = this.#read + this.open;
	}
}
