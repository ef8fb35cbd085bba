/** The interface of a node for the code that creates it: its inbox, its ledger, and how to stop it. */
import type {
	CallClaim,
	CallGroup,
	Clock,
	Frame,
	NodeDescription,
	NodeState,
	Pool,
	ResourceAmounts,
	SkeinError,
} from "@skein/kernel";
import type { AdmittedCall, ReplySink } from "./admitted-call.js";
import type { TenantQuotas } from "./allocations.js";

export interface NodeOptions {
	readonly description: NodeDescription;
	readonly pool: Pool;
	/** The most calls that are admitted at the same time. Further ones are refused with SKEIN_NODE_OVERLOADED. */
	readonly maxCalls: number;
	readonly clock: Clock;
	/** How many milliseconds a task has to end by itself after it was asked to stop, unless its claim says otherwise. */
	readonly stopGrace: number;
	/** The resource quota of each tenant on this node. Default: no limits. */
	readonly quotas?: TenantQuotas;
	/** The id of the function at an index of the node's table. */
	readonly functionOf: (target: number) => string | undefined;
	/** Called when the resources that the node holds for calls have changed. */
	readonly onChange: () => void;
	/** Called for each call that arrives or ends. */
	readonly onLoad: () => void;
}

export interface Node {
	readonly description: NodeDescription;
	/**
	 * Returns undefined if the call is admitted, and otherwise the reason (SKEIN_NODE_OVERLOADED or
	 * SKEIN_NODE_DRAINING). Throws whatever the pool throws.
	 */
	submit(call: AdmittedCall, frame: Frame): SkeinError | undefined;
	/**
	 * Aborts the call and the calls that its task made. It does nothing if the call has already completed. A task that
	 * ignores its signal loses its concurrency slot after its grace period, and its thread if it blocks that.
	 */
	abort(call: AdmittedCall): void;
	/**
	 * Withdraws a call that has not started, so that its caller can send it elsewhere. It completes as cancelled with the
	 * cause `withdrawn`. Returns false if the call stays.
	 */
	withdraw(call: AdmittedCall): boolean;
	/** A copy of the frame of a call that has not started. Undefined if a thread has its bytes. */
	frameOf(call: AdmittedCall): Frame | undefined;
	/** Passes a frame of a stream to the task that runs the call. The frame is dropped if there is none. */
	stream(call: AdmittedCall, frame: Frame): void;
	/** Ends the thread that runs the call. It does nothing if the call has already completed. */
	kill(call: AdmittedCall): void;
	/**
	 * Called when the caller is gone. Its `admitted` calls are aborted unless they are detached, and its reservations are released.
	 * Returns the ids of those that had not started.
	 */
	abandon(sink: ReplySink): readonly number[];
	/**
	 * Reserves what a later call will claim. Returns undefined, or the reason why this is impossible.
	 * @param isNested true if a task of this node makes that call, so that a draining node takes it
	 */
	reserve(sink: ReplySink, id: number, claim: CallClaim, isNested?: boolean): SkeinError | undefined;
	release(sink: ReplySink, id: number): void;
	/** The calls that were admitted and not completed. */
	calls(): readonly AdmittedCall[];
	/**
	 * Stops a call. If it has not started it is refused, and otherwise it is lost with this error, unless it ends by
	 * itself. A task that ignores its signal is killed after its grace period, as by `kill`.
	 */
	stop(call: AdmittedCall, error: SkeinError): void;
	/** From now on the function is called with each admitted call. Undefined ends this. */
	watch(onAdmitted: ((call: AdmittedCall) => void) | undefined): void;
	/** Called when the node's labels or taints have changed. */
	describe(description: NodeDescription): void;
	state(): NodeState;
	readonly free: ResourceAmounts;
	readonly gpuFree: readonly number[] | undefined;
	readonly draining: boolean;
	/** The calls that were admitted and not completed, in groups. */
	groups(): readonly CallGroup[];
	/** Whether one of these calls has anti-affinity to other calls. */
	readonly avoids: boolean;
	/** The number of calls that were admitted and not completed. */
	readonly running: number;
	/** How many of them have started and await something. */
	readonly suspended: number;
	/** Admits no more calls. Resolves when all admitted calls have ended. */
	drain(): Promise<void>;
}
