/** Says which failed attempts of steps do not count, because another node has shut down during their call (R5). */
import { isSkeinError } from "@skein/kernel";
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

const hasStoppedAtShutdown = (error: unknown): boolean =>
	isSkeinError(error, "SKEIN_TASK_LOST") &&
	isSkeinError(error.cause, "SKEIN_TASK_EVICTED") &&
	error.cause.details.hasStopped === true;
