/** The receiving end of a channel, on either side. Frames come from the ring, or were posted as messages on the port. */
import { type MessagePort, receiveMessageOnPort } from "node:worker_threads";
import { type Attachment, type Frame, frameIn, frameLength, platform } from "@skein/kernel";
import { IN_RING, type RingMemory, ringFlags } from "./ring/ring-memory.js";

export class FrameReceiver {
	readonly #posted: PostedFrames;
	/** Reused for each frame that is read from the ring. */
	readonly #lent: Frame;

	constructor({ bytes, view }: RingMemory, port: MessagePort) {
		this.#posted = new PostedFrames(port);
		this.#lent = { bytes, view, start: 0, end: 0, attachments: undefined };
	}

	/** Called with each message that the event loop delivers. */
	receive(message: ChannelMessage): void {
		this.#posted.receive(message);
	}

	/**
	 * The frame whose header is at `at`. Unless it was posted, it is valid only until the next one is read. Undefined
	 * if it is still being posted.
	 */
	take(at: number): Frame | undefined {
		const lent = this.lend(at);
		return (ringFlags(lent.view, at) & IN_RING.posted) === 0 ? lent : this.#posted.take(lent);
	}

	/** The frame at `at`, valid only until the next one is read. */
	lend(at: number): Frame {
		const lent = this.#lent;
		lent.start = at;
		lent.end = at + frameLength(lent.view, at);
		return lent;
	}

	isLent(frame: Frame): boolean {
		return frame === this.#lent;
	}
}

/**
 * The receiving end of a channel's port. It keeps posted frames until the ring reaches their headers.
 *
 * Both ends count the posted frames, and a header gets only the message with its own number. So whatever the port
 * loses or reorders, no frame gets the data of another one.
 */
export class PostedFrames {
	readonly #port: MessagePort;
	/** Bun and Deno take messages off the port some time before they deliver them, and `receiveMessageOnPort` would overtake those. */
	readonly #mayReadPort = !(platform.isBun || platform.isDeno);
	/** By their sequence numbers, which are `#next` or higher. */
	readonly #frames = new Map<number, PostedFrame>();
	/** The sequence number of the next posted header in the ring. */
	#next = 0;

	constructor(port: MessagePort) {
		this.#port = port;
	}

	/** Called with each message that the event loop delivers. */
	receive(message: ChannelMessage): void {
		// The call of an earlier message has failed already.
		if (message !== null && message.sequence >= this.#next) this.#frames.set(message.sequence, message);
	}

	/**
	 * Completes the next posted frame. The argument is the part of it that is in the ring. The result is either that part
	 * with its attachments, valid only as long as the ring keeps it, or a large frame with its own buffer. Undefined if the
	 * message will be delivered later. Each posted header must be completed once, in the order of the ring.
	 */
	take({ bytes, view, start, end }: Frame): Frame | undefined {
		while (this.#frames.size === 0) {
			const next = this.#mayReadPort ? receiveMessageOnPort(this.#port) : undefined;
			if (next === undefined) return undefined;
			this.receive(next.message as ChannelMessage);
		}
		// If there are only messages of later frames, this frame's message was lost. Decoding the frame then fails its call.
		const { frame, attachments } = this.#frames.get(this.#next) ?? {};
		this.#frames.delete(this.#next);
		this.#next += 1;
		return frame === undefined ? { bytes, view, start, end, attachments } : frameIn(frame, attachments);
	}
}

/**
 * A message that travels outside the ring. It has a large frame, the buffers of a frame, or both. The port's other
 * message is `null`, which means: read the ring.
 */
export interface PostedFrame {
	/** Identifies the frame: how many frames the sender has posted before it. Offsets in the ring would repeat. */
	readonly sequence: number;
	/** The whole frame, from the beginning of its buffer. Undefined if the frame is in the ring. */
	readonly frame: Uint8Array | undefined;
	readonly attachments: Attachment[] | undefined;
}

export type ChannelMessage = PostedFrame | null;
