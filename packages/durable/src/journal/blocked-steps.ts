/**
 * Finds the steps that await a promise of the function's journal. A failed function waits for its steps in flight, but its waits and
 * the retries of its steps do not continue (J8 of `RunJournal`), so such a step would never end.
 */
import { StepAttempt } from "../step-attempt.js";
import type { FollowedPromise } from "./followed-promise.js";
import { captureTrace, readOrigin } from "./promise-origin.js";

/** The call of all hooks, the `then` of the language, that of a wait, and the combinator. */
const FRAMES = 4;

const awaiters = new WeakMap<FollowedPromise, Set<StepAttempt>>();

/** Called in `hook` when code that is not the function's own uses one of its promises. A race or a listener blocks no step. */
export function noteUseInStep(used: FollowedPromise, hook: (...args: never[]) => void): void {
	used.isUsedInStep = true;
	const attempt = used.isOpen ? StepAttempt.find() : undefined;
	if (attempt === undefined) return;
	const { kind } = readOrigin(captureTrace(hook, FRAMES), true);
	if (kind === "async" || kind === "all")
		awaiters.set(used, (awaiters.get(used) ?? new Set<StepAttempt>()).add(attempt));
}

/** Abandons the attempts that are known to await one of these, or the result of its `then`. */
export function abandonAwaiters(promises: readonly FollowedPromise[]): void {
	const blocked = new Set(promises);
	for (const promise of blocked) {
		for (const attempt of awaiters.get(promise) ?? []) if (!attempt.isOver) attempt.abandon();
		for (const user of promise.users ?? []) blocked.add(user);
	}
}
