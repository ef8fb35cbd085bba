/**
 * Warns of the signals that waits have taken, and that no code seems to have read (U5 of `WaitUse`). The code may still use such a
 * wait, so the warning comes only when it has moved on: at a new wait for that name, at the end of the wait's step, or at a restart.
 */
import { afterMicrotasks } from "@skein/kernel";
import type { StepAttempt } from "../step-attempt.js";
import type { WaitUse } from "./wait-use.js";

export interface TakingWait {
	readonly signal: string;
	readonly use: WaitUse;
	/** Undefined outside of steps. */
	readonly attempt: StepAttempt | undefined;
}

export class UnreadSignals {
	readonly #warn: (signal: string) => void;
	/** True for those whose promises have passed the signal on as far as they can. */
	readonly #waits = new Map<TakingWait, boolean>();

	constructor(warn: (signal: string) => void) {
		this.#warn = warn;
	}

	/** Called when the wait has got its signal, before its promise is settled. */
	add(wait: TakingWait): void {
		const racers = wait.use.findRacers();
		if (!wait.use.mayMissSignal(() => this.#waits.delete(wait))) return;
		this.#waits.set(wait, false);
		afterMicrotasks(() => {
			// It has won the race of that step.
			if (racers.some(({ isOver }) => isOver)) this.#forget(wait);
			else if (this.#waits.has(wait)) this.#waits.set(wait, true);
		});
	}

	/** Called when the code has moved on from the waits that match. */
	report(isPassed: (wait: TakingWait) => boolean): void {
		for (const [wait, isAtRest] of this.#waits) {
			if (!isPassed(wait)) continue;
			// What happens at once follows from the signal.
			if (!isAtRest) this.#forget(wait);
			else afterMicrotasks(() => this.#forget(wait) && this.#warn(wait.signal));
		}
	}

	#forget(wait: TakingWait): boolean {
		wait.use.release();
		return this.#waits.delete(wait);
	}
}
