/** Counts the evictions of a call, which do not use up its `retries`. */
import type { SkeinError } from "@skein/kernel";
import type { OutgoingCall } from "./outgoing-call.js";

/** A task may cause the termination of its own thread in each attempt, through a nested call that is killed or never stops. */
const MAX_TERMINATIONS = 10;

/** Returns false if the attempt counts as an ordinary loss instead. */
export function countEviction(call: OutgoingCall, { details }: SkeinError): boolean {
	const extras = call.ownExtras();
	if (details.isThreadTerminated === true) {
		if (extras.terminations === MAX_TERMINATIONS) return false;
		extras.terminations += 1;
	}
	extras.evictions += 1;
	return true;
}
