/** Lets the main thread notify the worker threads that an object was evicted from the node's memory, so that they release it too. */
import { BroadcastChannel } from "node:worker_threads";
import { findMachine, nextTurn, realClock } from "@skein/kernel";

const NAME = "skein.objects";

interface GoneObject {
	readonly id: string;
	/** The memory that it had here. */
	readonly byteLength: number;
}

let channel: BroadcastChannel | undefined;

/** The channel keeps no process and no thread alive. */
function open(): BroadcastChannel {
	const opened = new BroadcastChannel(NAME);
	opened.unref();
	return opened;
}

/** @param isHere whether this thread has used the memory */
export function notifyThreads(gone: GoneObject, isHere: boolean): void {
	channel ??= open();
	channel.postMessage(gone);
	if (isHere) collectGarbage(gone.byteLength);
}

/** Must be called in each thread that has objects. `drop` returns whether its memory must be collected now. */
export function onObjectGone(drop: (id: string) => boolean): void {
	open().onmessage = (event) => {
		const { id, byteLength } = (event as { data: GoneObject }).data;
		if (drop(id)) collectGarbage(byteLength);
	};
}

/** A buffer of this size is enough to make the collector run. */
export const GC_TRIGGER_BYTES = 128 * 1024 * 1024;
/** Less than this is not worth a collection. V8 has the same limit for ordinary buffers. */
const MAX_LEFT_BYTES = 64 * 1024 * 1024;
/** In milliseconds. */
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

let budget: number | undefined;
/** They are counted separately, because a thread often reads what it has written, and both views hold the same memory. */
let mapped = { read: 0, written: 0 };
/** A small view takes as much address space as a large one. */
const MIN_VIEW_BYTES = 16 * 1024 * 1024;

/** How many bytes of views a thread maps between two collections. */
export function viewBudget(): number {
	if (budget !== undefined) return budget;
	const { memory, cores } = findMachine();
	budget = Math.min(2 ** 30, memory / cores / 16);
	return budget;
}

/** Called for each view in shared memory that only one call uses. */
export function countView(use: "read" | "written", byteLength: number): void {
	mapped[use] += Math.max(MIN_VIEW_BYTES, byteLength);
	if (mapped[use] < viewBudget()) return;
	mapped = { read: 0, written: 0 };
	hasCollected = true;
	allocate(GC_TRIGGER_BYTES);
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
/** A collection frees an object's memory only if it started after that object was evicted. */
const searched = new FinalizationRegistry<number>((number) => {
	if (number === leaves) left = 0;
});

/** A collection that started before the last eviction does not free that object. */
function collectAgain(): void {
	isAwaited = left >= MAX_LEFT_BYTES;
	if (!isAwaited) return;
	if (!hasCollected) allocate(GC_TRIGGER_BYTES);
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
