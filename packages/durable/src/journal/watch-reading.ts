/**
 * Finds out whether a step gets a signal. Its promises from before the `waitFor` are not followed, so they do not show that. But V8's
 * async stack says whether a step awaits the running code, and it ends at a race that is decided.
 */
import { promiseHooks } from "node:v8";
import { afterMicrotasks } from "@skein/kernel";
import { findCurrentTask } from "@skein/runtime/seam";
import { endOfStep, type StepAttempt } from "../step-attempt.js";
import { OwnWork } from "./own-work.js";
import { isAwaitedBy } from "./promise-origin.js";
import type { WaitHost } from "./wait-host.js";

/**
 * Called before the promise of the wait is settled. Returns a function that ends the watch.
 * @param onRead is called if what follows from the signal lets one of the steps continue, or if a promise that it has settled is used later
 */
export function watchReading(execution: WaitHost, steps: readonly StepAttempt[], onRead: () => void): () => void {
	/** The promises that code which follows from the signal has created, and those that it has settled. */
	const [created, settled] = [new WeakSet<object>(), new WeakSet<object>()];
	/** True from the signal, or from a callback of a promise in `created`, until the microtasks have run. */
	let follows = false;
	/** The stack of such a callback ends where that of its creator did, so it is not read. */
	let isInCreated = false;
	const follow = (): void => {
		follows = true;
		OwnWork.outside(() => afterMicrotasks(() => (follows = false)));
	};
	const note = (promises: WeakSet<object>, promise: object): void => {
		if (findCurrentTask()?.fence?.run !== execution.run) return;
		promises.add(promise);
		if (!isInCreated && isAwaitedBy(endOfStep)) onRead();
	};
	OwnWork.outside(() => {
		for (const attempt of steps) attempt.markEnd();
	});
	follow();
	const stop = promiseHooks.createHook({
		init(promise, parent) {
			if (follows) note(created, promise);
			else if (execution.task.isOver || steps.every(({ isOver }) => isOver)) stop();
			else if (settled.has(parent)) onRead();
		},
		settled(promise) {
			if (follows) note(settled, promise);
		},
		before(promise) {
			isInCreated = created.has(promise);
			if (isInCreated && !follows) follow();
		},
		after() {
			isInCreated = false;
		},
	}) as () => void;
	return stop;
}
