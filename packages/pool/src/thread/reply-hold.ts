/**
 * Decides how long finished replies may wait for further ones before the node is woken. Waking it costs both sides as
 * much as twenty small calls.
 *
 * H1  no reply waits longer than MIN_HOLD_MS, or than a quarter of the time that calls currently wait for this thread if that
 *     is more. It never waits longer than MAX_HOLD_MS.
 * H2  no reply waits for a call that is expected to take longer than that.
 */

const MIN_HOLD_MS = 0.25;
const MAX_HOLD_MS = 2.5;
/** The share of the time that calls wait. */
const HOLD_SHARE = 1 / 4;

/**
 * The expected duration of a call that has never run. The number is so high that finished replies are always sent
 * first.
 */
export const UNKNOWN_WORK_US: number = 2 * MAX_HOLD_MS * 1000;

export class ReplyHold {
	/**
	 * When the oldest reply was finished for which the node may not have been woken. If there is none, when the first
	 * call started that will have a reply. 0 if there is neither.
	 */
	#since = 0;
	/** Whether `#since` is the time of a reply. */
	#waits = false;
	#maxHoldMs = MIN_HOLD_MS;
	/** The position in the queue of calls whose waiting time is being measured. -1 if none is. */
	#mark = -1;
	#markedAt = 0;

	/** Called when calls wait. The last one ends before `position`. */
	queued(position: number, now: number): void {
		if (this.#mark >= 0) return;
		this.#mark = position;
		this.#markedAt = now;
	}

	/** Called when all calls before `position` are finished. */
	reached(position: number, now: number): void {
		if (position !== this.#mark) return;
		this.#mark = -1;
		this.#maxHoldMs = Math.min(Math.max(MIN_HOLD_MS, (now - this.#markedAt) * HOLD_SHARE), MAX_HOLD_MS);
	}

	/** Called when a call starts that takes about this many microseconds. Returns true if the node must be woken first. */
	starts(microseconds: number, now: number): boolean {
		if (this.#since !== 0) return now - this.#since + microseconds / 1000 > this.#maxHoldMs;
		this.#since = now;
		return false;
	}

	/** Called when the call that was started last has a reply. Returns true if the node must be woken. */
	ends(now: number): boolean {
		if (this.#waits) return now - this.#since > this.#maxHoldMs;
		this.#waits = true;
		this.#since = now;
		return false;
	}

	/** Called when the node was woken in the middle of the work. */
	onNodeWoken(now: number): void {
		this.#since = now;
		this.#waits = false;
	}

	/** Called when no reply waits. */
	clear(): void {
		this.#since = 0;
		this.#waits = false;
	}

	/** Called when no call waits, so that the next one finds no queue. */
	sleeps(): void {
		this.#mark = -1;
		this.#maxHoldMs = MIN_HOLD_MS;
	}
}
