/**
 * Decides when blocks are fetched. Some are fetched ahead for a reader that reads in order, and none for one that jumps.
 * A limit of the bandwidth makes them wait.
 */
import { type Clock, wait } from "@skein/kernel";

/** The most blocks that are under way at the same time. */
const MAX_BLOCKS = 8;

/**
 * In milliseconds. As many blocks are fetched in advance as arrive in this time. So over a slow connection, nobody
 * waits long behind them.
 */
const AHEAD = 1_000;

/** The most bytes of one request, unless a block has more. */
const MAX_REQUEST_BYTES = 4 * 1024 * 1024;

export class ReadAhead {
	readonly #near: number;
	/** The most bytes of the next request. They are whole blocks. */
	range: number;
	#next = -1;
	#inARow = 0;
	#pace = AHEAD;

	/**
	 * @param near how many bytes a read may be away from the one before; several reads may be under way and arrive in
	 * another order
	 */
	constructor(near: number) {
		this.#near = near;
		this.range = near;
	}

	/** Tells how long a block took. */
	took(milliseconds: number): void {
		this.#pace = Math.max(1, milliseconds);
		if (milliseconds < AHEAD / 2 && this.range * 2 <= MAX_REQUEST_BYTES) this.range *= 2;
		else if (milliseconds > 2 * AHEAD && this.range > this.#near) this.range /= 2;
	}

	/** How many blocks after this read should be fetched now. */
	after(offset: number, length: number): number {
		const isInOrder = Math.abs(offset - this.#next) <= this.#near && this.#next >= 0;
		this.#next = offset + length;
		if (isInOrder) return this.next();
		this.#inARow = 0;
		return 0;
	}

	/** The same for a read that follows the one before. */
	next(): number {
		this.#inARow += 1;
		return Math.max(1, Math.min(MAX_BLOCKS, 2 ** this.#inARow, Math.floor(AHEAD / this.#pace)));
	}
}

/** Lets fetches begin so late that, on average, no more bytes per second arrive than the limit. */
export class Bandwidth {
	readonly #perSecond: number;
	readonly #clock: Clock;
	#freeAt = 0;

	/** @param perSecond bytes */
	constructor(perSecond: number, clock: Clock) {
		this.#perSecond = perSecond;
		this.#clock = clock;
	}

	/** Resolves when that many bytes may be fetched. */
	async take(bytes: number): Promise<void> {
		const now = this.#clock.now();
		const start = Math.max(now, this.#freeAt);
		this.#freeAt = start + (bytes / this.#perSecond) * 1_000;
		if (start > now) await wait(this.#clock, start - now);
	}
}
