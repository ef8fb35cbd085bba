/**
 * Follows the promises of a step while it has an open `waitFor`, so that `WaitUse` can tell whether that wait has lost a race.
 * `OwnWork` does the same outside of steps. A step that waits for no signal is not followed.
 */
import { promiseHooks } from "node:v8";
import { nextTurn } from "@skein/kernel";
import { findCurrentTask } from "@skein/runtime/seam";
import { StepAttempt } from "../step-attempt.js";
import { createAttached } from "./attached.js";
import { FollowedPromise } from "./followed-promise.js";
import { captureTrace } from "./promise-origin.js";

/** The limit after each `waitFor`. A wait that a later promise uses counts as needed. */
const MAX_FOLLOWED_PROMISES = 2_000;
/** The call of all hooks, the `then` of the language, that of the wait, and the combinator. */
const STACK_FRAMES = 4;

type Followed = FollowedPromise<StepAttempt | undefined>;

interface WaitingStep {
	readonly waits: Set<FollowedPromise>;
	left: number;
	previous?: FollowedPromise;
}

const steps = new Map<StepAttempt | undefined, WaitingStep>();
const known = createAttached<Promise<unknown>, Followed>();
let stopHooks = (): void => undefined;

/** Takes the result of `waitFor`. Returns undefined outside of a running step. */
export function watchInStep(result: Promise<unknown>): FollowedPromise | undefined {
	const attempt = StepAttempt.find();
	if (attempt === undefined || attempt.isOver || findCurrentTask()?.aborted) return undefined;
	if (steps.size === 0) stopHooks = promiseHooks.createHook({ init, settled }) as () => void;
	const wait = new FollowedPromise(attempt);
	known.set(result, wait);
	steps.set(attempt, { waits: (steps.get(attempt)?.waits ?? new Set()).add(wait), left: MAX_FOLLOWED_PROMISES });
	attempt.onEnd = () => stopFollowing(attempt);
	// The hooks slow down the whole thread, and a wait that the step awaits directly cannot lose.
	nextTurn(() => {
		wait.isNeeded ||= wait.users?.some(({ origin }) => origin.kind === "async") === true;
		if (wait.isNeeded) forgetWait(wait);
	});
	return wait;
}

function init(promise: Promise<unknown>, parent: Promise<unknown> | undefined): void {
	const attempt = StepAttempt.find();
	const step = steps.get(attempt);
	const used = known.get(parent);
	if (step === undefined || step.left === 0) {
		used?.use(undefined);
		return;
	}
	const tracked = new FollowedPromise(attempt, captureTrace(init, STACK_FRAMES), parent !== undefined);
	known.set(promise, tracked);
	tracked.link(used, step.previous);
	step.previous = tracked;
	step.left -= 1;
	used?.use(tracked);
}

function settled(promise: Promise<unknown>): void {
	const tracked = known.get(promise);
	if (tracked === undefined) return;
	tracked.settle();
	if (tracked.onSeen === undefined) forgetWait(tracked);
}

/** Does nothing for a wait outside of steps. */
export function forgetWait(tracked: FollowedPromise): void {
	const attempt = tracked.owner as Followed["owner"];
	const waits = steps.get(attempt)?.waits;
	if (waits?.delete(tracked) && waits.size === 0) stopFollowing(attempt);
}

function stopFollowing(attempt: StepAttempt | undefined): void {
	if (steps.delete(attempt) && steps.size === 0) stopHooks();
}
