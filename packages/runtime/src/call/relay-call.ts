/** A call that was made by a task on one of this node's threads. Its outcome goes back to that thread as bytes. */
import {
	type Abortable,
	bareFrame,
	CancelCause,
	type Frame,
	FrameKind,
	formatTaskId,
	frameKind,
	isSkeinError,
	LostCause,
	type ResourceAmounts,
	SkeinError,
	setFrameCall,
	type UpcallOrigin,
} from "@skein/kernel";
import { confirmTell, failureFrame } from "@skein/pool";
import type { RegisteredFunction } from "@skein/registry";
import type { CallPlan } from "./call-plan.js";
import type { GangMember } from "./gang.js";
import { isTell } from "./is-tell.js";
import type { PlanOverrides } from "./merge-options.js";
import { type CallFailure, OutgoingCall } from "./outgoing-call.js";
import type { Copies } from "./prefer-copies.js";

/** The options with which a thread makes a call, in addition to those of the function. */
export interface RelayOptions extends PlanOverrides {
	/** Set for a member of a gang. */
	readonly member?: GangMember;
	/** Which nodes have data of the arguments. */
	readonly copies?: Copies;
}

/** A task that holds resources of its node. */
export interface Holder {
	/** The id of its function. */
	readonly function: string;
	readonly amounts: ResourceAmounts;
	/** The nearest task above it that also holds resources. */
	readonly above: Holder | undefined;
}

/** The thread that has made a call, and that gets its outcome. */
export interface Relay {
	readonly origin: UpcallOrigin;
	/** The thread's own id for the call. */
	readonly originCall: number;
	onOver(call: RelayCall): void;
}

export class RelayCall extends OutgoingCall {
	/** The task that made the call, or the nearest one above it, that holds resources. */
	maker: Holder | undefined;
	/** False if a service has made the call, or if its task had ended before and belongs to no live actor. @internal */
	isOfTask = false;
	readonly origin: UpcallOrigin;
	/** The thread's own id for the call. */
	readonly originCall: number;
	/** The calls that are aborted together with this one, unless it is detached. */
	siblings: ChildCalls | undefined;
	readonly #onOver: (call: RelayCall) => void;

	constructor(entry: RegisteredFunction, plan: CallPlan, { origin, originCall, onOver }: Relay) {
		super(entry, plan);
		this.origin = origin;
		this.originCall = originCall;
		this.#onOver = onOver;
	}

	/** @internal */
	override get isNested(): boolean {
		return this.isOfTask && this.to === undefined;
	}

	override onStream(frame: Frame): void {
		setFrameCall(frame.view, frame.start, this.originCall);
		this.origin.send(frame);
	}

	settleReply(reply: Frame): void {
		if (this.abortAsked) {
			this.settleFailure({ kind: "cancelled", deadline: false });
			return;
		}
		this.#end();
		if (isTell(this) && frameKind(reply.view, reply.start) === FrameKind.ok) confirmTell(this.origin);
		setFrameCall(reply.view, reply.start, this.originCall);
		this.origin.send(reply);
	}

	settleFailure(failure: CallFailure): void {
		this.#end();
		this.origin.send(this.#frame(failure));
	}

	#end(): void {
		this.finish();
		this.siblings?.delete(this);
		this.#onOver(this);
	}

	#frame(failure: CallFailure): Frame {
		if (failure.kind === "lost") {
			const cause = failure.mayHaveRun ? LostCause.mayHaveRun : LostCause.neverBegan;
			return failureFrame(FrameKind.lost, asSkeinError(failure.error), this.originCall, cause);
		}
		// This notifies the thread that the call did not start. An error of the function would not.
		if (failure.kind === "unplaced")
			return failureFrame(FrameKind.refused, asSkeinError(failure.error), this.originCall);
		return bareFrame(FrameKind.cancelled, this.originCall, failure.deadline ? CancelCause.deadline : CancelCause.abort);
	}
}

const asSkeinError = (error: Error): SkeinError =>
	isSkeinError(error) ? error : new SkeinError("SKEIN_TASK_LOST", error.message, { cause: error });

/** The unfinished calls that one task has made. They are aborted with it, on whatever nodes they run. */
export class ChildCalls implements Abortable {
	readonly #calls = new Set<OutgoingCall>();
	readonly #abort: (call: OutgoingCall) => void;

	constructor(abort: (call: OutgoingCall) => void) {
		this.#abort = abort;
	}

	add(call: OutgoingCall): void {
		this.#calls.add(call);
	}

	/** Called when a call has ended or was detached. */
	delete(call: OutgoingCall): void {
		this.#calls.delete(call);
	}

	all(): readonly OutgoingCall[] {
		return [...this.#calls];
	}

	abort(): void {
		for (const call of this.#calls) this.#abort(call);
	}
}

/**
 * The task id of a dispatcher's call. Its handle and the task itself report the same id.
 * @param origin that of the runtime's own calls; a dispatcher also has the calls of its threads' tasks
 */
export const taskIdOf = (call: OutgoingCall, origin: number): string =>
	formatTaskId(call instanceof RelayCall ? call.origin.origin : origin, call.sequence);
