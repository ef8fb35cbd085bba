/** Makes the garbage collector run for memory that V8 does not count. */
import { findYoungGeneration, nextTurn, realClock } from "@skein/kernel";

/** A buffer of this size is enough to make the collector run. */
export const GC_TRIGGER_BYTES = 128 * 1024 * 1024;
/** Less than this is not worth a collection. V8 has the same limit for ordinary buffers. */
const MAX_LEFT_BYTES = 64 * 1024 * 1024;
const GC_DELAY_MS = 1_000;

/**
 * Makes the garbage collector run soon. By itself it does not count shared memory, so it would not run for it in an idle thread,
 * and the memory would never be freed. An ordinary buffer is counted, and takes no memory as long as nobody writes to it.
 */
export function collectGarbage(byteLength: number): void {
	collectEventually(byteLength);
	// In this turn, the memory may still be referenced.
	nextTurn(() => allocate(byteLength));
}

/** Starts a full collection. */
export function collectAll(): void {
	hasCollected = true;
	skipped = 0;
	allocate(GC_TRIGGER_BYTES);
}

/** An array of this length takes 32 KiB. A much larger one would go to the space for large objects. */
const FILLER_LENGTH = 4_096;
/** Keeps the compiler from removing the allocations. */
const filler: unknown[] = [];

/** Causes a minor collection by filling the young generation. Node.js has no call for that without a flag. */
export function collectYoung(): void {
	hasCollected = true;
	const free = findYoungGeneration()?.space_available_size ?? 0;
	for (let filled = 0; filled <= free; filled += FILLER_LENGTH * 8) filler[0] = new Array(FILLER_LENGTH);
}

/** Like `collectGarbage`, unless the collector runs anyway in the next second. */
export function collectEventually(byteLength: number): void {
	left += byteLength;
	leaves += 1;
	searched.register({}, leaves);
	if (!isAwaited) realClock.schedule(GC_DELAY_MS, collectAgain);
	isAwaited = true;
}

/** How many bytes were evicted since the last full collection started. */
let left = 0;
/** How many objects were evicted so far. */
let leaves = 0;
let isAwaited = false;
/** True if views have caused a collection since the timer last fired. */
let hasCollected = false;
/** How often the timer has left the work to those collections since the last full one. */
let skipped = 0;
/** Minor collections do not free old objects, so they delay a full one only this often. */
const MAX_SKIPPED_COLLECTIONS = 10;
/** A collection frees an object's memory only if it started after that object was evicted. */
const searched = new FinalizationRegistry<number>((number) => {
	if (number === leaves) left = 0;
});

/** A collection that started before the last eviction does not free that object. */
function collectAgain(): void {
	isAwaited = left >= MAX_LEFT_BYTES;
	if (!isAwaited) return;
	if (hasCollected && skipped < MAX_SKIPPED_COLLECTIONS) skipped += 1;
	else collectAll();
	hasCollected = false;
	realClock.schedule(GC_DELAY_MS, collectAgain);
}

function allocate(byteLength: number): void {
	try {
		void new ArrayBuffer(Math.min(byteLength, GC_TRIGGER_BYTES));
	} catch {
		// The collector always runs before this fails.
	}
}
