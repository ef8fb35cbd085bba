/**
 * Finds the steps that await a promise of the function's journal. A failed function waits for its steps in flight (J8 of `RunJournal`).
 * But a wait may last for months, and no other step begins or is retried, so such a step might never end.
 */
import { StepAttempt } from "../step-attempt.js";
import { createAttached } from "./attached.js";
import type { FollowedPromise } from "./followed-promise.js";
import { captureTrace, readOrigin } from "./promise-origin.js";
import { idOf } from "./stored-journal.js";

/** See `OwnWork`. */
interface BlockedWork {
	readonly waits: ReadonlySet<FollowedPromise>;
	readonly steps: ReadonlyMap<FollowedPromise, string>;
}

/** The call of all hooks, the `then` of the language, that of a wait, and the combinator. */
const STACK_FRAMES = 4;

const awaiters = createAttached<FollowedPromise, Set<StepAttempt>>();
/** These also include races and listeners. Undefined stands for code that belongs to no known step. */
const users = createAttached<FollowedPromise, Set<StepAttempt | undefined>>();

/** Called in `hook` when code that is not the function's own uses one of its promises. A race or a listener blocks no step. */
export function noteUseInStep(used: FollowedPromise, hook: (...args: never[]) => void): void {
	if (!used.isOpen) return;
	const attempt = StepAttempt.find();
	users.set(used, (users.get(used) ?? new Set<StepAttempt | undefined>()).add(attempt));
	const kind = attempt && readOrigin(captureTrace(hook, STACK_FRAMES), true).kind;
	if (kind === "async" || kind === "all") noteAwaitInStep(used, attempt!);
}

/** Also called with the promise that the body of a step has returned. */
export function noteAwaitInStep(awaited: FollowedPromise | undefined, attempt: StepAttempt): void {
	if (awaited?.isOpen) awaiters.set(awaited, (awaiters.get(awaited) ?? new Set<StepAttempt>()).add(attempt));
}

/** Whether steps have used it, and no other code that is not the function's own. */
export const isOnlyUsedInSteps = (promise: FollowedPromise): boolean => users.get(promise)?.has(undefined) === false;

/** The attempts that have used it in any way, and may still be in flight. */
export const findUsers = (promise: FollowedPromise): (StepAttempt | undefined)[] =>
	[...(users.get(promise) ?? [])].filter((attempt) => attempt?.isOver !== true);

/**
 * The attempts in flight that are known to await a wait of the function, a step of it that is not in flight, or what follows from those.
 * @param stopped see `RunJournal.notInFlight`
 */
export function findBlocked(own: BlockedWork | undefined, stopped: readonly string[]): readonly StepAttempt[] {
	if (own === undefined) return [];
	const ids = new Set(stopped);
	const blocked = new Set(own.waits);
	for (const [promise, name] of own.steps) if (ids.has(idOf({ group: "step", name }))) blocked.add(promise);
	// Another input may still decide a race.
	for (const promise of blocked)
		for (const user of promise.users ?? []) if (user.origin.kind !== "race") blocked.add(user.findTarget());
	return [...blocked].flatMap((promise) =>
		promise.isOpen ? [...(awaiters.get(promise) ?? [])].filter(({ isOver }) => !isOver) : [],
	);
}
