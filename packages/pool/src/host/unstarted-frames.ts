/** Takes calls back out of a channel before its thread has started them, together with their frames, so that another thread can run them. */
import {
	type Frame,
	FrameKind,
	frameCall,
	frameKind,
	frameLength,
	frameOrigin,
	keepFrame,
	type PoolCall,
} from "@skein/kernel";
import type { FrameSender } from "../frame-sender.js";
import { IN_RING, ringFlags } from "../ring/ring-memory.js";
import type { RingWriter } from "../ring/ring-writer.js";

/** Unless the frame waited for capacity, it is valid only until the next frame is written to the channel. */
export type TakeCall = (call: PoolCall, frame: Frame) => void;

export interface UnstartedOwner {
	/** Undefined if the channel does not have the call, or if the call has a key and so must stay in this thread. */
	findMovable(id: number): PoolCall | undefined;
	/** Called when the call has left the channel. */
	gone(call: PoolCall): void;
}

export class UnstartedFrames {
	readonly #ring: RingWriter;
	readonly #sender: FrameSender;
	readonly #owner: UnstartedOwner;

	constructor(ring: RingWriter, sender: FrameSender, owner: UnstartedOwner) {
		this.#ring = ring;
		this.#sender = sender;
		this.#owner = owner;
	}

	/**
	 * Passes up to `count` of the newest calls to `take`, in the order in which they were sent.
	 * @param mayMove whether a call may go, after this many others
	 */
	takeNewest(count: number, mayMove: (call: PoolCall, moved: number) => boolean, take: TakeCall): void {
		const positions = [...this.#ring.pending()];
		const taken: { call: PoolCall; position: number }[] = [];
		while (taken.length < count && positions.length > 0) {
			const position = positions.pop()!;
			const call = this.#withdraw(position, (one) => mayMove(one, taken.length));
			if (call !== undefined) taken.push({ call, position });
		}
		for (const { call, position } of taken.reverse()) take(call, this.#frameAt(position));
	}

	/** Passes all calls to `take`, in order. Calls whose bytes were posted outside the ring stay, because the thread has those. */
	takeAll(take: TakeCall): void {
		this.#ring.publish();
		for (const position of this.#ring.pending()) {
			const call = this.#withdraw(position);
			if (call !== undefined) take(call, this.#frameAt(position));
		}
		for (const id of this.#sender.keptCalls()) {
			const call = this.#owner.findMovable(id);
			const frame = call && this.#sender.takeBack(id);
			if (call === undefined || frame === undefined) continue;
			this.#owner.gone(call);
			take(call, frame);
		}
	}

	/** A copy of the frame of a call that the thread has not started. Undefined unless the ring has all of it. */
	frameOf({ phase, position, id }: PoolCall): Frame | undefined {
		if (phase !== "sent" || position < 0 || this.#ring.hasStarted(position, id)) return undefined;
		const frame = this.#frameAt(position);
		return (ringFlags(frame.view, frame.start) & IN_RING.posted) === 0 ? keepFrame(frame) : undefined;
	}

	/** The origin of the thread that has made the call. Undefined if this thread does not have the call, or has started it. */
	callerOf({ phase, position, id }: PoolCall): number | undefined {
		if (phase !== "sent" || (position >= 0 && this.#ring.hasStarted(position, id))) return undefined;
		const frame = position < 0 ? this.#sender.findQueued(id) : this.#frameAt(position);
		return frame && frameOrigin(frame.view, frame.start);
	}

	/** Undefined if the thread has started the call at this position, or if the frame is not a call. */
	#withdraw(position: number, mayTake?: (call: PoolCall) => boolean): PoolCall | undefined {
		const { view } = this.#ring.memory;
		const at = this.#ring.offsetOf(position);
		const call = frameKind(view, at) === FrameKind.call ? this.#owner.findMovable(frameCall(view, at)) : undefined;
		if (call === undefined || mayTake?.(call) === false) return undefined;
		if (!this.#sender.withdraw(position, call.id, false)) return undefined;
		this.#owner.gone(call);
		return call;
	}

	#frameAt(position: number): Frame {
		const { bytes, view } = this.#ring.memory;
		const at = this.#ring.offsetOf(position);
		return { bytes, view, start: at, end: at + frameLength(view, at), attachments: undefined };
	}
}
