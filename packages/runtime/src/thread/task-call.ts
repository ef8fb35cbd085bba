/** What a thread records of each call that it has made, until the call has an outcome. */
import { type Frame, NO_CALL, SkeinError, setFrameOrigin } from "@skein/kernel";
import { type RunningTask, type TaskOwner, type TaskWaits, waitsOf } from "@skein/pool/thread";
import { isTell } from "../call/is-tell.js";
import type { CallFailure, OutgoingCall } from "../call/outgoing-call.js";

/**
 * Stands for a parent that a draining node may wait for, but whose id it does not know: a direct task, a timer or hook of an actor, or
 * the task behind code without an async context, such as the recomputation of a kept result.
 */
const UNKNOWN_PARENT: number = NO_CALL - 1;

/** The thread's caller, as its calls see it. */
export interface CallSettler {
	readonly origin: number;
	start(call: OutgoingCall, args: readonly unknown[]): void;
	abort(call: OutgoingCall): void;
	/** Passes a frame of a stream to the task of the call. */
	send(call: OutgoingCall, frame: Frame): void;
	/** Gets the reply of a call, or a frame of one of its streams. */
	receive(call: OutgoingCall, frame: Frame): void;
	/** Ends a call whose result needs no decoding. */
	succeed(call: OutgoingCall, value?: unknown): void;
	fail(call: OutgoingCall, failure: CallFailure): void;
}

/** The path of a call that does not pass through the node. */
export interface DirectRoute {
	/** Called when the call is aborted or killed, and before it fails at its deadline. */
	stop(reason: "abort" | "kill" | "deadline"): void;
	/** Passes a frame of a stream to the task. */
	send(frame: Frame): void;
	/** From now on the call outlives the thread of its caller. */
	detach?(): void;
	/** The rest is for a call that the node may still get. Each of them clears the `route` of its record if the node has it. */
	refresh?(): void;
	/** From now on the node cannot take the call, which must be stopped next. */
	pin?(): void;
	/** Gives the call to the node unless it has started. */
	relay?(): void;
}

export class TaskCall {
	readonly call: OutgoingCall;
	/** Set if this thread, and not the node, has to abort the call together with the task that has made it. */
	parent: RunningTask | undefined = undefined;
	/** Its index among the `children` of that task. */
	position = 0;
	/** Undefined if the node has the call. */
	route: DirectRoute | undefined = undefined;
	/** Called with the first frame that the callee sends, or else at the end. */
	onArrived: (() => void) | undefined = undefined;
	#countedIn: { relayed: number } | undefined = undefined;
	/** Set while the task that has made the call counts as waiting for it. */
	#waits: TaskWaits | undefined;
	readonly #caller: CallSettler;
	readonly #owner: TaskOwner | undefined;

	/** @param maker the task that makes the call. A direct one takes no slot of the node, which a wait would free */
	constructor(call: OutgoingCall, caller: CallSettler, maker: RunningTask | undefined) {
		this.call = call;
		this.#caller = caller;
		this.#waits = maker?.direct === undefined ? waitsOf(maker) : undefined;
		this.#waits?.change(1);
		this.#owner = maker?.heir;
		this.#owner?.onCall?.();
	}

	/** Whether a finished program waits for the call before it stops its actors. */
	get holdsProgram(): boolean {
		return !this.call.plan.background && !(this.#owner?.isKeyed === true && isTell(this.call));
	}

	/** From now on the call is aborted with this task. */
	attach(parent: RunningTask | undefined): void {
		if (parent === undefined || parent.isOver || this.parent !== undefined || this.call.extras.detached) return;
		this.parent = parent;
		parent.children ??= [];
		this.position = parent.children.push(this) - 1;
	}

	/** Writes into the frame for the node which task has made the call. If the node does not know that task, the call is attached to it. */
	nameParent({ view, start }: Frame, parent: RunningTask | undefined): void {
		const isOfDirect = parent?.direct !== undefined;
		if (isOfDirect) this.attach(parent);
		const isUnknown = parent === undefined || isOfDirect || (parent.isOver && parent.heir?.isAlive === true);
		setFrameOrigin(view, start, isUnknown ? UNKNOWN_PARENT : parent.isOver ? NO_CALL : parent.call);
	}

	/** Counts the call there until it has ended. */
	countIn(siblings: { relayed: number }): void {
		siblings.relayed += 1;
		this.#countedIn = siblings;
	}

	detach(): void {
		if (this.parent === undefined) return;
		const siblings = this.parent.children!;
		const last = siblings.pop()!;
		last.position = this.position;
		if (last !== this) siblings[this.position] = last;
		this.parent = undefined;
	}

	abort(): void {
		if (this.parent !== undefined && !this.call.abortAsked) this.#caller.abort(this.call);
	}

	arrived(): void {
		this.onArrived?.();
		this.onArrived = undefined;
	}

	/** Called when the caller has an outcome. Idempotent. */
	ended(): void {
		this.detach();
		this.#waits?.change(-1);
		this.#waits = undefined;
		if (this.#countedIn !== undefined) this.#countedIn.relayed -= 1;
		this.#countedIn = undefined;
	}
}

/** Returns false if the task has no time left or was aborted, or no node is left for the call. The call has then ended. */
export function inherit(call: OutgoingCall, parent: RunningTask, now: number): boolean {
	if (parent.unschedulable !== undefined && call.to === undefined && !call.plan.local && !call.plan.waitForNodes) {
		const error = new SkeinError("SKEIN_NODE_DRAINING", `${call.entry.id} cannot run: ${parent.unschedulable}`);
		call.settleFailure({ kind: "unplaced", error });
		return false;
	}
	// It was done in time. What continues after it, such as a timer or a search that others wait for, has no deadline.
	if (parent.isOver && !parent.aborted) return true;
	const left = parent.left(now);
	if (call.timeout === 0 || left < call.timeout) call.timeout = Number.isFinite(left) ? left : 0;
	if (left > 0 && !parent.aborted) return true;
	call.settleFailure({ kind: "cancelled", deadline: !parent.aborted });
	return false;
}
