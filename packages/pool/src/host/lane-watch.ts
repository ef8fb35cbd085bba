/**
 * Checks all lanes every few milliseconds while calls are in flight. It takes results from threads that are busy with a
 * long call, and moves the calls that wait after it. If replies arrive often enough, it checks at those moments, and
 * no timer has to wake this thread.
 *
 * W1  at most CHECK_INTERVAL_MS milliseconds pass between two checks, unless the event loop is blocked. A thread counts as stuck if
 *     it has started and finished nothing in between.
 * W2  a check takes a few steps for each lane, however many there are. Only lanes that have sent something are read.
 */
import type { Clock, Timer } from "@skein/kernel";

/** Milliseconds between two checks. */
const CHECK_INTERVAL_MS = 5;

export interface WatchedLane {
	/** How many of its calls the thread has not started. */
	readonly waiting: number;
	/** How many calls the thread was seen to start or finish. */
	readonly progress: number;
	/** The number of its pending calls, except those that wait for a Skein operation. */
	readonly active: number;
	readonly closed: boolean;
	readonly hasUnread: boolean;
	/** Reads the thread's replies. */
	poll(): void;
}

export interface WatchedLanes<L extends WatchedLane> {
	lanes(): readonly L[];
	/** Whether calls are in flight. */
	isBusy(): boolean;
	/** Sends queued calls for which there is capacity by now. */
	pump(): void;
	/** Moves half of the unstarted calls from `from` to `to`, which has none. */
	move(from: L, to: L): void;
}

export class LaneWatch<L extends WatchedLane> {
	readonly #watched: WatchedLanes<L>;
	readonly #clock: Clock;
	#timer: Timer | undefined;
	#polledAt = 0;
	/** The lanes at the last check, and their `progress` at that time. */
	#lanes: readonly L[] = [];
	#progress: readonly number[] = [];

	constructor(watched: WatchedLanes<L>, clock: Clock) {
		this.#watched = watched;
		this.#clock = clock;
	}

	/** Called when calls are in flight. */
	start(): void {
		if (this.#timer === undefined) this.#wait(this.#clock.now());
	}

	/** Called whenever this thread is awake anyway. */
	turn(): void {
		if (this.#timer === undefined) return;
		const now = this.#clock.now();
		if (now - this.#polledAt < CHECK_INTERVAL_MS / 4) return;
		this.#timer.cancel();
		this.#poll(now);
	}

	stop(): void {
		this.#timer?.cancel();
		this.#timer = undefined;
	}

	#wait(now: number): void {
		this.#polledAt = now;
		this.#lanes = this.#watched.lanes();
		this.#progress = this.#lanes.map((lane) => lane.progress);
		this.#timer = this.#clock.schedule(CHECK_INTERVAL_MS, this.#onTime);
	}

	readonly #onTime = (): void => this.#poll(this.#clock.now());

	#poll(now: number): void {
		// The time is set first, because the results of a check may lead to new calls at once. Those must not start
		// another watch or another check.
		this.#polledAt = now;
		const { lanes, isBusy, pump, move } = this.#watched;
		for (const lane of lanes()) if (lane.hasUnread) lane.poll();
		pump();
		let idle: L[] | undefined;
		// A call that blocks its thread counts as waiting, too, and cannot move. So the first stuck lane may have nothing to give.
		for (const [i, stuck] of this.#lanes.entries()) {
			if (stuck.closed || stuck.waiting === 0 || stuck.progress !== this.#progress[i]) continue;
			// A thread for which no call waits may be blocked by a task that has awaited something before.
			idle ??= lanes()
				.filter((lane) => lane.waiting === 0)
				.sort((one, other) => one.active - other.active);
			const [best] = idle;
			if (best === undefined) break;
			move(stuck, best);
			if (best.waiting > 0) idle.shift();
		}
		this.#timer = undefined;
		if (isBusy()) this.#wait(now);
	}
}
