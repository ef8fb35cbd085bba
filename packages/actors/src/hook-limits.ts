/** Applies the time limits of an actor's class to code that no caller waits for: `onStart` and the disposer. */
import { isThenable, SkeinError } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import { runWithin, toPromise } from "./message-limits.js";

export interface HookLimits {
	/** The subject of the error message, such as `the disposer`. */
	readonly what: string;
	/** The milliseconds until the task's signal fires. 0 means no limit. */
	readonly timeout: number;
	/** The milliseconds that the hook has to stop after that. */
	readonly stopGrace: number;
	/** The end of the error message. */
	readonly advice?: string;
}

/**
 * Runs `body` in the task, and settles as it does.
 * @throws SKEIN_TASK_DEADLINE if it is still running after the timeout and the grace period. Nothing can stop it then
 */
export async function runHook(task: RunningTask, limits: HookLimits, body: () => unknown): Promise<void> {
	const { timeout } = limits;
	const run = (): unknown => toPromise(body());
	const result = task.enter(() => (timeout === 0 ? run() : runWithin(task, timeout, run)));
	if (isThenable(result)) await waitWithin(task, limits, result);
}

/** Like `runHook`, for work that has started already and whose signal is not ours to fire. */
export function waitWithin(
	{ clock }: RunningTask,
	{ what, timeout, stopGrace, advice = "" }: HookLimits,
	work: PromiseLike<unknown>,
): PromiseLike<unknown> {
	if (timeout === 0) return work;
	return new Promise((resolve, reject) => {
		const timer = clock.schedule(timeout + stopGrace, () => {
			const message = `${what} is still running after the timeout of ${timeout} ms and the grace period of ${stopGrace} ms${advice}`;
			reject(new SkeinError("SKEIN_TASK_DEADLINE", message));
		});
		work.then(resolve, reject).then(() => timer.cancel());
	});
}
