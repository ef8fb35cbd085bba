/**
 * Finds runners (threads of a pool, or nodes) on which calls fail that work elsewhere. A runner on which calls fail at once
 * is idle at once, so a choice by load would send nearly all calls there.
 *
 * F1  a failure does not count if the function also fails elsewhere and is not known to work anywhere: a runner with
 *     the same problem as all others is not avoided.
 * F2  after two failures in a row the runner gets no calls for a while, and then a single one. Each further failure
 *     doubles the backoff. One call that works there ends it.
 */

import { backoff } from "./backoff.js";
import type { Clock } from "./contract/clock.js";

/** The range of the backoff. */
const MIN_BACKOFF_MS = 5;
const MAX_BACKOFF_MS = 1_000;

interface Streak {
	failures: number;
	until: number;
}

export class FailingRunners<P> {
	readonly #clock: Pick<Clock, "now">;
	/** Whether calls have failed on any runner since calls worked there. If not, `tries` and `paused` need not be called. */
	any = false;
	/** The runner on which each function worked last, by the function's index. */
	readonly #worked: (P | undefined)[] = [];
	/** The runner on which each function failed last. */
	readonly #failed: (P | undefined)[] = [];
	readonly #streaks = new Map<P, Streak>();

	constructor(clock: Pick<Clock, "now">) {
		this.#clock = clock;
	}

	worked(runner: P, target: number): void {
		this.#worked[target] = runner;
		if (this.any) this.forget(runner);
	}

	failed(runner: P, target: number): void {
		const worked = this.#worked[target];
		const before = this.#failed[target];
		this.#failed[target] = runner;
		if (worked === runner) this.#worked[target] = undefined;
		if ((worked === undefined || worked === runner) && before !== undefined && before !== runner) {
			this.forget(runner);
			return;
		}
		const streak = this.#streaks.get(runner) ?? { failures: 0, until: 0 };
		streak.failures += 1;
		this.#streaks.set(runner, streak);
		this.any = true;
		this.#backOff(streak);
	}

	/** @internal Gives the runner no calls for the longest backoff, because it has probably ended. */
	avoid(runner: P): void {
		this.#streaks.set(runner, { failures: 0, until: this.#clock.now() + MAX_BACKOFF_MS });
		this.any = true;
	}

	/** Records that a call was sent to the runner. */
	tries(runner: P): void {
		const streak = this.#streaks.get(runner);
		if (streak !== undefined) this.#backOff(streak);
	}

	/** The runners that get no calls at the moment. */
	paused(): ReadonlySet<P> {
		if (!this.any) return NONE;
		const now = this.#clock.now();
		// A runner that was only avoided may never get the call that would end its streak.
		for (const [runner, { failures, until }] of this.#streaks) if (failures === 0 && until <= now) this.forget(runner);
		return new Set([...this.#streaks].filter(([, { until }]) => now < until).map(([runner]) => runner));
	}

	forget(runner: P): void {
		this.#streaks.delete(runner);
		this.any = this.#streaks.size > 0;
	}

	#backOff(streak: Streak): void {
		if (streak.failures < 2) return;
		streak.until = this.#clock.now() + backoff(streak.failures - 2, MIN_BACKOFF_MS, MAX_BACKOFF_MS);
	}
}

const NONE: ReadonlySet<never> = new Set();
