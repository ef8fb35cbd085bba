/** Fields that few calls use. All other calls share one record with the defaults, so they pay for only one field. */
import type { ResourceHold } from "@skein/cluster";
import type { CallSpan, Explanation } from "@skein/kernel";
import type { CallContext } from "@skein/pool/thread";
import type { Gang } from "./gang.js";

/** The move of a call from a busy node to an idle one. */
export interface Move {
	readonly from: string;
	readonly to: string;
	/** `asked`: its node has not responded yet. `declined`: the call stays there. `moved`: it was sent to `to`. */
	readonly state: "asked" | "declined" | "moved";
	readonly mayMoveAgain: boolean;
}

export class CallExtras<Call> {
	/** How often a node has refused to admit the call. */
	refusals = 0;
	/** How many attempts a node has ended by its own decision. They do not count as retries. */
	evictions = 0;
	/** How many of its tasks were in a thread that was terminated. @internal */
	terminations = 0;
	/** True if an earlier attempt may have begun. @internal */
	mayHaveRun = false;
	/** True if the call continues when the task or program that made it has ended. */
	detached = false;
	/** True if the result is to stay on the node that runs the call. */
	isKept = false;
	/** True if a durable run needs its whole result, so that it runs again if it stops at the signal of a shutdown. */
	isForRun = false;
	/** True if the current attempt has sent a report, a log line or a stream value, so it has started. */
	hasSpoken = false;
	/** True if the call has been in the pending queue. */
	hasWaited = false;
	/** @internal True if the call has come back from a node or from its link. */
	hasReturned = false;
	/** Set only while the call waits. It says why. */
	waiting: (() => Explanation) | undefined = undefined;
	/** Undefined if the call is not traced. */
	span: CallSpan | undefined = undefined;
	/** What the caller has in the program's `AsyncLocalStorage` instances. Undefined if it has nothing there. */
	context: CallContext = undefined;
	/** What is reserved for the current attempt. Set only if the call's plan reserves anything. */
	booking: ResourceHold | undefined = undefined;
	/** The gang, for calls that are placed together. */
	gang: Gang<Call> | undefined = undefined;
	/** The last move of the current attempt. */
	move: Move | undefined = undefined;
}
