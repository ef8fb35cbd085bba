/**
 * A ring that carries calls from one worker thread to another. The reader writes the state of each call into its frame, and the
 * writer frees the frame when it has read that. So a call that returns nothing at once needs no reply (`reply-ring.ts`).
 *
 * P1  a frame is visible as soon as it is written, and a sleeping reader is woken once for a batch.
 * P2  either side may close the ring. The reader sees each frame that `write` has accepted.
 */
import { atTurnEnd, type Frame, FrameKind, frameLength, LARGE_FRAME_BYTES } from "@skein/kernel";
import { followRing, wakePeer } from "./follow-ring.js";
import { allocateRing, around, claim, IN_RING, isRingClosed, openRing, paddedSize, WORD } from "./ring-memory.js";
import { RingReader } from "./ring-reader.js";
import { RingWriter } from "./ring-writer.js";

/** The offset of the kind in a frame's header. */
const KIND_OFFSET = 4;
/** After this many frames in one turn, the reader is woken, so that both threads work at the same time. */
const WAKE_AT_FRAMES = 32;

/** `ok`: the call has returned nothing. `started`: the frame was read, and any reply takes another path. */
export type Acknowledgement = typeof FrameKind.ok | typeof FrameKind.started;

function close(words: Int32Array): void {
	Atomics.store(words, WORD.closed, 1);
	wakePeer(words);
}

export class PeerWriter {
	readonly shared: SharedArrayBuffer = allocateRing();
	readonly #ring = new RingWriter(openRing(this.shared));
	#unannounced = 0;

	get isClosed(): boolean {
		return isRingClosed(this.#ring.memory);
	}

	/** Returns the position of the frame, or -1 if it has to take another path. */
	write(frame: Frame): number {
		const ring = this.#ring;
		const length = frame.end - frame.start;
		if (frame.attachments !== undefined || length > LARGE_FRAME_BYTES || !ring.fits(length)) return -1;
		const position = ring.write(frame, length);
		ring.publish();
		if (this.isClosed && this.withdraw(position)) return -1;
		this.#unannounced += 1;
		if (this.#unannounced === 1) atTurnEnd(this.wake);
		else if (this.#unannounced === WAKE_AT_FRAMES) this.wake();
		return position;
	}

	/** Returns false if the reader has started the call. */
	withdraw(position: number): boolean {
		return claim(this.#ring.memory, this.#ring.offsetOf(position), IN_RING.withdrawn);
	}

	/** Frees the oldest frame, which is at `position`. Returns undefined, and does nothing, if the reader still needs it. */
	free(position: number): Acknowledgement | undefined {
		const { bytes, view, words } = this.#ring.memory;
		const at = this.#ring.offsetOf(position);
		const kind = Atomics.load(bytes, at + KIND_OFFSET);
		if (kind !== FrameKind.ok && kind !== FrameKind.started) return undefined;
		words[WORD.head] = around(position + paddedSize(frameLength(view, at)));
		return kind;
	}

	close(): void {
		close(this.#ring.memory.words);
	}

	readonly wake = (): void => {
		this.#unannounced = 0;
		wakePeer(this.#ring.memory.words);
	};
}

export class PeerReader {
	readonly #ring: RingReader;
	readonly #onFrame: (frame: Frame) => void;

	/** @param onFrame gets each frame, which stays valid until it is acknowledged */
	constructor(shared: SharedArrayBuffer, onFrame: (frame: Frame) => void) {
		this.#ring = new RingReader(openRing(shared));
		this.#onFrame = onFrame;
	}

	get isClosed(): boolean {
		return isRingClosed(this.#ring.memory);
	}

	poll(): void {
		const ring = this.#ring;
		for (const tail = ring.tail(); ring.seen !== tail; ring.seen = ring.after(ring.seen)) {
			const frame = ring.frameAt(ring.seen);
			if (frame !== undefined) this.#onFrame(frame);
		}
	}

	/**
	 * Polls whenever the writer asks for it. Resolves when the ring is closed, all its frames were seen, and `afterPoll` returns true.
	 * If only that is missing, call `close` again when it would.
	 */
	follow(afterPoll: () => boolean): Promise<void> {
		return followRing(this.#ring, () => {
			const { isClosed } = this;
			this.poll();
			return afterPoll() && isClosed;
		});
	}

	/** Returns false if the writer has withdrawn the frame. */
	claim({ start }: Frame): boolean {
		return claim(this.#ring.memory, start, IN_RING.started);
	}

	acknowledge({ bytes, start }: Frame, as: Acknowledgement): void {
		Atomics.store(bytes, start + KIND_OFFSET, as);
	}

	close(): void {
		close(this.#ring.memory.words);
	}
}
