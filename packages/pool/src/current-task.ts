/** Finds the task that runs the calling code. */
import { SkeinError } from "@skein/kernel";
import { currentTaskStore, type RunningTask } from "./thread/running-task.js";
import type { CurrentTask } from "./thread/task-roles.js";

/**
 * Returns the context of the running task: its id, node, abort signal and progress reporting. It works anywhere in a
 * spawned function, also after an `await`.
 *
 * @throws SKEIN_TASK_NONE outside a distributed function that was spawned
 */
export function currentTask(): CurrentTask {
	const task = findCurrentTask();
	if (task === undefined) {
		throw new SkeinError(
			"SKEIN_TASK_NONE",
			"currentTask() was called outside of a task; it works only inside a spawned function",
		);
	}
	return task.chunk?.itemTask() ?? task;
}

export const findCurrentTask = (): RunningTask | undefined => currentTaskStore.getStore();

/** For cleanup, whose calls must be made even if the current task was aborted. */
export const despiteAbort = <T>(work: () => T): T =>
	findCurrentTask()?.aborted === true ? currentTaskStore.run(undefined as never, work) : work();
