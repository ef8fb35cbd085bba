/** Reports the error of a `tell` on the node of its actor, because no caller waits for it. */
import { errorMessage, isSkeinError } from "@skein/kernel";
import { type ActorClass, requireActor } from "@skein/registry";
import type { RunningTask } from "@skein/runtime/seam";
import type { MessageHead } from "./actor-call.js";
import type { ActorTurn } from "./actor-cell.js";
import { reportDroppedTell } from "./pending-tells.js";

export function reportTellFailure(of: ActorClass, task: RunningTask, head: MessageHead, error: unknown): void {
	const line = describeFailure(of, head, error);
	if (isStartError(task, error)) {
		reportDroppedTell(task, line);
		return;
	}
	task.log(line);
	// The shutdown has kept the method from finishing, and the exit code must say so.
	if (isSkeinError(error, "SKEIN_NODE_DRAINING")) reportDroppedTell(task);
}

/** Whether the message has got the error of `onStart`, and so has not run. */
function isStartError({ heir }: RunningTask, error: unknown): boolean {
	const { outcome, hasHandledMessage } = (heir as ActorTurn).cell;
	return !hasHandledMessage && outcome?.reason === "crashed" && outcome.error === error;
}

export const describeFailure = (of: ActorClass, [, , method]: MessageHead, error: unknown): string =>
	`${requireActor(of).id}: ${method}: ${errorMessage(error)} (no caller is waiting for the reply)`;
