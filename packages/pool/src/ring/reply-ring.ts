/** The ring that carries replies from one worker thread back to another. `peer-ring.ts` has the one for the calls. */
import { type Frame, LARGE_FRAME_BYTES } from "@skein/kernel";
import { followRing, wakePeer } from "./follow-ring.js";
import { allocateRing, openRing } from "./ring-memory.js";
import { RingReader } from "./ring-reader.js";
import { RingWriter } from "./ring-writer.js";

export class ReplyRingWriter {
	readonly #ring: RingWriter;

	constructor(shared: SharedArrayBuffer) {
		this.#ring = new RingWriter(openRing(shared));
	}

	/** Returns false if the frame has to take another path. */
	write(frame: Frame): boolean {
		const ring = this.#ring;
		const length = frame.end - frame.start;
		if (frame.attachments !== undefined || length > LARGE_FRAME_BYTES || !ring.fits(length)) return false;
		ring.write(frame, length);
		ring.publish();
		// The writer may block from now on.
		wakePeer(ring.memory.words);
		return true;
	}
}

export class ReplyRingReader {
	readonly shared: SharedArrayBuffer = allocateRing();
	readonly #ring = new RingReader(openRing(this.shared));
	#isClosed = false;

	/** The oldest frame, which is valid until `shift`. */
	peek(): Frame | undefined {
		const ring = this.#ring;
		for (; ring.seen !== ring.tail(); this.shift()) {
			const frame = ring.frameAt(ring.seen);
			if (frame !== undefined) return frame;
		}
		return undefined;
	}

	shift(): void {
		const ring = this.#ring;
		ring.seen = ring.after(ring.seen);
		ring.done(ring.seen);
	}

	/** Calls `poll` whenever frames have arrived, until `close`. */
	follow(poll: () => void): Promise<void> {
		return followRing(this.#ring, () => {
			poll();
			return this.#isClosed;
		});
	}

	close(): void {
		this.#isClosed = true;
		wakePeer(this.#ring.memory.words);
	}
}
