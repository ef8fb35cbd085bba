/**
 * Checks all channels every few milliseconds while calls are in flight. It takes results from threads that are busy with a
 * long call, and moves the calls that wait after it. If replies arrive often enough, it checks at those moments, and
 * no timer has to wake this thread.
 *
 * W1  at most CHECK_INTERVAL_MS pass between two checks, unless the event loop is blocked. A thread counts as stuck if
 *     it has started and finished nothing in between.
 * W2  a check takes a few steps for each channel, however many there are. Only channels that have sent something are read.
 */
import type { Clock, Timer } from "@skein/kernel";

/** Milliseconds between two checks. */
const CHECK_INTERVAL_MS = 5;

export interface WatchedChannel {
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

export interface WatchedChannels<L extends WatchedChannel> {
	/** The channels that take new calls. */
	channels(): readonly L[];
	/** The channels of replaced threads that still finish their calls. They are only read. */
	readonly replaced?: Iterable<L>;
	/** Whether calls are in flight. */
	isBusy(): boolean;
	/** Sends queued calls for which there is capacity by now. */
	pump(): void;
	/** Moves half of the unstarted calls from `from` to `to`, which has none. */
	move(from: L, to: L): void;
}

export class ChannelWatch<L extends WatchedChannel> {
	readonly #watched: WatchedChannels<L>;
	readonly #clock: Clock;
	#timer: Timer | undefined;
	#polledAt = 0;
	/** The channels at the last check, and their `progress` at that time. */
	#channels: readonly L[] = [];
	#progress: readonly number[] = [];

	constructor(watched: WatchedChannels<L>, clock: Clock) {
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
		this.#channels = this.#watched.channels();
		this.#progress = this.#channels.map((channel) => channel.progress);
		this.#timer = this.#clock.schedule(CHECK_INTERVAL_MS, this.#onTime);
	}

	readonly #onTime = (): void => this.#poll(this.#clock.now());

	#poll(now: number): void {
		// The time is set first, because the results of a check may lead to new calls at once. Those must not start
		// another watch or another check.
		this.#polledAt = now;
		const { channels, replaced = [], isBusy, pump, move } = this.#watched;
		for (const channel of channels()) if (channel.hasUnread) channel.poll();
		for (const channel of replaced) if (channel.hasUnread) channel.poll();
		pump();
		let idle: L[] | undefined;
		// A call that blocks its thread counts as waiting, too, and cannot move. So the first stuck channel may have nothing to give.
		for (const [i, stuck] of this.#channels.entries()) {
			if (stuck.closed || stuck.waiting === 0 || stuck.progress !== this.#progress[i]) continue;
			// A thread for which no call waits may be blocked by a task that has awaited something before.
			idle ??= channels()
				.filter((channel) => channel.waiting === 0)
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
