/**
 * The deadlines and stops of the awaited calls that one worker thread has sent to another. They are in shared memory, so that a task
 * which blocks its thread can be checked without reading a frame.
 *
 * Only the caller writes. It has a slot from before it sends a call until it has the reply. It writes each time before the word that
 * says that the time is valid.
 *
 * The methods take and return times of `callClock`. The memory has those of the real clock, because a test can move each thread's
 * clock by a different amount.
 */
import { skippedCallTime } from "@skein/kernel";

/** Further calls go through the node. */
const MAX_CALLS = 4_096;

/** The offsets in a slot: of three times in milliseconds, and of the word with its flags. The first word of all counts the stops. */
const [DEADLINE, GRACE, STOPPED_AT, FLAGS, TIMES_PER_SLOT, WORDS_PER_SLOT] = [1, 2, 3, 1, 4, 8];
const STOP_COUNT_INDEX = 0;
const [ABORTED, KILLED, DETACHED] = [1, 2, 4];

export class PeerCalls {
	readonly shared: SharedArrayBuffer;
	readonly #times: Float64Array;
	readonly #words: Int32Array;
	readonly #free: number[] = [];
	#used = 0;

	constructor(shared: SharedArrayBuffer = new SharedArrayBuffer(MAX_CALLS * WORDS_PER_SLOT * 4)) {
		this.shared = shared;
		this.#times = new Float64Array(shared);
		this.#words = new Int32Array(shared);
	}

	/** The number of slots that this end has taken. */
	get size(): number {
		return this.#used - this.#free.length;
	}

	/** Changes with each `stop`. */
	get stops(): number {
		return Atomics.load(this.#words, STOP_COUNT_INDEX);
	}

	/** Returns a slot, or -1 if none is free. */
	take(deadline: number, grace: number, isDetached: boolean): number {
		const slot = this.#free.pop() ?? (this.#used < MAX_CALLS ? this.#used++ : -1);
		if (slot < 0) return slot;
		this.#times[slot * TIMES_PER_SLOT + DEADLINE] = deadline - skippedCallTime();
		this.#times[slot * TIMES_PER_SLOT + GRACE] = grace;
		this.#words[slot * WORDS_PER_SLOT + FLAGS] = isDetached ? DETACHED : 0;
		return slot;
	}

	free(slot: number): void {
		this.#free.push(slot);
	}

	/** A killed task has no grace period. */
	stop(slot: number, now: number, isKill: boolean): void {
		if (!this.isStopped(slot)) this.#times[slot * TIMES_PER_SLOT + STOPPED_AT] = now - skippedCallTime();
		Atomics.or(this.#words, slot * WORDS_PER_SLOT + FLAGS, isKill ? ABORTED | KILLED : ABORTED);
		Atomics.add(this.#words, STOP_COUNT_INDEX, 1);
	}

	detach(slot: number): void {
		Atomics.or(this.#words, slot * WORDS_PER_SLOT + FLAGS, DETACHED);
	}

	isStopped(slot: number): boolean {
		return this.#has(slot, ABORTED);
	}

	isDetached(slot: number): boolean {
		return this.#has(slot, DETACHED);
	}

	deadline(slot: number): number {
		return this.#times[slot * TIMES_PER_SLOT + DEADLINE]! + skippedCallTime();
	}

	grace(slot: number): number {
		return this.#has(slot, KILLED) ? 0 : this.#times[slot * TIMES_PER_SLOT + GRACE]!;
	}

	/** When the grace period ends that follows the stop of the call, or else its deadline. */
	overdueAt(slot: number): number {
		const stoppedAt = this.isStopped(slot)
			? this.#times[slot * TIMES_PER_SLOT + STOPPED_AT]! + skippedCallTime()
			: Number.POSITIVE_INFINITY;
		return Math.min(stoppedAt, this.deadline(slot)) + this.grace(slot);
	}

	#has(slot: number, flag: number): boolean {
		return (Atomics.load(this.#words, slot * WORDS_PER_SLOT + FLAGS) & flag) !== 0;
	}
}
