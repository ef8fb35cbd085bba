/** The call that carries one chunk of a map (see `chunks.ts` of the kernel). */
import {
	CHUNK_STREAM,
	type ChunkMessage,
	type ChunkSection,
	encodeChunk,
	type Frame,
	FrameKind,
	frameKind,
	frameRemaining,
	frameTarget,
	isMandatoryChunk,
	isSkeinError,
	readChunkFrame,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import { type CallPlan, joinSections } from "../call/call-plan.js";
import type { CallFailure } from "../call/outgoing-call.js";
import { SpawnedCall } from "../call/spawned-call.js";
import type { Caller } from "../caller.js";

export const withChunk = (plan: CallPlan, section: ChunkSection): CallPlan => ({
	...plan,
	sections: joinSections(plan.sections, encodeChunk(section)),
});

export interface ChunkCallOptions {
	readonly entry: RegisteredFunction;
	readonly plan: CallPlan;
	readonly section: ChunkSection;
	readonly caller: Caller;
	readonly site: { stack?: string } | undefined;
	/** True if an earlier call may have started the items. */
	readonly mayHaveRun: boolean;
	/** The message is valid only until this returns. */
	readonly onMessage: (message: ChunkMessage) => void;
}

export class ChunkCall extends SpawnedCall {
	/** The time that the reply says the thread has spent. 0 without a reply. */
	milliseconds = 0;
	/** True if the chunk did not start because its node has a release before 0.4.0, or allows only smaller frames. */
	isUnsupported = false;
	readonly #isMandatory: boolean;
	readonly #mayHaveRun: boolean;
	readonly #onMessage: ChunkCallOptions["onMessage"];

	constructor({ entry, plan, section, caller, site, mayHaveRun, onMessage }: ChunkCallOptions) {
		super(entry, withChunk(plan, section), caller, site);
		this.#isMandatory = isMandatoryChunk(section);
		this.#mayHaveRun = mayHaveRun;
		this.#onMessage = onMessage;
	}

	override onStream(frame: Frame): void {
		const { view, start } = frame;
		if (frameTarget(view, start) !== CHUNK_STREAM) super.onStream(frame);
		else if (frameKind(view, start) === FrameKind.items) {
			const message = readChunkFrame(frame);
			if (message !== undefined) this.#onMessage(message);
		}
	}

	override settleReply(reply: Frame): void {
		this.milliseconds = frameRemaining(reply.view, reply.start) / 1000;
		super.settleReply(reply);
	}

	override settleFailure(failure: CallFailure): void {
		this.isUnsupported =
			this.#isMandatory && failure.kind === "unplaced" && isSkeinError(failure.error, "SKEIN_LINK_FRAME");
		super.settleFailure(failure.kind === "lost" && this.#mayHaveRun ? { ...failure, mayHaveRun: true } : failure);
	}
}
