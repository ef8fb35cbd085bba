/**
 * The time of `skein/sync`: one timer of the process for everything that sleeps, and a clock that a test can stop and
 * move.
 *
 * While the clock is stopped, it jumps to the next timer as soon as the program has nothing else to do, like tokio's
 * clock. This is the case when the event loop has turned three times and no timer was created or cancelled. Open
 * sockets and files do not keep the clock from jumping.
 */
import {
	type Clock,
	type Duration,
	KeepAlive,
	parseDuration,
	realClock,
	SkeinError,
	skipCallTime,
	type Timer,
	TimerHeap,
} from "@skein/kernel";

const MAX_IDLE_TURNS = 3;

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

export class TimeSource {
	readonly #clock: Clock;
	readonly #timers = new TimerHeap();
	readonly #keepAlive = new KeepAlive();
	#wakeUp: Timer | undefined;
	#wakesAt = Number.POSITIVE_INFINITY;
	/** How far the clock is ahead of the machine's, because a test has skipped time. */
	#ahead = 0;
	#stoppedAt: number | undefined;
	#changes = 0;
	/** The number of calls of `advance` that have not finished. */
	#moves = 0;
	#isWatching = false;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	now(): number {
		return this.#stoppedAt ?? this.#clock.now() + this.#ahead;
	}

	/** Calls `run` once when the clock shows `at`, never earlier. The process stays alive until then. */
	schedule(at: number, run: () => void): Timer {
		const timer = this.#timers.add(at, run);
		this.#changed();
		return {
			cancel: () => {
				if (this.#timers.remove(timer)) this.#changed();
			},
		};
	}

	/** @throws SKEIN_SYNC_INVALID if it is stopped already */
	pause(): void {
		if (this.#stoppedAt !== undefined) throw new SkeinError("SKEIN_SYNC_INVALID", "time is already paused");
		this.#stoppedAt = this.now();
		this.#changed();
	}

	/** @throws SKEIN_SYNC_INVALID if it is not stopped */
	resume(): void {
		this.#ahead = this.#stopped("resumed") - this.#clock.now();
		this.#stoppedAt = undefined;
		this.#changed();
	}

	/**
	 * Moves the stopped clock forward. Due timers run in order, and whatever follows from them runs before time goes
	 * on.
	 * @param alongside moves another clock by as much, step by step
	 * @throws SKEIN_SYNC_INVALID if the clock is not stopped
	 */
	async advance(milliseconds: number, alongside?: (milliseconds: number) => Promise<void>): Promise<void> {
		const target = this.#stopped("advanced") + milliseconds;
		this.#moves += 1;
		for (let { first } = this.#timers; first !== undefined && first.at <= target; { first } = this.#timers) {
			await this.#reach(first.at, alongside);
			this.#runDue();
			await nextTurn();
		}
		await this.#reach(target, alongside);
		this.#moves -= 1;
		this.#changed();
		await nextTurn();
	}

	/** Time never goes back, even if two parts of a program move it at once. */
	async #reach(instant: number, alongside?: (milliseconds: number) => Promise<void>): Promise<void> {
		const step = instant - this.now();
		if (step <= 0) return;
		this.#stoppedAt = instant;
		await alongside?.(step);
	}

	#stopped(what: string): number {
		if (this.#stoppedAt !== undefined) return this.#stoppedAt;
		throw new SkeinError("SKEIN_SYNC_INVALID", `time can only be ${what} after pause()`);
	}

	/**
	 * This is called when a timer was added, removed or has run, and when the clock was stopped or continued. It sets the
	 * one timer of the process again.
	 */
	#changed(): void {
		this.#changes += 1;
		const { first } = this.#timers;
		if (first === undefined) this.#keepAlive.release();
		else this.#keepAlive.hold();
		if (first !== undefined && this.#stoppedAt !== undefined && !this.#isWatching) void this.#jumpWhenIdle();
		const at = first === undefined || this.#stoppedAt !== undefined ? Number.POSITIVE_INFINITY : first.at;
		if (at === this.#wakesAt) return;
		this.#wakeUp?.cancel();
		this.#wakeUp = undefined;
		this.#wakesAt = at;
		if (at === Number.POSITIVE_INFINITY) return;
		// The machine's timers count whole milliseconds and may fire slightly early. Then `#wake` sets the timer again.
		const wait = Math.max(0, Math.ceil(at - this.now()));
		this.#wakeUp = this.#clock.schedule(wait, () => this.#wake());
	}

	#wake(): void {
		this.#wakesAt = Number.POSITIVE_INFINITY;
		this.#runDue();
		this.#changed();
	}

	#runDue(): void {
		const now = this.now();
		for (let { first } = this.#timers; first !== undefined && first.at <= now; { first } = this.#timers) {
			this.#timers.remove(first);
			first.callback();
		}
	}

	/** Moves the clock on while it is stopped and somebody sleeps. */
	async #jumpWhenIdle(): Promise<void> {
		this.#isWatching = true;
		let seen = -1;
		let turns = 0;
		for (;;) {
			await nextTurn();
			const { first } = this.#timers;
			if (first === undefined || this.#stoppedAt === undefined) break;
			turns = seen === this.#changes && this.#moves === 0 ? turns + 1 : 0;
			seen = this.#changes;
			if (turns >= MAX_IDLE_TURNS) await this.advance(Math.max(0, first.at - this.#stoppedAt));
		}
		this.#isWatching = false;
	}
}

export const timeSource = new TimeSource(realClock);

/**
 * Stops the clock of `skein/sync`, for a test. While it is stopped, it jumps to the next timer as soon as the program
 * has nothing else to do, so a test about an hour takes only a moment.
 * @throws SKEIN_SYNC_INVALID if it is stopped already
 */
export const pause = (): void => timeSource.pause();

/** Lets the clock continue from its present time. @throws SKEIN_SYNC_INVALID if it is not stopped */
export const resume = (): void => timeSource.resume();

/**
 * Moves the paused clock forward. Timers fire in order, each at its own time, and their effects run before the next
 * one. The timeouts of this program's calls and the timers of its actors advance, too.
 *
 * @throws SKEIN_SYNC_INVALID if the clock is not stopped
 */
export const advance = (duration: Duration): Promise<void> =>
	timeSource.advance(parseDuration(duration, "advance"), skipCallTime);
