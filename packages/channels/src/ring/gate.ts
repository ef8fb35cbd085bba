/**
 * A wait queue in shared memory, like a condition variable: threads sleep at a gate until another thread wakes them.
 *
 * ROUND counts the wake-ups, and ASLEEP names the round for which the last thread went to sleep. If that is the next
 * round, there is a sleeper. A third word, WAITS, is only a statistic: it counts the waits.
 *
 * G1  Only a thread that goes to sleep writes ASLEEP, and only a thread that wakes others changes ROUND. If a waking
 *     thread reset ASLEEP, it could also erase the entry of the next sleeper, whom nobody would then wake.
 * G2  A thread that goes to sleep announces it before its last check. A thread that wakes others has published
 *     its message before it checks for sleepers. So at least one of them sees the other.
 * G3  The first wake-up of a round wakes all threads that sleep in it. For later ones, the gate costs only two reads.
 */

export class Gate {
	readonly #words: Int32Array;
	readonly #round: number;
	readonly #asleep: number;
	readonly #waits: number;
	readonly #doorbell: Doorbell;

	/** In new memory, where all words are zero, nobody sleeps. */
	constructor(words: Int32Array, at: number, bell: Doorbell = threadDoorbell) {
		this.#words = words;
		this.#round = at;
		this.#asleep = at + 1;
		this.#waits = at + 2;
		this.#doorbell = bell;
	}

	/** How often a thread had to wait here. */
	get waits(): number {
		return Atomics.load(this.#words, this.#waits) >>> 0;
	}

	countWait(): void {
		Atomics.add(this.#words, this.#waits, 1);
	}

	/** Announces that this thread is about to sleep. It must check its condition once more afterwards. Returns the value that `sleep` needs. */
	announce(): number {
		for (;;) {
			const asleep = Atomics.load(this.#words, this.#asleep);
			const next = (Atomics.load(this.#words, this.#round) + 1) | 0;
			if (asleep === next || Atomics.compareExchange(this.#words, this.#asleep, asleep, next) === asleep) return next;
		}
	}

	/** Blocks the thread. Returns at once if it was woken since `announce`. */
	sleep(announced: number): void {
		this.#doorbell.sleep(this.#words, this.#round, (announced - 1) | 0);
	}

	/** Like `sleep`, without blocking the event loop. Returns undefined if it was already woken. */
	sleepOnLoop(announced: number): Promise<unknown> | undefined {
		return this.#doorbell.sleepOnLoop(this.#words, this.#round, (announced - 1) | 0);
	}

	/** Wakes all sleeping threads, including those that another thread was about to wake when it ended. */
	wakeAll(): void {
		Atomics.add(this.#words, this.#round, 1);
		this.#doorbell.ring(this.#words, this.#round);
	}

	/** Must be called after something was published. */
	wake(): void {
		const asleep = Atomics.load(this.#words, this.#asleep);
		const round = this.#words[this.#round]!;
		const next = (round + 1) | 0;
		if (asleep !== next) return;
		if (Atomics.compareExchange(this.#words, this.#round, round, next) === round) {
			this.#doorbell.ring(this.#words, this.#round);
		}
	}
}

export interface Doorbell {
	/** Blocks the thread while the word has this value. It may return early. */
	sleep(words: Int32Array, at: number, value: number): void;
	/** Like `sleep`, without blocking the event loop. Returns undefined if the word already has another value. */
	sleepOnLoop(words: Int32Array, at: number, value: number): Promise<unknown> | undefined;
	/** Wakes all waiters on this word. */
	ring(words: Int32Array, at: number): void;
}

/** For memory that threads of one process share. */
export const threadDoorbell: Doorbell = {
	sleep: (words, at, value) => void Atomics.wait(words, at, value),
	sleepOnLoop(words, at, value) {
		const waiting = Atomics.waitAsync(words, at, value);
		return waiting.async ? waiting.value : undefined;
	},
	ring: (words, at) => void Atomics.notify(words, at),
};
