/** Reports the error of a `tell` on the node of its actor, because no caller waits for it. */
import { errorMessage, isSkeinError } from "@skein/kernel";
import { type ActorClass, requireActor } from "@skein/registry";
import type { RunningTask } from "@skein/runtime/seam";
import type { MessageHead } from "./actor-call.js";
import type { ActorTurn } from "./actor-cell.js";
import { reportDroppedTell } from "./pending-tells.js";

/** For an error that was thrown at once. @throws it if the actor is gone, so that the caller looks for it elsewhere */
export function reportEarlyFailure(of: ActorClass, task: RunningTask, head: MessageHead, error: unknown): void {
	if (isGone(head, error)) throw error;
	if (isSkeinError(error, "SKEIN_ACTOR_MAILBOX_FULL")) reportDroppedTell(task, describeFailure(of, head, error));
	else task.log(describeFailure(of, head, error));
}

/** For a rejection, which comes after the caller was told that the message is accepted. */
export function reportLateFailure(of: ActorClass, task: RunningTask, head: MessageHead, error: unknown): void {
	// The actor may have ended while the message waited.
	if (isGone(head, error)) reportDroppedTell(task);
	else if (isStartError(task, error)) reportDroppedTell(task, describeFailure(of, head, error));
	else {
		task.log(describeFailure(of, head, error));
		// The shutdown has kept the method from finishing, and the exit code must say so.
		if (isSkeinError(error, "SKEIN_NODE_DRAINING")) reportDroppedTell(task);
	}
}

const isGone = ([, actor]: MessageHead, error: unknown): boolean =>
	isSkeinError(error, "SKEIN_ACTOR_GONE") && error.details.actor === actor;

/** Whether the message has got the error of `onStart`, and so has not run. */
function isStartError({ heir }: RunningTask, error: unknown): boolean {
	const { outcome, hasHandledMessage } = (heir as ActorTurn).cell;
	return !hasHandledMessage && outcome?.reason === "crashed" && outcome.error === error;
}

const describeFailure = (of: ActorClass, [, , method]: MessageHead, error: unknown): string =>
	`${requireActor(of).id}: ${method}: ${errorMessage(error)} (no caller is waiting for the reply)`;
