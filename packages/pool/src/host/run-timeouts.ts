/**
 * The timers of tasks that have a `runTimeout`. They run outside the task's thread, because the task may block it. The
 * thread says when a timer starts and stops (`RunTimer`).
 */
import type { Clock, PoolCall, Timer } from "@skein/kernel";

export class RunTimeouts {
	/** Usually empty, and then the pool need not call `clear`. */
	readonly timers = new Map<PoolCall, Timer>();
	readonly #clock: Clock;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/**
	 * @param milliseconds the time that the task has left; 0 stops its timer
	 * @param poll reads what the thread has sent, because the task may have finished while this thread was busy
	 */
	set(call: PoolCall, milliseconds: number, poll?: () => void): void {
		this.clear(call);
		if (milliseconds === 0) return;
		// One more millisecond, because timers may fire slightly early.
		const timer: Timer = this.#clock.schedule(milliseconds + 1, () => {
			poll?.();
			if (this.timers.get(call) !== timer) return;
			this.timers.delete(call);
			call.onRunTimeout?.();
		});
		this.timers.set(call, timer);
	}

	/** Called when the call settles. */
	clear(call: PoolCall): void {
		this.timers.get(call)?.cancel();
		this.timers.delete(call);
	}
}
