/** Decides from measurements how large the chunks of a map are, how many are in flight, and how far it runs ahead of its reader. */
import type { MapOptions } from "./map-types.js";
import { MAX_PACKED_BYTES } from "./pulled-items.js";

/** How long a chunk should take. A call then costs about 2 % of its work. */
const TARGET_MS = 1;
/** After this time a thread hands back the items that have not started. */
const BUDGET_MS = 4;
const BUDGET_OF_FIXED_CHUNK_MS = 100;
const GROWTH_FACTOR = 4;
const MAX_SHRINKING = 8;
const MAX_CHUNK_ITEMS = 4_096;
/** After a chunk whose items could not share a call, this many chunks are no larger than the part that could. */
const CHUNKS_BEFORE_GROWTH = 32;
/** How much work is in flight for each thread, so that it is busy while the caller's event loop is delayed. */
const WORK_PER_THREAD_MS = 8;
const MIN_CALLS_PER_THREAD = 2;
const MAX_CALLS_PER_THREAD = 64;
/**
 * Items that wait may compute afterwards, and cannot move once they have started. So at most this share of the remaining
 * ones is sent at a time, and the threads get to the work of earlier items before they start the last ones.
 */
const SHARE_OF_REMAINING = 1 / 16;
const QUEUED_SHARE_OF_TIMEOUT = 0.1;
/** The default limit for items that are waiting for something. */
const MAX_WAITING_ITEMS = 1_024;
/** The limits for items that were pulled and whose results were not read. They grow with what the reader has read. */
const MAX_ITEMS_AHEAD = { ofBusyReader: 64, ofNoReader: 1_024, ofWaitingReader: 4_096, max: 32_768 };
/** The limit for the encoded items and results that a map holds, unless the threads would then be idle. */
const MAX_BYTES = 64 * 1024 * 1024;
/** The weight of a new measurement in a mean. */
const EWMA_WEIGHT = 0.25;

export type ReaderState = "ofBusyReader" | "ofNoReader" | "ofWaitingReader";

interface InFlight {
	readonly calls: number;
	readonly waiting: number;
	readonly items: number;
}

export class MapPacer {
	/** The number of threads in the cluster, as far as it is known. */
	threads = 1;
	/** False if each item needs a call of its own. */
	allowsChunks = true;
	/** The `timeout` of an item, or 0. */
	timeout = 0;
	readonly budget: number;
	readonly #concurrency: number | undefined;
	readonly #fixedSize: number | undefined;
	#size: number;
	#chunksBeforeGrowth = 0;
	#cutSize = 1;
	/** True while the chunks are growing and take only a fraction of their target time. */
	#isUndersized = false;
	#callMs: number | undefined;
	/** How long calls take from their start to their result, including what they wait for. */
	#latencyMs: number | undefined;
	#itemBytes = 0;
	#resultBytes = 0;

	constructor({ concurrency, chunk }: MapOptions) {
		this.#concurrency = concurrency;
		this.#fixedSize = chunk;
		// No call can have more items, and those that are handed back are copied for each further call.
		this.#size = Math.min(chunk ?? 1, 1 + MAX_PACKED_BYTES);
		this.budget = chunk === undefined ? BUDGET_MS : BUDGET_OF_FIXED_CHUNK_MS;
	}

	/** How long a call usually takes. 0 until one has ended. */
	get latencyMs(): number {
		return this.#latencyMs ?? 0;
	}

	/** @param left how many items have not been sent, if that is known */
	chunkSize(left = Number.POSITIVE_INFINITY): number {
		if (!this.allowsChunks) return 1;
		const concurrency = this.#concurrency ?? Number.POSITIVE_INFINITY;
		if (this.#fixedSize !== undefined) return Math.min(this.#size, concurrency);
		// Near the end the chunks shrink, so that the threads finish together.
		const nearEnd = Math.max(left / this.#minCalls, this.#size / MAX_SHRINKING);
		return Math.ceil(Math.min(this.#size, nearEnd, concurrency / this.#minCalls));
	}

	/**
	 * How many more items may be in flight.
	 * @param left how many items have not been sent, if that is known
	 */
	freeCapacity(inFlight: InFlight, left = Number.POSITIVE_INFINITY): number {
		const { calls, waiting, items } = inFlight;
		const perThread = Math.min(Math.ceil(WORK_PER_THREAD_MS / (this.#callMs ?? Infinity)), MAX_CALLS_PER_THREAD);
		// The time in a queue counts against a timeout, so an item does not queue behind one that may use up much of it.
		// Nor does it queue behind several short ones, because the next items may be much slower than those measured.
		const mayQueue = (this.#latencyMs ?? Infinity) < this.timeout * QUEUED_SHARE_OF_TIMEOUT;
		const withTimeout = mayQueue ? this.#minCalls : this.threads;
		const queued = Math.min(perThread * this.threads, waiting > 0 ? SHARE_OF_REMAINING * left : Infinity);
		const maxCalls = this.timeout === 0 ? Math.max(this.#minCalls, queued) : withTimeout;
		if (calls - waiting >= maxCalls) return 0;
		// Further items wait for larger chunks. An input of unknown length may be too slow to fill those.
		if (this.#isUndersized && left < Infinity && calls - waiting >= this.#minCalls) return 0;
		if (this.#concurrency === undefined && waiting >= Math.max(MAX_WAITING_ITEMS, this.#minCalls)) return 0;
		// The bytes of items that are waiting count only against the default limit, because they may wait for each other.
		const held = this.#concurrency === undefined ? items : items - waiting;
		if (calls >= this.#minCalls && held * this.#itemBytes > MAX_BYTES) return 0;
		return (this.#concurrency ?? Number.POSITIVE_INFINITY) - items;
	}

	/** How many items may have been pulled whose results were not read. */
	ahead(reader: ReaderState, read: number): number {
		if (this.#concurrency !== undefined && this.#concurrency !== Infinity) return 2 * this.#concurrency;
		const byCount = Math.min(Math.max(MAX_ITEMS_AHEAD[reader], read), MAX_ITEMS_AHEAD.max);
		const byBytes = Math.floor(MAX_BYTES / (this.#itemBytes + this.#resultBytes));
		return Math.max(Math.min(byCount, byBytes), 2 * this.#minCalls);
	}

	/** Called when a thread has run this many items of a chunk in this time. */
	ran(items: number, milliseconds: number): void {
		const mayGrow = --this.#chunksBeforeGrowth < 0;
		// Larger chunks are better than many calls.
		const isGrowing = mayGrow && this.allowsChunks && this.#fixedSize === undefined;
		this.usedThread(isGrowing ? Math.max(milliseconds, TARGET_MS) : milliseconds);
		this.tookTime(milliseconds);
		const limit = Math.min(Math.max(this.#size, GROWTH_FACTOR * items), mayGrow ? Infinity : this.#cutSize);
		const target = this.#fixedSize === undefined ? TARGET_MS : this.budget;
		const fitting = Math.floor((target * items) / milliseconds);
		this.#size = Math.max(1, Math.min(limit, fitting, this.#fixedSize ?? MAX_CHUNK_ITEMS));
		this.#isUndersized = isGrowing && GROWTH_FACTOR * this.#size <= Math.min(fitting, MAX_CHUNK_ITEMS);
	}

	/** Called when only this many items could share a call. */
	cut(items: number): void {
		this.#size = items;
		this.#cutSize = items;
		this.#isUndersized = false;
		this.#chunksBeforeGrowth = CHUNKS_BEFORE_GROWTH;
	}

	/** Called with the time until a call ended, or began to wait for something. */
	usedThread(milliseconds: number): void {
		this.#callMs = mean(this.#callMs, milliseconds);
	}

	tookTime(milliseconds: number): void {
		this.#latencyMs = mean(this.#latencyMs, milliseconds);
	}

	sentBytes(perItem: number): void {
		this.#itemBytes = mean(this.#itemBytes || undefined, perItem);
	}

	receivedBytes(perItem: number): void {
		this.#resultBytes = mean(this.#resultBytes || undefined, perItem);
	}

	get #minCalls(): number {
		return MIN_CALLS_PER_THREAD * this.threads;
	}
}

const mean = (before: number | undefined, value: number): number =>
	before === undefined ? value : before + EWMA_WEIGHT * (value - before);
