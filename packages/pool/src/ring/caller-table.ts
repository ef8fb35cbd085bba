/**
 * The callers that may have to send calls with a key again, by their origins. A blocked or distant caller learns that late, and may send
 * further calls meanwhile. The table is in shared memory, so that the thread which gets the keys next can refuse those.
 *
 * C1  a thread *retains* a caller while it has refused calls of it, or may have some that the node does not know of.
 * C2  when keys leave a thread, these callers are *stale* in the next one. So are those whose calls had not started, and those that were
 *     still stale. The node writes that before it sends a call with such a key there.
 */

/** For each of the two lists. */
const MAX_CALLERS = 4_096;
/** The offsets of words. */
const [PREDECESSOR, STALE_LENGTH, RETAINED_LENGTH, STALE] = [0, 1, 2, 3];
const [RETAINED, COUNTS] = [STALE + MAX_CALLERS, STALE + 2 * MAX_CALLERS];
const NO_CALLER = 0xffff_ffff;

export const allocateCallers = (): SharedArrayBuffer => new SharedArrayBuffer(4 * (COUNTS + MAX_CALLERS));

export class CallerTable {
	readonly #words: Uint32Array;

	constructor(shared: SharedArrayBuffer) {
		this.#words = new Uint32Array(shared);
	}

	/** The origin of the last thread from which this one has got stale callers. Undefined if there is none. */
	get predecessor(): number | undefined {
		return this.#words[STALE_LENGTH] === 0 ? undefined : this.#words[PREDECESSOR];
	}

	isStale(caller: number): boolean {
		return this.#find(caller, STALE, STALE_LENGTH) >= 0;
	}

	/** Called when the caller knows what became of its calls to earlier threads. */
	confirm(caller: number): void {
		while (this.isStale(caller)) this.#words[STALE + this.#find(caller, STALE, STALE_LENGTH)] = NO_CALLER;
	}

	/** Returns the function that undoes this (C1). */
	retain(caller: number): () => void {
		const words = this.#words;
		let at = this.#find(caller, RETAINED, RETAINED_LENGTH);
		if (at < 0) at = this.#find(NO_CALLER, RETAINED, RETAINED_LENGTH);
		if (at < 0) at = words[RETAINED_LENGTH]!;
		if (at === MAX_CALLERS) return () => undefined;
		words[RETAINED + at] = caller;
		words[COUNTS + at]! += 1;
		if (at === words[RETAINED_LENGTH]) Atomics.store(words, RETAINED_LENGTH, at + 1);
		return () => {
			words[COUNTS + at]! -= 1;
			if (words[COUNTS + at] === 0) words[RETAINED + at] = NO_CALLER;
		};
	}

	/** The retained callers, and then the stale ones. */
	list(): number[] {
		const read = (first: number, length: number): Uint32Array =>
			this.#words.subarray(first, first + Atomics.load(this.#words, length));
		return [...read(RETAINED, RETAINED_LENGTH), ...read(STALE, STALE_LENGTH)].filter((caller) => caller !== NO_CALLER);
	}

	/** Only the node calls this (C2). If there are too many callers, the last ones are left out. */
	inherit(predecessor: number, callers: readonly number[]): void {
		const length = this.#words[STALE_LENGTH]!;
		const added = callers.slice(0, MAX_CALLERS - length);
		Atomics.store(this.#words, PREDECESSOR, predecessor);
		this.#words.set(added, STALE + length);
		Atomics.store(this.#words, STALE_LENGTH, length + added.length);
	}

	#find(caller: number, first: number, length: number): number {
		let at = this.#words[length]! - 1;
		while (at >= 0 && this.#words[first + at] !== caller) at -= 1;
		return at;
	}
}
