/**
 * Keeps inspector commands apart from the exits of threads. Node.js aborts the process if its inspector sends something
 * to a thread at the moment in which that thread is destroyed. `NodeWorker.enable` and the end of such a session reach
 * every thread.
 *
 * The commands wait for the exits. An exit waits only for a command that is being posted, so a kill stays immediate.
 */
import type { Clock } from "./contract/clock.js";
import { realClock } from "./real-world.js";

/** The longest wait of either side. Native code may hold a terminated thread for any time. */
const TIMEOUT_MS = 250;
const POLL_MS = 1;

const EXITS = 0;
const POSTS = 1;

let shared: Int32Array | undefined;

/** Returns the counters of exits and commands in progress, for a thread that calls `createInspectorGate`. */
export function threadExits(): Int32Array {
	shared ??= new Int32Array(new SharedArrayBuffer(8));
	return shared;
}

/** Blocks until a shared counter is 0, or until `timeoutMs` have passed without a notification. */
export function waitForZero(counts: Int32Array, index: number, timeoutMs: number): void {
	for (let count = Atomics.load(counts, index); count > 0; count = Atomics.load(counts, index))
		if (Atomics.wait(counts, index, count, timeoutMs) === "timed-out") return;
}

/** Calls `terminate`, which resolves when its threads have exited, and holds inspector commands back until then. */
export async function endThreads(terminate: () => Promise<unknown>, clock: Clock = realClock): Promise<void> {
	const counts = threadExits();
	Atomics.add(counts, EXITS, 1);
	waitForZero(counts, POSTS, TIMEOUT_MS);
	let isCounted = true;
	const release = (): void => {
		if (isCounted) Atomics.sub(counts, EXITS, 1);
		isCounted = false;
	};
	const timeout = clock.schedule(TIMEOUT_MS, release);
	try {
		await terminate();
	} finally {
		timeout.cancel();
		release();
	}
}

/** Returns a function that calls each `post`, in order, when no thread is exiting. `post` must not throw. */
export function createInspectorGate(counts: Int32Array, clock: Clock): (post: () => void) => void {
	const queue: (() => void)[] = [];
	const flush = (deadline: number): void => {
		Atomics.add(counts, POSTS, 1);
		// A main thread that is busy or exiting does not count its exits down.
		if (Atomics.load(counts, EXITS) > 0 && clock.now() < deadline) clock.schedule(POLL_MS, () => flush(deadline));
		// An inspector event can interrupt a `post` and add another, so each stays in the queue while it runs.
		else for (; queue.length > 0; queue.shift()) queue[0]!();
		Atomics.sub(counts, POSTS, 1);
		Atomics.notify(counts, POSTS);
	};
	return (post) => {
		if (queue.push(post) === 1) flush(clock.now() + TIMEOUT_MS);
	};
}
