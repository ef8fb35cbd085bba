/** Says which failed attempts of steps do not count, because a shutdown has made them fail (R5, R6). */
import { isSkeinError } from "@skein/kernel";
import { spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import type { StepAttempt } from "../step-attempt.js";
import type { Execution } from "./execution.js";

/** For each step. A function that has stored such an error may throw it at every call. */
const MAX_INTERRUPTIONS = 5;
/** How long the other steps of an interrupted run may take. They have got their signals, as at a shutdown. */
export const INTERRUPTED_GRACE_MS = 30_000;

export class StepInterruptions {
	#counts: Map<string, number> | undefined;

	/** Returns true, and counts the attempt, if its step may run again without a retry. */
	allowsFreeRetry({ name, hasMadeCall, usesJournal }: StepAttempt, error: unknown): boolean {
		if (!hasMadeCall || usesJournal || !hasStoppedAtShutdown(error)) return false;
		const count = (this.#counts?.get(name) ?? 0) + 1;
		this.#counts = (this.#counts ?? new Map<string, number>()).set(name, count);
		return count <= MAX_INTERRUPTIONS;
	}
}

/**
 * Fires the task's signal now, as the end of the grace period would, if its node is stopping or cordoned, or if another node has stopped
 * since the function began. A replay begins later, so the same stop does not interrupt it again. Returns whether it has fired.
 */
export async function interruptIfLeaving({ task, facts, begunAt }: Execution): Promise<boolean> {
	const ask = () => spawnBlocking(durableCalls.isNodeLeaving, facts.cordons ?? 0, facts.stops ?? 0, begunAt);
	const isLeaving = await task.detached(ask).outcome();
	// A node that does not respond has closed.
	if (task.isInterrupted || (isLeaving.status === "ok" && !isLeaving.value)) return false;
	task.hurry();
	return true;
}

const hasStoppedAtShutdown = (error: unknown): boolean =>
	isSkeinError(error, "SKEIN_TASK_LOST") &&
	isSkeinError(error.cause, "SKEIN_TASK_EVICTED") &&
	error.cause.details.hasStopped === true;
