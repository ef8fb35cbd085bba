/**
 * Says which task a thread runs, for the case that the task blocks the thread and the node wants to know which one it
 * is. The node's question interrupts the task, see `overdue-tasks.ts`.
 */
import { threadId } from "node:worker_threads";
import { type Clock, setGlobalFlag } from "@skein/kernel";
import { currentTaskStore } from "./running-task.js";

export interface BlockingTask {
	readonly thread: number;
	/** The number that the pool gave the call. Absent if the code that runs belongs to no task. */
	readonly call?: number | undefined;
	/** Since how many milliseconds the call has its answer although its function goes on. Absent if this is not so. */
	readonly left?: number | undefined;
}

const KEY = "skein.blocking-task";

/** The expression that the node evaluates in the thread. */
export const QUESTION: string = `globalThis[Symbol.for("${KEY}")]?.()`;

export function tellBlockingTask(clock: Clock): void {
	setGlobalFlag(KEY, (): BlockingTask => {
		const task = currentTaskStore.getStore();
		const left = task?.leftAt === undefined ? undefined : clock.now() - task.leftAt;
		return { thread: threadId, call: task?.call, left };
	});
}
