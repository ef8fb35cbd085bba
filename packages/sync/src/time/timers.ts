/** These functions wait for time to pass: once, again and again, or as a limit for other work. */
import {
	type Duration,
	type ExactTime,
	epochMillisecondsOf,
	listenForAbort,
	parseDuration,
	realDate,
	SkeinError,
	type Timer,
	waitWatch,
	warnOnce,
} from "@skein/kernel";
import { Branch, rememberUndo } from "../task/branch.js";
import type { Work } from "../task/local-task.js";
import { type Waiting, WaitQueue, within } from "../wait-queue.js";
import { timeSource } from "./time-source.js";

/** Milliseconds since a fixed instant of this process. `sleepUntil` and `timeoutAt` use the same clock. */
export const now = (): number => timeSource.now();

/**
 * Resolves after `duration`, never earlier. Any length works, even more than 24 days. With a `signal`, it rejects with
 * the signal's reason as soon as that is aborted. The timer is not stored: in a workflow, use `sleep` of `skein/durable`.
 *
 * @example await sleep("250ms", { signal });
 * @throws SKEIN_CONFIG_INVALID for a value that is not a duration
 */
export const sleep = (duration: Duration, waiting?: Waiting): Promise<void> =>
	waitUntil(now() + parseDuration(duration, "sleep"), waiting);

/**
 * Resolves at `instant`, or at once if that time has passed. A number is on the clock of `now()`, not that of
 * `Date.now()`. A `Date` or an `ExactTime` is converted at the call, so later changes of the system clock do not count.
 */
export function sleepUntil(instant: number | Date | ExactTime, { signal }: Waiting = {}): Promise<void> {
	return waitUntil(readInstant(instant, "sleepUntil"), { signal });
}

function waitUntil(instant: number, { signal }: Waiting = {}): Promise<void> {
	if (signal?.aborted === true) return Promise.reject(signal.reason);
	return new Promise((resolve, reject) => {
		const endWait = waitWatch.begin?.();
		const abort = (): void => {
			timer.cancel();
			endWait?.();
			reject(signal?.reason);
		};
		const timer = schedule("sleep", instant, () => {
			signal?.removeEventListener("abort", abort);
			endWait?.();
			resolve();
		});
		listenForAbort(signal, abort);
	});
}

/**
 * Runs work with a time limit.
 * Returns the result of `work`. After `duration` it aborts the signal that `work` got, and rejects with
 * SKEIN_SYNC_TIMEOUT. If the work ends in the same turn as its time, its value is returned. If `work` returns a
 * `JoinHandle`, that task is aborted, too, on whatever node it runs. The timer is not stored: in a workflow, use it
 * only inside a step, and limit a wait with `waitFor(name, { timeout })`.
 *
 * @example const text = await timeout("5s", (signal) => readFile(path, { encoding: "utf8", signal }));
 */
export const timeout = <T>(duration: Duration, work: Work<T>, waiting?: Waiting): Promise<T> => {
	const start = now();
	return runUntil({ start, instant: start + parseDuration(duration, "timeout") }, work, waiting);
};

/** Like `timeout`, but the time limit is a `Date`, an `ExactTime`, or an instant on the clock of `now()`. */
export function timeoutAt<T>(instant: number | Date | ExactTime, work: Work<T>, { signal }: Waiting = {}): Promise<T> {
	return runUntil({ start: now(), instant: readInstant(instant, "timeoutAt") }, work, { signal });
}

/** The error names the time from `start` to `instant`, so both come from one reading of the clock. */
async function runUntil<T>(
	{ start, instant }: { readonly start: number; readonly instant: number },
	work: Work<T>,
	{ signal }: Waiting = {},
): Promise<T> {
	signal?.throwIfAborted();
	const branch = new Branch("the work of timeout()", work);
	const { task } = branch;
	let end: (error: unknown) => void = () => undefined;
	const ended = new Promise<never>((_, reject) => {
		end = reject;
	});
	const timer = schedule("timeout", instant, () => {
		// One more turn is needed, so that the value of work that is ready now is read first.
		setImmediate(() => {
			if (task.isFinished()) return;
			const milliseconds = Math.max(0, Math.round(instant - start));
			const error = new SkeinError(
				"SKEIN_SYNC_TIMEOUT",
				`the work did not finish within ${milliseconds} ms and was aborted`,
			);
			end(error);
			task.abort(error);
		});
	});
	const abort = (): void => {
		end(signal?.reason);
		task.abort(signal?.reason);
	};
	listenForAbort(signal, abort);
	try {
		return await Promise.race([task, ended]);
	} catch (error) {
		// What the work has got all the same is given back: a message, a permit or a lock.
		void task.settled().then((late) => late.status === "fulfilled" && branch.discard(late.value));
		throw error;
	} finally {
		timer.cancel();
		signal?.removeEventListener("abort", abort);
	}
}

/**
 * What an `Interval` does about missed ticks. `burst` fires them immediately until it has caught up. `delay` schedules
 * the next tick a whole period after the late one. `skip` drops them and keeps the original schedule.
 */
export type MissedTickBehavior = "burst" | "delay" | "skip";

/** A tick that is late by less than this many milliseconds counts as on time. */
const TICK_TOLERANCE_MS = 5;

/** Ticks with a constant period. */
export class Interval implements AsyncIterable<number> {
	readonly #period: number;
	readonly #missed: MissedTickBehavior;
	readonly #waiting = new WaitQueue<number>();
	#next: number;
	#timer: Timer | undefined;

	/** Created by `interval()`. */
	constructor(period: number, start: number, missed: MissedTickBehavior) {
		this.#period = period;
		this.#next = start;
		this.#missed = missed;
	}

	/** Resolves with the time for which the tick was planned. The first one comes at once. */
	tick(options?: Waiting): Promise<number> {
		const waiting = within(options);
		const tick = this.#waiting.wait(undefined, waiting, () => this.#arm());
		this.#arm();
		if (waiting?.signal === undefined) return tick;
		const before = this.#next;
		return rememberUndo(tick, waiting.signal, () => this.resetAt(before));
	}

	/** The next tick comes one period from now. */
	reset(): void {
		this.resetAt(now() + this.#period);
	}

	/** The next tick comes at once. */
	resetImmediately(): void {
		this.resetAt(now());
	}

	/** The next tick comes after `duration`. */
	resetAfter(duration: Duration): void {
		this.resetAt(now() + parseDuration(duration, "resetAfter"));
	}

	/** The next tick comes at `instant`, and the following ones at intervals of one period. */
	resetAt(instant: number | Date | ExactTime): void {
		this.#next = readInstant(instant, "resetAt");
		this.#arm();
	}

	/** The milliseconds between two ticks. */
	period(): number {
		return this.#period;
	}

	/** Yields the scheduled time of each tick, without end. */
	async *[Symbol.asyncIterator](): AsyncGenerator<number, void, undefined> {
		for (;;) yield await this.tick();
	}

	#arm(): void {
		this.#timer?.cancel();
		this.#timer = this.#waiting.size === 0 ? undefined : schedule("interval", this.#next, () => this.#fire());
	}

	#fire(): void {
		const due = this.#next;
		const late = now() - due;
		if (late <= TICK_TOLERANCE_MS || this.#missed === "burst") this.#next = due + this.#period;
		else if (this.#missed === "delay") this.#next = now() + this.#period;
		else this.#next = due + (Math.floor(late / this.#period) + 1) * this.#period;
		this.#waiting.serve(due);
		this.#arm();
	}
}

/**
 * Creates an `Interval` that ticks once in each `period`, starting immediately. `missed` defaults to `"burst"`.
 * @throws SKEIN_SYNC_INVALID for a period of 0
 * @example for await (const _ of interval("10s")) await report();
 */
export function interval(period: Duration, options: { readonly missed?: MissedTickBehavior } = {}): Interval {
	const milliseconds = parseDuration(period, "interval");
	if (milliseconds <= 0) throw new SkeinError("SKEIN_SYNC_INVALID", "an interval needs a period of more than 0");
	return new Interval(milliseconds, now(), options.missed ?? "burst");
}

/** The Unix times of the years 2001 to 2286. Larger numbers are a way to say "never". */
const UNIX_MS = { min: 1e12, max: 1e13 };

function readInstant(time: number | Date | ExactTime, method: string): number {
	const date = epochMillisecondsOf(time, method);
	if (date !== undefined) return now() + date - realDate();
	const instant = time as number;
	const left = instant - now();
	if (left > UNIX_MS.min && left < UNIX_MS.max)
		warnOnce(
			`${method}() of skein/sync got an instant that is decades away, because its clock is now(), not Date.now(); pass now() + milliseconds, or a Date`,
			"SKEIN_SYNC_INVALID",
		);
	return instant;
}

/** Warns if a workflow has a durable wait open when the timer starts or fires, because such a run may be suspended. */
function schedule(method: string, instant: number, run: () => void): Timer {
	const waits = waitWatch.durableWaits?.();
	if (waits === undefined) return timeSource.schedule(instant, run);
	const check = (): void => {
		if (waits.size === 0) return;
		warnOnce(
			`workflows: a run uses ${method}() of skein/sync outside of a step while it waits. That timer is not stored, so it never wakes a run that was evicted or whose node has restarted, and a waitFor() that it abandons may still take the next signal; use waitFor(name, { timeout }), or sleep() of skein/durable`,
			"SKEIN_DURABLE_STEP",
		);
	};
	// The wait that the timer races may begin later in this turn.
	const first = setImmediate(check);
	const timer = timeSource.schedule(instant, () => {
		check();
		run();
	});
	return {
		cancel: () => {
			clearImmediate(first);
			timer.cancel();
		},
	};
}
