/** Says which failed attempts of steps do not count, because a shutdown has made them fail (R5, R6). */
import { isSkeinError } from "@skein/kernel";
import { type RunningTask, spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import type { StepAttempt } from "../step-attempt.js";

/** For each step. A function that has stored such an error may throw it at every call. */
const MAX_INTERRUPTIONS = 5;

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

/** Fires the task's signal now if its node is stopping or cordoned, as the end of the grace period would. */
export async function interruptIfLeaving(task: RunningTask, cordons = 0): Promise<void> {
	const isLeaving = await task.detached(() => spawnBlocking(durableCalls.isNodeLeaving, cordons)).outcome();
	// A node that does not respond has closed.
	if (isLeaving.status !== "ok" || isLeaving.value) task.hurry();
}

const hasStoppedAtShutdown = (error: unknown): boolean =>
	isSkeinError(error, "SKEIN_TASK_LOST") &&
	isSkeinError(error.cause, "SKEIN_TASK_EVICTED") &&
	error.cause.details.hasStopped === true;
