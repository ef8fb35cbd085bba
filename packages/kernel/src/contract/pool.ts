/** The contract of the pool of worker threads: frames of calls go in, frames of replies come out. */

import type { Frame } from "../frame/frame.js";
import type { DistributedOptions } from "../option/distributed-options.js";

/** The unfinished calls that a task has made. */
export interface Abortable {
	abort(): void;
}

/** One admitted call. The creator of this object must not write the fields below the line: they belong to the pool. */
export interface PoolCall {
	/** Index of the function in the node's function table. */
	readonly target: number;
	/** Calls that the task of this call has made. They are aborted together with it. Set by the code that relays them. */
	children?: Abortable | undefined;
	/** True if one of them is a call of a distributed function, and not of an actor or a service. */
	hasSpawned?: boolean;
	/**
	 * Called exactly once, even if the thread dies or the pool closes. The frame is one of ok, threw, cancelled,
	 * refused and lost. Unless it is large, it is valid only until this function returns. Its `call` field has a number
	 * of the pool's own.
	 */
	onReply(reply: Frame): void;
	/**
	 * Called with each frame of a stream of the call, before the reply. The frame is valid as long as that of
	 * `onReply`.
	 */
	onStream(frame: Frame): void;
	/** Called when the task has run for its `runTimeout`. The pool does not abort it, and `onReply` still follows. */
	onRunTimeout?(): void;
	/** Called once if the task has started and awaits something. */
	onSuspended?(): void;
	/** ---- fields of the pool ---- */
	id: number;
	/** Calls with the same key run in the same thread. Absent if any thread may run the call. */
	key?: number | undefined;
	/** How many tasks of this function may be in flight in one thread. Absent if nobody has set a number. */
	tasks?: number | undefined;
	/** The channel of the thread that has the call. Undefined if no thread has it. */
	channel: PoolCallChannel | undefined;
	phase: PoolCallPhase;
	/** When the call entered the pool's queue, by the pool's clock. Says nothing about a call that is not there. */
	since?: number;
	/**
	 * True if the call was asked to end: it is not started any more, and whatever its task calls from now on is
	 * cancelled.
	 */
	aborted?: boolean;
	/** True if `onReply` was called although a blocked thread still has the call. */
	isReleased?: boolean;
	/** True if the caller wants the result to stay on this node. */
	isKept?: boolean;
	/** True if its task has reported that it holds large values. */
	hasHeld?: boolean;
	/** Set when its task first awaits something, if it counts against an adaptive limit of its thread. */
	epoch?: number;
	/** The origin of the thread that should run the call, if that thread has capacity. */
	thread?: number | undefined;
	/** Until this time of the pool's clock, no other thread takes the call from the one that it prefers. */
	pinnedUntil?: number;
	/** How many threads have ended that had the call and had not started it. */
	returns?: number;
	/** The position of the call's frame in the worker channel, while the frame may still be taken back. */
	position: number;
	/** For how many microseconds the call is expected to use a thread. */
	estimate: number;
	/**
	 * When the deadline of a call that waited in the queue passes, by the pool's clock. Absent if it has no
	 * deadline.
	 */
	expires?: number;
}

export interface PoolCallChannel {
	/** @internal Whether the thread has started the call, even if it is blocked since. */
	hasStarted?(call: PoolCall): boolean;
	/** Sends a frame that belongs to the call to the thread that has it. The frame's `call` field is the call's `id`. */
	send(frame: Frame): void;
}

/** `queued`: in the pool's queue · `sent`: in a worker channel · `started`: the thread runs it. */
export type PoolCallPhase = "new" | "queued" | "sent" | "started" | "done";

/** What the threads need to find a function. */
export interface FunctionSource {
	readonly id: string;
	/** URL that a thread imports to have the function registered. */
	readonly module: string;
	/** URLs of the modules that call `sendable`. A thread imports them before it runs the function. */
	readonly classModules?: readonly string[] | undefined;
	/** Options of the function's definition, for a node that may not know them although the requesting thread does. */
	readonly options?: DistributedOptions;
	/** The contract from the function's registration, for the same reason. */
	readonly contract?: string;
	readonly serves?: readonly string[];
	readonly calls?: readonly string[];
	/** True if the thread has not loaded the module, and only knows it from another process. */
	readonly isForeign?: boolean;
}

/**
 * A thread whose tasks make calls of their own (nested spawns). Frames sent to it carry the call ids that the thread
 * chose.
 */
export interface UpcallOrigin {
	/** One half of the ids of all tasks that the thread spawns. */
	readonly origin: number;
	/** The call that the thread knows by this number, until it completes. */
	findCall(call: number): PoolCall | undefined;
	/** The function that a CALL frame of this thread names by `index`. */
	function(index: number): FunctionSource | undefined;
	/** Sends a reply to the thread. The reply is dropped if the thread has ended. */
	send(frame: Frame): void;
	readonly closed: boolean;
}

export interface PoolOwner {
	function(index: number): FunctionSource;
	/** The modules that call `sendable`. When the set grows, threads get the definitions of functions again. */
	readonly classModules?: ReadonlySet<string>;
	/**
	 * Called with each CALL or ABORT frame that a task made. The frame is valid only until this function returns.
	 */
	onUpcall(origin: UpcallOrigin, frame: Frame): void;
	/** Called when the thread has ended: nobody waits for the responses to its nested calls any more. */
	onOriginClosed(origin: UpcallOrigin): void;
	/** Whether nested calls of the thread are in flight that would be aborted with it. Default: false. */
	awaitsCalls?(origin: UpcallOrigin): boolean;
	/** @internal Whether nested calls without options may stay in their threads, unseen by the scheduler. Default: false. */
	mayKeepCalls?(): boolean;
}

export interface PoolStats {
	readonly threads: number;
	readonly queued: number;
	readonly running: number;
	readonly completed: number;
	readonly threadsLost: number;
	/** Messages posted to threads, either to wake them or to hand over a large frame. */
	readonly messages: number;
}

export interface ThreadState {
	readonly origin: number;
	/** True if no call is known to compute there, or to wait for it. */
	readonly isIdle: boolean;
	/** `heartbeat` changes when the event loop of the thread has run after `nudge`. */
	readonly ring: { readonly heartbeat: number };
	nudge(): void;
}

export interface Pool {
	/** Copies the frame, or passes it on before it returns. The call never runs before `submit` has returned. */
	submit(call: PoolCall, frame: Frame): void;
	/**
	 * If the call has not started, it never runs, completes with a cancelled frame, and this returns true. If it has
	 * started, it continues and this returns false.
	 */
	takeBack(call: PoolCall): boolean;
	/**
	 * A copy of the frame of a call that has not started, with which the call can run elsewhere after `takeBack`.
	 * Undefined if a thread has the bytes. Absent if the calls of this pool never move.
	 */
	frameOf?(call: PoolCall): Frame | undefined;
	/**
	 * If the call has not started, it never runs. If it has started, its task's signal fires. The call completes with
	 * a cancelled frame once it has stopped.
	 * @param grace how many milliseconds its task has to stop. Then the call completes all the same, and if the task
	 * still blocks its thread, this ends the thread, as `kill` does. Default: no limit.
	 */
	abort(call: PoolCall, grace?: number): void;
	/** Fires the signal of the call's task, if it has started. Unlike after `abort`, what the task then returns counts. */
	hurry(call: PoolCall): void;
	/**
	 * If the call has not started, it never runs. If it has started, this ends its thread. Every call that the thread
	 * had started then completes with a lost frame, and calls that it had not started move to other threads. The
	 * replies do not wait for a thread that native code still holds.
	 */
	kill(call: PoolCall): void;
	/**
	 * Starts the threads, and resolves when each has loaded the functions at these indexes. Absent if the pool has no threads.
	 * @throws SKEIN_FUNCTION_LOAD, SKEIN_FUNCTION_UNKNOWN, SKEIN_TASK_LOST, SKEIN_RUNTIME_CLOSED
	 */
	warmUp?(targets: readonly number[]): Promise<void>;
	/** @internal Called when `mayKeepCalls` of the owner may have become false. */
	reviewNested?(): void;
	/** The calls that were submitted and have not completed. */
	calls(): readonly PoolCall[];
	stats(): PoolStats;
	/** Ends all threads. Jobs without a response get a lost frame. Idempotent. */
	close(): Promise<void>;
}
