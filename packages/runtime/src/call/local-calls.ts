/**
 * The calls of this node that run on its own threads. `LinkCalls` has those that run elsewhere. The dispatcher places
 * them.
 */
import { AbortMode, type Frame, LARGE_FRAME_BYTES, type SkeinError, setFrameTarget } from "@skein/kernel";
import { AdmittedCall, type ReplySink } from "@skein/node";
import { claimOfCall, mayComeAgain } from "./call-choice.js";
import type { DispatcherOptions } from "./dispatcher-options.js";
import type { OutgoingCall } from "./outgoing-call.js";
import { copyToMove, type RetainedFrames } from "./retained-frames.js";
import { stampRemaining } from "./send-frame.js";

export class LocalCalls {
	readonly #options: DispatcherOptions;
	readonly #name: string;
	readonly #retained: RetainedFrames;
	readonly #sink: ReplySink;

	constructor(options: DispatcherOptions, retained: RetainedFrames, sink: ReplySink) {
		this.#options = options;
		this.#name = options.node.description.name;
		this.#retained = retained;
		this.#sink = sink;
	}

	/** Whether this node has nothing that could run the call. */
	lacksThreads({ entry }: OutgoingCall): boolean {
		return entry.service === undefined && this.#options.node.description.threads === 0;
	}

	/** @returns the reason if the node does not take the call */
	send(call: OutgoingCall, frame: Frame, preempts: boolean): SkeinError | undefined {
		const { node, clock, log } = this.#options;
		const again = mayComeAgain(call, frame);
		const moment = log.now ?? log.moment;
		const claim = call.plan.claim && claimOfCall(call, preempts, again);
		const admitted = new AdmittedCall(call.entry.index, claim, this.#sink, call.call);
		admitted.isKept = call.extras.isKept;
		const thread = call.plan.overrides?.fence?.thread;
		if (thread !== undefined) admitted.thread = thread;
		admitted.isNested = node.draining && call.isNested;
		call.enterHere(this.#name, frame, moment, admitted);
		if (again) this.#retained.keep(call.call, frame);
		// The thread takes the memory of such a frame, which a frame that was retained earlier shares.
		else if (frame.attachments !== undefined || frame.end - frame.start > LARGE_FRAME_BYTES)
			this.#retained.drop(call.call);
		setFrameTarget(frame.view, frame.start, call.entry.index);
		// The frame of a call that was made just now says how much time it has.
		if (call.deadline !== 0 && call.made !== moment) stampRemaining(frame, call.deadline, clock);
		if (call.to !== undefined || call.entry.service !== undefined) {
			const refusal = this.#host(admitted, call);
			if (refusal !== undefined) return refusal;
		}
		return node.submit(admitted, again ? copyToMove(frame) : frame);
	}

	/** Starts a call that does not go to the shared threads. */
	#host(admitted: AdmittedCall, { entry, to }: OutgoingCall): SkeinError | undefined {
		try {
			admitted.host = this.#options.hosts?.of(entry, to?.key);
			admitted.isServed = entry.service !== undefined;
			return undefined;
		} catch (error) {
			return error as SkeinError;
		}
	}

	stop(call: AdmittedCall, mode: AbortMode): void {
		const { node } = this.#options;
		if (mode === AbortMode.kill) node.kill(call);
		else node.abort(call);
	}
}
