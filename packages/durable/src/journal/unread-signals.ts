/**
 * Warns of the signals that waits have taken, and that no code seems to have read (U5 of `WaitUse`). The code may still use such a
 * wait, so the warning comes only when it has moved on: at a new wait for that name, at the end of the wait's step, or at a restart.
 */
import { promiseHooks } from "node:v8";
import { afterMicrotasks } from "@skein/kernel";
import { findCurrentTask } from "@skein/runtime/seam";
import { endOfStep, type StepAttempt } from "../step-attempt.js";
import { OwnWork } from "./own-work.js";
import { isAwaitedBy } from "./promise-origin.js";
import type { WaitHost } from "./wait-host.js";
import type { WaitUse } from "./wait-use.js";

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
		if (steps.length > 0) this.#watchSteps(wait, steps);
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

	/**
	 * The promises of a step from before its `waitFor` are not followed. But V8's async stack says whether a step awaits the code that
	 * the signal continues, and it ends at a race that is decided. The step may also use one of the promises later that the signal settles.
	 */
	#watchSteps(wait: TakingWait, steps: readonly StepAttempt[]): void {
		const execution = this.#execution;
		const reached = new WeakSet<Promise<unknown>>();
		const check = (settled: Promise<unknown> | undefined, used: Promise<unknown> | undefined): void => {
			const isAtRest = this.#waits.get(wait);
			if (isAtRest === undefined || execution.task.isOver) stop();
			else if (isAtRest) {
				if (steps.every(({ isOver }) => isOver)) stop();
				else if (used !== undefined && reached.has(used)) this.#forget(wait);
			} else if (findCurrentTask()?.fence?.run === execution.run) {
				if (isAwaitedBy(endOfStep)) this.#forget(wait);
				else if (settled !== undefined) reached.add(settled);
			}
		};
		OwnWork.outside(() => {
			for (const attempt of steps) attempt.markEnd();
		});
		const stop = promiseHooks.createHook({
			init: (_, parent) => check(undefined, parent),
			settled: (promise) => check(promise, undefined),
		});
	}

	#forget(wait: TakingWait): boolean {
		wait.use.release();
		return this.#waits.delete(wait);
	}
}
