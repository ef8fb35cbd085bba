/**
 * Shows the node, in the ring from it, whether a thread has direct calls in flight or in its inbox. The word counts its own changes, and is
 * odd while the thread is busy. So two equal readings prove that the thread was idle in between.
 */
import { afterMicrotasks } from "@skein/kernel";
import { type RingMemory, WORD } from "./ring-memory.js";

export class BusyFlag {
	readonly #words: Int32Array;
	#holders = 0;
	#isSet = false;
	#isClearing = false;

	constructor(toThread: RingMemory) {
		this.#words = toThread.words;
	}

	hold(): void {
		this.#holders += 1;
		if (!this.#isSet) this.#toggle();
	}

	/** The flag stays set until no microtask is left, because one of them may make the next call. */
	release(): void {
		this.#holders -= 1;
		if (this.#holders > 0 || this.#isClearing) return;
		this.#isClearing = true;
		afterMicrotasks(this.#clear);
	}

	readonly #clear = (): void => {
		this.#isClearing = false;
		if (this.#holders === 0) this.#toggle();
	};

	#toggle(): void {
		this.#isSet = !this.#isSet;
		Atomics.add(this.#words, WORD.busyChanges, 1);
	}
}

/** Returns NaN while the thread is busy, and otherwise a number that is different after each time that it was. */
export function readBusyFlag({ words }: RingMemory): number {
	const changes = Atomics.load(words, WORD.busyChanges);
	return changes % 2 === 0 ? changes : Number.NaN;
}
