/**
 * The clock of all that happens for a program: timeouts of calls, timers of actors, restart backoff. It is the real clock, until a
 * test moves it with `advance` of `skein/sync`.
 *
 * Failure detection for other processes and threads always uses the real clock, because a test cannot
 * move the time of others. So no node is declared dead because of a test.
 *
 * All copies of this package in a thread share the state.
 */
import type { Clock } from "./contract/clock.js";
import { globalSlot } from "./global-slots.js";
import { realClock } from "./real-world.js";
import { nextTurn } from "./turns.js";

interface Waiting {
	readonly at: number;
	/** Re-arms the real timer. */
	arm(milliseconds: number): void;
	run(): void;
}

interface Moved {
	/** How many milliseconds tests have skipped. */
	skipped: number;
	readonly waiting: Set<Waiting>;
	/** Called with the milliseconds that are about to be skipped. */
	readonly followers: Set<(milliseconds: number) => void>;
}

/** After this many steps the rest of the time is skipped at once, so that timers which repeat quickly do not take forever. */
const MAX_STEPS = 10_000;

const moved: Moved = globalSlot("skein.call-clock", () => ({ skipped: 0, waiting: new Set(), followers: new Set() }));

export const callClock: Clock = {
	now: () => realClock.now() + moved.skipped,
	schedule(milliseconds, callback) {
		let timer = { cancel: (): void => undefined };
		const cancel = (): void => {
			moved.waiting.delete(waiting);
			timer.cancel();
		};
		const waiting: Waiting = {
			at: callClock.now() + milliseconds,
			arm(left) {
				timer.cancel();
				timer = realClock.schedule(left, waiting.run);
			},
			run() {
				cancel();
				callback();
			},
		};
		moved.waiting.add(waiting);
		waiting.arm(milliseconds);
		return { cancel };
	},
};

/** By how many milliseconds `callClock` is ahead of the real clock in this thread. */
export const skippedCallTime = (): number => moved.skipped;

/** Calls `follow` before each move, until the returned function is called. Worker threads have clocks of their own. */
export function followCallTime(follow: (milliseconds: number) => void): () => void {
	moved.followers.add(follow);
	return () => moved.followers.delete(follow);
}

/**
 * Moves the clock forward for a test. Timers run in order, each at its own time, and what follows from one in the same
 * turn of the event loop happens before the next.
 */
export async function skipCallTime(milliseconds: number): Promise<void> {
	for (const follow of moved.followers) follow(milliseconds);
	let left = milliseconds;
	for (let steps = 0; left > 0; steps += 1) {
		let first = Number.POSITIVE_INFINITY;
		for (const { at } of moved.waiting) first = Math.min(first, at);
		const step = steps < MAX_STEPS ? Math.min(left, Math.max(0, first - callClock.now())) : left;
		moved.skipped += step;
		left -= step;
		const now = callClock.now();
		const due = [...moved.waiting].filter(({ at }) => at <= now).sort((one, other) => one.at - other.at);
		for (const waiting of due) if (moved.waiting.has(waiting)) waiting.run();
		await new Promise<void>((over) => void nextTurn(over));
	}
	const now = callClock.now();
	for (const waiting of moved.waiting) waiting.arm(Math.max(0, Math.ceil(waiting.at - now)));
}
