/** What a thread records of each call that it has made, until the call has an outcome. */
import { type Frame, NO_CALL } from "@skein/kernel";
import type { RunningTask } from "@skein/pool/thread";
import type { CallFailure, OutgoingCall } from "../call/outgoing-call.js";

/** Stands for the parent of a call to the node if that is a direct task, whose id the node does not know. */
export const OF_DIRECT_TASK: number = NO_CALL - 1;

/** The thread's caller, as its calls see it. */
export interface CallSettler {
	readonly origin: number;
	start(call: OutgoingCall, args: readonly unknown[]): void;
	abort(call: OutgoingCall): void;
	/** Gets the reply of a call, or a frame of one of its streams. */
	receive(call: OutgoingCall, frame: Frame): void;
	/** Ends a tell that has arrived. */
	succeed(call: OutgoingCall): void;
	fail(call: OutgoingCall, failure: CallFailure): void;
}

/** The path of a call that does not pass through the node. */
export interface DirectRoute {
	/** Called when the call is aborted or killed, and before it fails at its deadline. */
	stop(reason: "abort" | "kill" | "deadline"): void;
	/** Passes a frame of a stream to the task. */
	send(frame: Frame): void;
}

export class TaskCall {
	readonly call: OutgoingCall;
	/** Set if this thread, and not the node, has to abort the call together with the task that has made it. */
	parent: RunningTask | undefined = undefined;
	/** Undefined if the node has the call. */
	route: DirectRoute | undefined = undefined;
	/** Tells the task that it no longer waits for this call. */
	resume: (() => void) | undefined;
	/** Called with the first frame that the callee sends, or else at the end. */
	onArrived: (() => void) | undefined = undefined;
	readonly #caller: CallSettler;

	constructor(call: OutgoingCall, caller: CallSettler, resume: (() => void) | undefined) {
		this.call = call;
		this.#caller = caller;
		this.resume = resume;
	}

	/** From now on the call is aborted with this task. */
	attach(parent: RunningTask | undefined): void {
		if (parent === undefined || parent.isOver || this.call.extras.detached) return;
		this.parent = parent;
		parent.children ??= new Set();
		parent.children.add(this);
	}

	detach(): void {
		this.parent?.children?.delete(this);
		this.parent = undefined;
	}

	abort(): void {
		if (!this.call.abortAsked) this.#caller.abort(this.call);
	}

	arrived(): void {
		this.onArrived?.();
		this.onArrived = undefined;
	}

	/** Called when the caller has an outcome. Idempotent. */
	ended(): void {
		this.detach();
		this.resume?.();
	}
}
