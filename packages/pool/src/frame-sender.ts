/**
 * The sending end of a channel, on either side. Small frames go through the ring. Large ones are posted as a message, with
 * their header in the ring to keep the order. Attachments have a message of their own: V8 starts a garbage collection
 * whenever a buffer arrives in a heap that has large buffers, so no others may arrive together with them.
 *
 * S1  frames are received whole, and in the order of `send`.
 * S2  a sleeping receiver is woken at the end of a turn, and a few times earlier in a long turn. A posted frame wakes
 *     it by itself.
 * S3  a frame for which there is no capacity is queued, together with those after it, until the receiver has freed capacity.
 * S4  a call that is queued can always be withdrawn, because the receiver has never seen it.
 * S5  a posted message names its frame, and every posted frame gets exactly one message, even if posting fails. So a
 *     failure concerns that frame alone, and `send` does not throw.
 */
import type { MessagePort } from "node:worker_threads";
import {
	atTurnEnd,
	type Frame,
	FrameKind,
	frameCall,
	frameKind,
	HEADER_BYTES,
	keepFrame,
	LARGE_FRAME_BYTES,
	setFrameLength,
	setFrameSections,
} from "@skein/kernel";
import type { PostedFrame } from "./frame-receiver.js";
import { IN_RING, ringFlags } from "./ring/ring-memory.js";
import type { RingWriter } from "./ring/ring-writer.js";

const STATES = IN_RING.posted | IN_RING.started | IN_RING.withdrawn;
/**
 * After this many bytes in one turn, the receiver is woken before the turn is over, so that both sides work at the same
 * time. The next wake-up needs twice as many bytes, and so on, because a message costs as much as twenty small frames.
 */
const WAKE_AT_BYTES = 2 * 1024;

export class FrameSender {
	/** The number of messages posted. */
	messages = 0;
	closed = false;
	/** Called when a call that was queued has got its position in the ring. */
	onPlaced: ((call: number, position: number) => void) | undefined;
	readonly #ring: RingWriter;
	readonly #port: Pick<MessagePort, "postMessage">;
	#kept: Frame[] = [];
	/** The number of frames posted. */
	#posted = 0;
	#flushing = false;
	readonly #publishAt: number;
	/** Bytes that were sent and that the receiver cannot see yet. */
	#unpublished = 0;
	/** Bytes sent since the last flush. */
	#sent = 0;
	/** The next flush within this turn happens after this many bytes. */
	#wakeAt = WAKE_AT_BYTES;
	/** Whether anything was sent since the last flush. */
	#dirty = false;

	/** @param publishAt after this many bytes, a receiver that is awake can see them before the turn is over */
	constructor(ring: RingWriter, port: Pick<MessagePort, "postMessage">, publishAt: number) {
		this.#publishAt = publishAt;
		this.#ring = ring;
		this.#port = port;
	}

	/** Whether frames wait for capacity. */
	get blocked(): boolean {
		return this.#kept.length > 0;
	}

	/** Whether there is capacity for the frame now. */
	fits(frame: Frame): boolean {
		return this.#kept.length === 0 && this.#ring.fits(inlineLength(frame));
	}

	/**
	 * Returns the frame's position in the ring, or -1 if the frame is queued. Afterwards its attachments belong to the
	 * receiver.
	 * @param fits true if `fits` has just returned true
	 */
	send(frame: Frame, fits = false): number {
		if (!this.#flushing) {
			this.#flushing = true;
			atTurnEnd(this.endTurn);
		}
		if (fits || this.fits(frame)) return this.#place(frame);
		this.#kept.push(keepFrame(frame));
		return this.retry();
	}

	/** A caller that knows when its turn ends can call this, and later `endTurn`. Otherwise a microtask ends the turn. */
	beginTurn(): void {
		this.#flushing = true;
	}

	readonly endTurn = (): void => {
		this.#flushing = false;
		this.#wakeAt = WAKE_AT_BYTES;
		this.flush();
	};

	/** Makes everything that was sent visible, and wakes the receiver. */
	flush(): void {
		if (!this.#dirty || this.closed) return;
		if (this.#publishAll()) this.#postMessage(null);
	}

	/** Wakes a receiver that waits for capacity in the other direction. */
	nudge(): void {
		if (!this.closed) this.#postMessage(null);
	}

	/** Called when the receiver may have freed capacity. Returns the position of the newest frame, or -1 if that is still queued. */
	retry(): number {
		let sent = 0;
		let position = -1;
		for (const frame of this.#kept) {
			const length = inlineLength(frame);
			if (!this.#ring.fits(length) && this.#ring.awaitCapacity(length)) break;
			// Posting a large frame moves its bytes away.
			const call = isCall(frame) ? frameCall(frame.view, frame.start) : undefined;
			position = this.#place(frame);
			if (call !== undefined) this.onPlaced?.(call, position);
			sent += 1;
		}
		if (sent === 0) return -1;
		this.#kept = this.#kept.slice(sent);
		this.flush();
		return this.blocked ? -1 : position;
	}

	/** Removes a call that waits for capacity, and returns its frame. */
	takeBack(call: number): Frame | undefined {
		const frame = this.findQueued(call);
		return frame && this.#kept.splice(this.#kept.indexOf(frame), 1)[0];
	}

	/** The frame of a call that waits for capacity. */
	findQueued(call: number): Frame | undefined {
		return this.#kept.find((frame) => isCall(frame) && frameCall(frame.view, frame.start) === call);
	}

	/** The ids of the calls that wait for capacity, in order. */
	keptCalls(): number[] {
		return this.#kept.filter(isCall).map(({ view, start }) => frameCall(view, start));
	}

	/** Returns false if the receiver has started the call or has finished it. */
	withdraw(position: number, call: number, mayBePosted: boolean): boolean {
		return position >= 0 && this.#ring.withdraw(position, call, mayBePosted);
	}

	#place(frame: Frame): number {
		if (isPosted(frame)) return this.#post(frame);
		const position = this.#write(frame, frame.end - frame.start, 0);
		this.#publishInTime();
		return position;
	}

	#write(frame: Frame, length: number, flags: number): number {
		const ring = this.#ring;
		const position = ring.write(frame, length);
		const { view } = ring.memory;
		const at = ring.offsetOf(position);
		view.setUint8(at + 5, (ringFlags(view, at) & ~STATES) | flags);
		if (flags !== 0) setFrameLength(view, at, length);
		this.#dirty = true;
		this.#unpublished += length;
		this.#sent += length;
		return position;
	}

	/**
	 * The header is made visible before the message is posted, because the message wakes the receiver. A receiver on
	 * the same processor may run at once, and should then find the call. Otherwise V8 might use that processor first,
	 * for the work that arriving buffers cause.
	 */
	#post(frame: Frame): number {
		const position = this.#write(frame, inlineLength(frame), IN_RING.posted);
		const at = this.#ring.offsetOf(position);
		const sequence = this.#posted;
		this.#posted += 1;
		const { attachments } = frame;
		const bytes = isLarge(frame) ? frame.bytes.subarray(frame.start, frame.end) : undefined;
		// The header in the ring must be a valid frame by itself, in case its message cannot be posted.
		if (bytes !== undefined) setFrameSections(this.#ring.memory.view, at, 0);
		this.#publishAll();
		try {
			this.#moveOrCopy({ sequence, frame: bytes, attachments });
		} catch (error) {
			// The frame arrives without its buffers, so decoding it fails its call.
			this.#postMessage({ sequence, frame: undefined, attachments: undefined });
			const message = `the buffers of a call could not be passed between threads, so the call fails: ${String(error)}`;
			process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_CODEC_UNSENDABLE" });
		}
		return position;
	}

	#moveOrCopy(message: PostedFrame): void {
		const buffers = [message.frame?.buffer, ...(message.attachments ?? [])];
		try {
			this.#postMessage(
				message,
				buffers.filter((part) => part instanceof ArrayBuffer),
			);
		} catch {
			// Node has refused to transfer one of the buffers, and has left all of them as they were.
			this.#postMessage(message);
		}
	}

	#publishInTime(): void {
		if (this.#sent >= this.#wakeAt) {
			this.#wakeAt *= 2;
			this.flush();
		} else if (this.#unpublished >= this.#publishAt) this.#publish();
	}

	/** Makes everything that was sent visible. Returns true if the receiver sleeps and no message has woken it yet. */
	#publishAll(): boolean {
		this.#dirty = false;
		this.#sent = 0;
		this.#publish();
		return this.#ring.wake();
	}

	#publish(): void {
		this.#unpublished = 0;
		this.#ring.publish();
	}

	#postMessage(message: PostedFrame | null, moved?: ArrayBuffer[]): void {
		if (moved === undefined) this.#port.postMessage(message);
		else this.#port.postMessage(message, moved);
		this.messages += 1;
	}
}

const isCall = ({ view, start }: Frame): boolean => frameKind(view, start) === FrameKind.call;
const isLarge = ({ start, end }: Frame): boolean => end - start > LARGE_FRAME_BYTES;
const isPosted = (frame: Frame): boolean => frame.attachments !== undefined || isLarge(frame);
const inlineLength = (frame: Frame): number => (isLarge(frame) ? HEADER_BYTES : frame.end - frame.start);
