/**
 * Reports which task a thread is running, so that the node can identify a task that blocks the thread. The node's query interrupts the
 * task; see `overdue-tasks.ts`.
 */
import { threadId } from "node:worker_threads";
import { type Clock, setGlobalFlag } from "@skein/kernel";
import { currentTaskStore } from "./running-task.js";

export interface BlockingTask {
	readonly thread: number;
	/** The id that the pool gave the call. Absent if the code that runs belongs to no task. */
	readonly call?: number | undefined;
	/** For how many milliseconds the task has been abandoned. Absent if it is not. */
	readonly left?: number | undefined;
	/** True if it is the task of a direct call, and its grace period or that of a direct task above it is over. */
	readonly isOverdue?: boolean;
}

const KEY = "skein.blocking-task";

/** The expression that the node evaluates in the thread. */
export const BLOCKING_TASK_QUERY: string = `globalThis[Symbol.for("${KEY}")]?.()`;

export function exposeBlockingTask(clock: Clock): void {
	setGlobalFlag(KEY, (): BlockingTask => {
		const task = currentTaskStore.getStore();
		const left = task?.leftAt === undefined ? undefined : clock.now() - task.leftAt;
		// The node knows neither the task nor the direct ones above it, with which it is aborted.
		let isOverdue = false;
		for (let origin = task?.direct; origin !== undefined; origin = origin.parent?.direct)
			isOverdue ||= origin.overdueAt <= clock.now();
		return { thread: threadId, call: task?.root, left, isOverdue };
	});
}
