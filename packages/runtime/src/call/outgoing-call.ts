/**
 * One call, from the spawn to its only outcome. Only its own methods change its state.
 *
 * ```
 * state     the call                                                  who moves it on
 * pending   waits for a node, its arguments or its address            PendingQueue; GangCalls for a gang
 * dialling  waits while its node is dialled                           UnlinkedCalls
 * queued    waits for its turn on a link                              LinkCalls
 * remote    was sent to another node                                  Dispatcher, which gets the reply
 * local     is on this node; `here.phase` says whether it has started   the pool
 * relayed   was made in a worker thread                               ThreadCaller; the node has a RelayCall unless it is direct
 * inDoubt   may have started: its link has ended                        InDoubtCalls
 * returned  has left its node, and its outcome is being decided       Dispatcher; the call itself while it reads its result
 * done      has its outcome
 * ```
 *
 * `abortAsked` can be set in each state. An attempt starts with `enterHere` or `enterLink`, and `retreat` takes a call
 * back to `pending`. So does the `CallMover`, for a call that goes to an idle node.
 *
 * C1  a call is settled exactly once.
 */
import { type Explanation, type Frame, type Link, setFrameAttempt, setFrameCall } from "@skein/kernel";
import type { AdmittedCall } from "@skein/node";
import type { RegisteredFunction } from "@skein/registry";
import type { Address } from "./address.js";
import { CallExtras } from "./call-extras.js";
import type { CallPlan } from "./call-plan.js";
import type { PeerWindow } from "./link-window.js";

export type CallState =
	"pending" | "dialling" | "queued" | "remote" | "local" | "relayed" | "inDoubt" | "returned" | "done";

/** The call as its own methods see it. Others read plain fields, because a getter is one more function for each call. */
type MutableCall = { -readonly [Field in keyof OutgoingCall]: OutgoingCall[Field] };

const NO_EXTRAS = new CallExtras<OutgoingCall>();

export abstract class OutgoingCall {
	/** The call's id in frames. -1 before it has one. */
	call = -1;
	sequence = 0;
	readonly state: CallState = "pending";
	/** The node of the current attempt, or of the last one if the call is done. */
	readonly node: string | undefined;
	/** The record of the current attempt if it is on this node. Otherwise undefined. */
	readonly here: AdmittedCall | undefined;
	/** The link that carries the call, or for which it is queued. */
	readonly link: Link | undefined;
	/** The window of that link, or of the node that is being dialled. */
	readonly window: PeerWindow<OutgoingCall> | undefined;
	/** The call's number among those sent over the link, from 1, modulo 2^32. */
	sentAs = 0;
	readonly attempt: number = 0;
	abortAsked = false;
	/** How many milliseconds the call may take. 0 if there is no limit. */
	timeout: number;
	/** When the call must have ended, by the runtime's clock. 0 if there is no deadline. */
	deadline = 0;
	/** The time at which the call was made. Undefined if that was in this turn. */
	made: Timestamp | undefined = undefined;
	/** The time at which the last node got the call. */
	readonly entered: Timestamp | undefined = undefined;
	/** The bytes of the frame and of its attachments. */
	sent = 0;
	/** The address of the call. A call with an address is never sent elsewhere, and never sent twice. */
	to: Address | undefined;
	/** @internal What a worker thread has recorded of the call, while that is pending there. */
	record: object | undefined = undefined;
	/** Set only if the call has a late address, and arguments that the caller can change. */
	declare lateArguments: { keep(frame: Frame): void } | undefined;
	/** To change one of them, use `ownExtras()`. */
	readonly extras: Readonly<CallExtras<OutgoingCall>> = NO_EXTRAS;
	readonly entry: RegisteredFunction;
	plan: CallPlan;

	constructor(entry: RegisteredFunction, plan: CallPlan) {
		this.entry = entry;
		this.plan = plan;
		this.timeout = plan.timeout;
	}

	/** Waiting calls with a higher priority go first. */
	get priority(): number {
		// The calls of one key keep their order.
		return this.to?.key === undefined ? (this.plan.request.priority ?? 0) : 0;
	}

	/**
	 * The load of its node: 0 for a call that a service handles and that holds nothing, such as one for a kept result.
	 */
	get load(): 0 | 1 {
		return this.entry.service !== undefined && this.plan.amounts === undefined ? 0 : 1;
	}

	/** Whether a task of this node has made the call. It may then run here even while the node drains. @internal */
	get isNested(): boolean {
		return false;
	}

	/** Whether its result or one of its arguments is a stream. */
	get hasStreams(): boolean {
		return false;
	}

	/** Whether the call may run on one node or thread only. */
	get isBound(): boolean {
		return this.plan.local || this.to !== undefined;
	}

	/** Whether the call waits for a link, or for its turn on one. It was not sent. */
	get isQueued(): boolean {
		return this.state === "queued" || this.state === "dialling";
	}

	/** Whether the call has not been given to any node or link. */
	get isUnplaced(): boolean {
		return this.state === "pending" || this.state === "dialling";
	}

	/** Whether a node has got the call, and the call has no outcome yet. It may still wait for a thread there. */
	get isRunning(): boolean {
		return this.state !== "done" && this.state !== "pending" && !this.isQueued;
	}

	/**
	 * Called after the call's link has ended. @param callsRead how many calls the peer has read, according to its last
	 * message; undefined if it did not say
	 */
	mayHaveBegun(callsRead: number | undefined): boolean {
		return !this.isQueued && (callsRead === undefined || ((this.sentAs - callsRead) | 0) <= 0);
	}

	/** Where the program made the call, if that was recorded. */
	get site(): { readonly stack?: string } | undefined {
		return undefined;
	}

	/** The latest report of the task, if this process gets its reports. */
	get reported(): unknown {
		return undefined;
	}

	/** Returns a record that belongs to this call alone. */
	ownExtras(this: MutableCall): CallExtras<OutgoingCall> {
		if (this.extras === NO_EXTRAS) this.extras = new CallExtras();
		return this.extras;
	}

	/** Starts an attempt on this node. */
	enterHere(this: MutableCall, node: string, frame: Frame, now: Timestamp, admitted: AdmittedCall): void {
		this.state = "local";
		this.here = admitted;
		enter(this, node, frame, now);
	}

	/** Starts an attempt on another node. The call is queued until `transmit`. */
	enterLink(this: MutableCall, link: Link, window: PeerWindow<OutgoingCall>, frame: Frame, now: Timestamp): void {
		this.state = "queued";
		this.link = link;
		this.window = window;
		enter(this, window.peer.name, frame, now);
	}

	/** The call waits in this window while its node is dialled. */
	awaitLink(this: MutableCall, window: PeerWindow<OutgoingCall>): void {
		this.state = "dialling";
		this.window = window;
	}

	/** Called when it is the call's turn in its window. */
	transmit(this: MutableCall): void {
		this.state = "remote";
	}

	/** Called when a worker thread gives the call to its node. */
	relay(this: MutableCall): void {
		this.state = "relayed";
	}

	/** Called when the attempt has ended. `node` stays, for messages. */
	leave(this: MutableCall): void {
		this.here = undefined;
		this.link = undefined;
		this.window = undefined;
		if (this.state === "dialling") this.state = "pending";
		else if (this.state !== "pending" && this.state !== "done") this.state = "returned";
	}

	/** Called after `leave` if the link has ended and nobody knows whether the call has started. */
	doubt(this: MutableCall): void {
		this.state = "inDoubt";
	}

	/** Called when the attempt has failed and another one may follow. */
	retreat(this: MutableCall): void {
		this.state = "pending";
		this.node = undefined;
		if (this.entered !== undefined) this.ownExtras().hasReturned = true;
		this.entered = undefined;
		this.here = undefined;
		if (this.extras.move !== undefined) this.ownExtras().move = undefined;
	}

	/** Counts an attempt that was lost. */
	nextAttempt(this: MutableCall): void {
		this.attempt += 1;
	}

	/** Names the node of an earlier attempt again, because the call ends with the loss of that attempt. */
	lostOn(this: MutableCall, node: string | undefined): void {
		this.node = node;
	}

	protected finish(this: MutableCall): void {
		this.state = "done";
	}

	/** Replaces the plan, because the call was made before the configuration was read. */
	planAgain(plan: CallPlan): void {
		this.plan = plan;
	}

	/**
	 * Called with the arguments if there are values among them that must exist until the call has ended.
	 * @param _before `kindsWritten` before the frame was encoded
	 */
	hold(_args: readonly unknown[], _frame: Frame, _before: number): void {}

	/** Called with the frame of an idempotent call whose result is kept, or may be kept later. */
	remember(_frame: Frame): void {}

	/** Gets a frame of a stream of the call. Unless the frame is large, it is valid only until this returns. */
	onStream(_frame: Frame): void {}

	/** Gets an outcome that a node has reported. Unless the frame is large, it is valid only until this returns. */
	abstract settleReply(reply: Frame): void;
	/** Gets an outcome that this runtime has decided itself. */
	abstract settleFailure(failure: CallFailure): void;
}

/** The frame may have been used here before, and threads write their own ids into it. */
function enter(call: MutableCall, node: string, frame: Frame, now: Timestamp): void {
	call.node = node;
	call.entered = now;
	if (call.extras !== NO_EXTRAS) {
		const extras = call.ownExtras();
		extras.span?.entered(node, call.attempt);
		extras.waiting = undefined;
		extras.hasSpoken = false;
	}
	setFrameCall(frame.view, frame.start, call.call);
	setFrameAttempt(frame.view, frame.start, call.attempt);
}

/** `unplaced` means that the call was never sent. The error says why. */
export type CallFailure =
	| { readonly kind: "cancelled"; readonly deadline: boolean; readonly error?: Error }
	| { readonly kind: "lost"; readonly mayHaveRun: boolean; readonly error: Error }
	| { readonly kind: "unplaced"; readonly error: Error };

/** A call to a late address asks this before it fails. The first two methods return true if it has taken over the call. */
export interface Follower {
	follows(error: unknown, hasStarted: boolean): boolean;
	doubts(loss: CallFailure): boolean;
	made(): void;
	ended(): void;
}

/**
 * The time at which something happened to a call. The calls of one turn share one object, because a separate timestamp for
 * each call would cost more than the rest.
 */
export interface Timestamp {
	/** The time of the runtime's clock. */
	readonly at: number;
}

/** What a handle, and the record behind it, need from the runtime or thread that created them. */
export interface HandleOwner {
	readonly origin: number;
	/** The name of the node that makes the calls. Undefined until it is known. */
	readonly node?: string | undefined;
	abort(call: OutgoingCall): void;
	kill(call: OutgoingCall): void;
	detach(call: OutgoingCall): void;
	/** Asks the node of the call to keep the result. */
	keep(call: OutgoingCall): void;
	/** The placer of the same runtime or thread. */
	placer?: (() => object) | undefined;
	/** Makes a call as soon as its arguments are ready. The handle gets every error. */
	begin?: ((call: never, args: readonly unknown[]) => void) | undefined;
	/** The frame of an idempotent call that was made and has not ended, if the owner has it. It is valid until the next call. */
	frameOf?(call: OutgoingCall): Frame | undefined;
	explain(call: OutgoingCall): Explanation;
	/**
	 * Sends a frame of a stream associated with a running call to its task. The frame is dropped if the call has ended.
	 */
	send(call: OutgoingCall, frame: Frame): void;
}
