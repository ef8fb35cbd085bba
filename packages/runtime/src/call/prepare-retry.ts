/** Prepares a call for its next attempt after a loss. */
import { isSkeinError, warnOnce } from "@skein/kernel";
import type { OutgoingCall } from "./outgoing-call.js";

/** A task may cause the termination of its own thread in each attempt, through a nested call that is killed or never stops. */
const WARN_AFTER_TERMINATIONS = 10;

/** An eviction does not use up the `retries` of the call. */
export function prepareRetry(call: OutgoingCall, error: Error, mayHaveRun: boolean): void {
	call.nextAttempt();
	call.retreat();
	const extras = call.ownExtras();
	extras.mayHaveRun ||= mayHaveRun;
	if (!isSkeinError(error, "SKEIN_TASK_EVICTED")) return;
	extras.evictions += 1;
	if (error.details.isThreadTerminated !== true) return;
	extras.terminations += 1;
	if (extras.terminations !== WARN_AFTER_TERMINATIONS) return;
	const { id } = call.entry;
	const advice =
		"If its own nested call causes that, it is retried until its timeout; let that call stop at its signal";
	warnOnce(
		`a call of ${id} was retried ${extras.terminations} times, last when ${error.message}. ${advice}`,
		error.code,
		id,
	);
}
