/** Lets the work of an actor outlive the abort of the message that has started it. Once the actor has ended, such work is aborted as usual. */
import { findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import { ActorTurn } from "./actor-cell.js";

const liveTurnOf = (task: RunningTask | undefined): ActorTurn | undefined =>
	task?.heir instanceof ActorTurn && task.heir.cell.outcome === undefined ? task.heir : undefined;

/**
 * For tells and topic values. Nobody has to await them, so an abort would lose them unnoticed.
 * @param node where the message goes, if it has nothing to wait for
 */
export function outliveAbort<T>(send: () => T, node?: string): T {
	const task = findCurrentTask();
	return liveTurnOf(task) === undefined ? send() : task!.detached(send, node === task!.node);
}

/** For requests to the store. A reader that leaves aborts its stream, whose `finally` must still be able to save. */
export function outliveReader<T>(request: () => T): T {
	const task = findCurrentTask();
	return task?.aborted === true && liveTurnOf(task)?.isStream === true ? task.detached(request) : request();
}
