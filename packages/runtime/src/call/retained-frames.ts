/**
 * Retains the frames of calls that may have to be resent, by call id.
 *
 * F1  a small frame costs one copy into reused memory: cells of CELL_BYTES, one for each slot of a call.
 * F2  a frame is retained from `keep` to `drop`. `get` returns a short-lived view, and `copy` returns a copy, because the receiver of a
 *     frame may transfer its memory.
 */
import {
	type Attachment,
	copyBytes,
	copySmall,
	type Frame,
	frameIn,
	frameLength,
	keepFrame,
	LARGE_FRAME_BYTES,
	SLOT_MASK,
} from "@skein/kernel";

const NONE: readonly Attachment[] = [];
const CELL_BYTES = 128;
const CELLS_PER_SLAB = 512;

export class RetainedFrames {
	readonly #slabs: Frame[] = [];
	/** Frames that are larger than a cell or have attachments. */
	readonly #large = new Map<number, Frame>();

	keep(call: number, frame: Frame): void {
		const length = frame.end - frame.start;
		if (length > CELL_BYTES || frame.attachments !== undefined) {
			if (!this.#large.has(call)) this.#large.set(call, keepFrame(frame));
			return;
		}
		const slab = this.#slab(call);
		const at = cellOf(call);
		if (slab.bytes === frame.bytes) return;
		copySmall(frame, length, slab.view, at);
	}

	/** The result is valid until the next call. */
	get(call: number): Frame | undefined {
		const large = this.#large.get(call);
		if (large !== undefined) return large;
		const slab = this.#slabs[slabOf(call)];
		if (slab === undefined) return undefined;
		slab.start = cellOf(call);
		const length = frameLength(slab.view, slab.start);
		slab.end = slab.start + length;
		return length === 0 ? undefined : slab;
	}

	attachments(call: number): readonly Attachment[] {
		return (this.#large.size === 0 ? undefined : this.#large.get(call)?.attachments) ?? NONE;
	}

	drop(call: number): void {
		if (this.#slabs.length > 0) this.#slabs[slabOf(call)]?.view.setUint32(cellOf(call), 0, true);
		if (this.#large.size > 0) this.#large.delete(call);
	}

	#slab(call: number): Frame {
		const index = slabOf(call);
		this.#slabs[index] ??= frameIn(new Uint8Array(CELL_BYTES * CELLS_PER_SLAB));
		return this.#slabs[index];
	}
}

const cellOf = (call: number): number => ((call & SLOT_MASK) % CELLS_PER_SLAB) * CELL_BYTES;
const slabOf = (call: number): number => Math.floor((call & SLOT_MASK) / CELLS_PER_SLAB);

/**
 * Copies a frame that a thread may take while the original stays here: large frames and attachments would
 * otherwise be transferred to the thread.
 */
export function copyToMove(frame: Frame): Frame {
	const { bytes, start, end, attachments } = frame;
	if (attachments === undefined && end - start <= LARGE_FRAME_BYTES) return frame;
	return frameIn(
		copyBytes(bytes, start, end),
		attachments?.map((part) => (part instanceof ArrayBuffer ? part.slice(0) : part)),
	);
}
