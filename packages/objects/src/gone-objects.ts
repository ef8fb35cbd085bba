/** Lets the main thread notify the worker threads that an object was evicted from the node's memory, so that they release it too. */
import { BroadcastChannel } from "node:worker_threads";
import { nextTurn, realClock } from "@skein/kernel";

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

/** Must be called in each thread that has objects. `drop` returns whether the thread had the object. */
export function onObjectGone(drop: (id: string) => boolean): void {
	open().onmessage = (event) => {
		const { id, byteLength } = (event as { data: GoneObject }).data;
		if (drop(id)) collectGarbage(byteLength);
	};
}

/** A buffer of this size is enough to make the collector run. */
export const GC_TRIGGER_BYTES = 128 * 1024 * 1024;
/** In milliseconds. */
const GC_DELAY_MS = 1_000;

/**
 * Makes the garbage collector run soon. By itself it does not count shared memory, so it would not run for it in an idle thread,
 * and the memory would never be freed. An ordinary buffer is counted, and takes no memory as long as nobody writes to it.
 */
export function collectGarbage(byteLength: number): void {
	left += byteLength;
	leaves += 1;
	searched.register({}, leaves);
	// In this turn, the memory may still be referenced.
	nextTurn(() => allocate(byteLength));
	if (!isAwaited) realClock.schedule(GC_DELAY_MS, collectAgain);
	isAwaited = true;
}

/** How many bytes were evicted since the last full collection started. */
let left = 0;
/** How many objects were evicted so far. */
let leaves = 0;
let isAwaited = false;
/** A collection frees an object's memory only if it started after that object was evicted. */
const searched = new FinalizationRegistry<number>((number) => {
	if (number === leaves) left = 0;
});

/** A collection that started before the last eviction does not free that object. */
function collectAgain(): void {
	isAwaited = left >= GC_TRIGGER_BYTES;
	if (!isAwaited) return;
	allocate(GC_TRIGGER_BYTES);
	realClock.schedule(GC_DELAY_MS, collectAgain);
}

function allocate(byteLength: number): void {
	try {
		void new ArrayBuffer(Math.min(byteLength, GC_TRIGGER_BYTES));
	} catch {
		// The collector always runs before this fails.
	}
}
