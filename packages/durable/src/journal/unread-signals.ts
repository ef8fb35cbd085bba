/**
 * Warns of the signals that waits have taken, and that no code seems to have read (U5 of `WaitUse`). The code may still use such a
 * wait, so the warning comes only when it has moved on: at a new wait for that name, at the end of the wait's step, or at a restart.
 */
import { afterMicrotasks } from "@skein/kernel";
import type { StepAttempt } from "../step-attempt.js";
import type { WaitHost } from "./wait-host.js";
import type { WaitUse } from "./wait-use.js";
import { watchReading } from "./watch-reading.js";

export interface TakingWait {
	readonly signal: string;
	readonly use: WaitUse;
	/** Undefined outside of steps. */
	readonly attempt: StepAttempt | undefined;
}

export class UnreadSignals {
	readonly #execution: WaitHost;
	readonly #warn: (signal: string) => void;
	/** True for those whose promises have passed the signal on as far as they can. */
	readonly #waits = new Map<TakingWait, boolean>();
	/** Each ends the watch of the steps that may read the signal. */
	readonly #watches = new Map<TakingWait, () => void>();

	constructor(execution: WaitHost, warn: (signal: string) => void) {
		this.#execution = execution;
		this.#warn = warn;
	}

	/** Called when the wait has got its signal, before its promise is settled. */
	add(wait: TakingWait): void {
		const forget = (): boolean => this.#forget(wait);
		const steps = wait.attempt === undefined ? wait.use.mayMissSignal(forget) : [wait.attempt];
		if (steps === undefined) return;
		this.#waits.set(wait, false);
		afterMicrotasks(() => this.#waits.has(wait) && this.#waits.set(wait, true));
		if (steps.length > 0) this.#watches.set(wait, watchReading(this.#execution, steps, forget));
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
		this.#watches.get(wait)?.();
		this.#watches.delete(wait);
		return this.#waits.delete(wait);
	}
}
