/** A clock that moves only when a test says so. */
import { type Clock, type Timer, TimerHeap } from "@skein/kernel";

export interface VirtualClock extends Clock {
	/** The number of timers that have neither run nor been cancelled. */
	readonly pending: number;
	/** When the next timer is due. Infinity if there is none. */
	readonly next: number;
	/**
	 * Moves time forward and runs due timers in the order of their times, or of their creation if the times are equal.
	 * Meanwhile `now()` shows the timer's own time. Promises settle only after this has returned.
	 */
	advance(milliseconds: number): void;
	/** Runs the next timer if it is due by `until`. Returns false if none is. The time is then `until`, if that is finite. */
	step(until: number): boolean;
	/** Moves time as for a process that was stopped: all due timers run late, at the end. */
	stall(milliseconds: number): void;
}

export function createVirtualClock(start = 0): VirtualClock {
	let now = start;
	const timers = new TimerHeap();
	const run = (until: number, isLate: boolean): void => {
		for (let next = timers.first; next !== undefined && next.at <= until; next = timers.first) {
			timers.remove(next);
			if (!isLate) now = next.at;
			next.callback();
		}
	};
	return {
		now: () => now,
		schedule(milliseconds, callback): Timer {
			const timer = timers.add(now + Math.max(0, milliseconds), callback);
			return { cancel: () => void timers.remove(timer) };
		},
		get pending() {
			return timers.size;
		},
		get next() {
			return timers.first?.at ?? Number.POSITIVE_INFINITY;
		},
		advance(milliseconds) {
			const target = now + milliseconds;
			run(target, false);
			now = target;
		},
		step(until) {
			const next = timers.first?.at ?? Number.POSITIVE_INFINITY;
			if (next <= until && Number.isFinite(next)) run(next, false);
			else if (Number.isFinite(until)) now = until;
			return next <= until && Number.isFinite(next);
		},
		stall(milliseconds) {
			now += milliseconds;
			run(now, true);
		},
	};
}
