/**
 * A call in flight that a durable run has made, directly or through other calls. It keeps the run from being
 * suspended. If the shutdown of this node interrupts it, the task that made it is interrupted, too. After the shutdown of another
 * node, the dispatcher retries the call, or reports it as lost if it cannot run again on its own.
 */
import { AsyncResource } from "node:async_hooks";
import { FrameKind, waitWatch } from "@skein/kernel";
import type { RunningTask } from "@skein/pool/thread";
import type { OutgoingCall } from "../call/outgoing-call.js";
import { ChunkCall } from "../map/chunk-call.js";
import { StreamedCall } from "../stream/streamed-call.js";

export class RunCall {
	/** Called when the call has ended, or was detached. */
	readonly release: (() => void) | undefined;
	readonly #call: OutgoingCall;
	readonly #parent: RunningTask;
	readonly #context = new AsyncResource("RunCall");

	constructor(call: OutgoingCall, parent: RunningTask, abort: () => void) {
		this.#call = call;
		this.#parent = parent;
		this.release = parent.fence && waitWatch.call?.(abort);
		if (parent.fence && !call.plan.idempotent) waitWatch.effect?.(call.entry.id);
		if (!parent.isOver && !call.plan.background) call.ownExtras().isForRun = true;
	}

	/** Takes the kind of the reply. Returns false if the handle must stay pending, because the run is replayed. */
	onReply(kind: number): boolean {
		const parent = this.#parent;
		if (kind === FrameKind.ok || kind === FrameKind.threw || !parent.isInterrupted) return true;
		if (parent.aborted || parent.isOver || this.#call.abortAsked || !this.#call.extras.isForRun) return true;
		// A message that has not reached its actor is sent to the actor's next address, and may still succeed.
		if (kind !== FrameKind.cancelled && !isRepeatable(this.#call)) return true;
		parent.hasInterruptedCall = true;
		return !this.#context.runInAsyncScope(() => parent.hidesInterruption?.());
	}
}

/** Whether the call can run again on its own, and nobody has got a part of its outcome by then. */
const isRepeatable = (call: OutgoingCall): boolean =>
	call.to === undefined && !(call.plan.gang || call instanceof StreamedCall || call instanceof ChunkCall);
