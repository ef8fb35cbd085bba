/** What a running task gets from its thread and from its call. */
import type { Clock, Frame } from "@skein/kernel";
import type { CallerTable } from "../ring/caller-table.js";
import type { LocalValues } from "./local-values.js";

/** What tasks need from the thread that they run in. */
export interface TaskHost<Task> {
	readonly node: string;
	/** Identifies the thread. Undefined for the tasks of services. */
	readonly origin?: number | undefined;
	/** @internal */
	readonly callers?: CallerTable | undefined;
	readonly clock: Clock;
	/** The owner of the tasks, if they do not run in a worker thread of a node. */
	readonly owner?: unknown;
	/** Whether the functions ask for their task only before their first await. */
	readonly asksAtOnce: boolean;
	/** True if the calls have not passed through the node, which does not know their ids. */
	readonly isDirect?: boolean | undefined;
	/** Undefined if the tasks get the `threadLocal` values of the thread itself. */
	readonly localValues?: LocalValues | undefined;
	/** Sends a frame of a stream to the caller. It is sent at once, because the task may take long afterwards. */
	send(frame: Frame): void;
	/** Called when the task has failed although its function continues. */
	fail(task: Task, error: unknown): void;
	/** Completes the call of a durable run, and leaves its function as it is. */
	suspend(task: Task, reason: unknown): void;
	/** Counts abandoned tasks: their calls have settled, but their functions still run. */
	countLeft(change: 1 | -1): void;
}

export interface TaskIdentity {
	readonly call: number;
	/** The id of the task's function. */
	readonly function: string;
	readonly origin: number;
	readonly sequence: number;
	readonly attempt: number;
	readonly remaining: number;
	/** When the task arrived, by the thread's clock. */
	readonly since: number;
}

/** The caller's side of a direct call. */
export interface DirectOrigin<Task> {
	/** The task of this thread with which the call is aborted. */
	readonly parent: Task | undefined;
	/** When the grace period of the task is over, by the thread's clock. Infinity if nothing has asked it to stop, or will. */
	overdueAt: number;
	/** Set if the caller is in another thread, and so can stop the call while the task blocks this one. */
	isStopped?(): boolean;
}
