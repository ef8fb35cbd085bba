/** Decides when blocks are fetched: read-ahead for sequential reads, none for random access, and a bandwidth limit. */
import { type Clock, wait } from "@skein/kernel";

/** The limit for blocks that are read ahead. */
const MAX_BLOCKS = 8;

/**
 * The read-ahead covers as many blocks as arrive in this time, so that on a slow connection other reads do not queue
 * behind them for long.
 */
const READ_AHEAD_MS = 1_000;

/** The size limit for one request, unless a block is larger. */
const MAX_REQUEST_BYTES = 4 * 1024 * 1024;

export class ReadAhead {
	readonly #blockBytes: number;
	/** The size limit for the next request in bytes: a whole number of blocks. */
	range: number;
	#next = -1;
	#sequentialReads = 0;
	#window = { block: -1, count: 0 };
	#latency = READ_AHEAD_MS;

	/**
	 * @param blockBytes also how far a sequential read may be from the previous one, because concurrent reads may arrive
	 * out of order
	 */
	constructor(blockBytes: number) {
		this.#blockBytes = blockBytes;
		this.range = blockBytes;
	}

	/** Adapts the read-ahead to the duration of a fetch. */
	recordLatency(milliseconds: number): void {
		this.#latency = Math.max(1, milliseconds);
		if (milliseconds < READ_AHEAD_MS / 2 && this.range * 2 <= MAX_REQUEST_BYTES) this.range *= 2;
		else if (milliseconds > 2 * READ_AHEAD_MS && this.range > this.#blockBytes) this.range /= 2;
	}

	/** Records a read, and returns how many blocks to prefetch after it. */
	after(offset: number, length: number): number {
		const isSequential = Math.abs(offset - this.#next) <= this.#blockBytes && this.#next >= 0;
		this.#next = offset + length;
		if (isSequential) return this.next();
		this.#sequentialReads = 0;
		return 0;
	}

	/** Returns false if the previous read had the same blocks prefetched, as most reads of a mount do. */
	moveWindow(block: number, count: number): boolean {
		if (block === this.#window.block && count === this.#window.count) return false;
		this.#window = { block, count };
		return true;
	}

	/** Like `after`, for a read that is known to be sequential. */
	next(): number {
		this.#sequentialReads += 1;
		return Math.max(1, Math.min(MAX_BLOCKS, 2 ** this.#sequentialReads, Math.floor(READ_AHEAD_MS / this.#latency)));
	}
}

/** Delays fetches so that the average rate stays within the limit. */
export class Bandwidth {
	readonly #perSecond: number;
	readonly #clock: Clock;
	#freeAt = 0;

	/** @param perSecond in bytes */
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
