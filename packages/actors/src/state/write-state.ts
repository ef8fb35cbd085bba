/** Sends the record of an actor to the store. A write that has started is not aborted with its message, because the store would complete it anyway. */
import { callHere, findCurrentTask } from "@skein/runtime/seam";
import type { Identity } from "../identity/identity.js";
import { deleteState, saveState } from "./state-calls.js";

/**
 * Resolves like `saveState`. If the task has been aborted or is out of time already, this fails like any other call.
 * @param record undefined deletes the state
 */
export function writeState(
	name: string,
	record: Uint8Array | undefined,
	revision: number,
): PromiseLike<number | undefined> {
	const write = () =>
		record === undefined
			? callHere().spawnFn(deleteState, name, revision)
			: callHere().spawnFn(saveState, name, record, revision);
	const task = findCurrentTask()!;
	if (task.aborted || (!task.isOver && task.left(task.clock.now()) <= 0)) return write();
	const own = task.successor();
	own.trace = task.trace;
	return own.enter(write);
}

export const isSame = (one: Uint8Array | undefined, other: Uint8Array | undefined): boolean =>
	one === undefined || other === undefined ? one === other : Buffer.compare(one, other) === 0;

export function warnOfLateSave({ entry, key }: Identity): void {
	const message = `${entry} "${key}" saves its state after it has ended, so its next activation may respond from an earlier state. Use currentActor().after() or every() instead of Node's timers, and save in the disposer`;
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_ACTOR_GONE" });
}
