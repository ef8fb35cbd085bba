/**
 * All packages pass on calls and replies as frames, without copying their bytes. This file creates, iterates over and copies
 * them.
 */
import { type FrameKind, frameLength, HEADER_BYTES, writeHeader } from "./frame-header.js";

/** A buffer that is attached to a frame. It is either transferred to the receiver or shared with it. */
export type Attachment = ArrayBuffer | SharedArrayBuffer;

/**
 * A frame with more bytes than this has an ArrayBuffer of its own, which it fills from the beginning, and belongs to
 * its receiver, as attachments do. The receiver of a smaller frame may use it only until the receiving function
 * returns.
 */
export const LARGE_FRAME_BYTES: number = 16 * 1024;

/**
 * The whole frame is `bytes[start, end)`. Its owner reuses the object for the next frame, so the receiver must not
 * keep it.
 */
export interface Frame {
	bytes: Uint8Array;
	/** A view of the same memory as `bytes`. */
	view: DataView;
	start: number;
	end: number;
	attachments: Attachment[] | undefined;
}

/** All of `bytes` as one frame. */
export const frameIn = (bytes: Uint8Array, attachments?: Attachment[]): Frame => ({
	bytes,
	view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength),
	start: 0,
	end: bytes.length,
	attachments,
});

/** Copies the frame so that it can be retained. A large frame has memory of its own already. */
export function keepFrame({ bytes, start, end, attachments }: Frame): Frame {
	const whole = end - start > LARGE_FRAME_BYTES ? bytes.subarray(start, end) : copyBytes(bytes, start, end);
	return frameIn(whole, attachments);
}

/** Creates a frame that has nothing but a header. */
export function bareFrame(kind: FrameKind, call: number, target = 0): Frame {
	const frame = frameIn(new Uint8Array(HEADER_BYTES));
	writeHeader(frame.view, 0, { kind, call, target }, 0);
	return frame;
}

/** Gives `receive` each frame of a run without copying it. A small frame is valid only until `receive` returns. */
export function eachFrame(bytes: Uint8Array, start: number, end: number, receive: (frame: Frame) => void): void {
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	const frame: Frame = { bytes, view, start, end, attachments: undefined };
	while (frame.start < end) {
		const next = frame.start + frameLength(view, frame.start);
		frame.end = next;
		receive(next - frame.start > LARGE_FRAME_BYTES ? alone(frame) : frame);
		frame.start = next;
	}
}

/**
 * Gives a large frame an ArrayBuffer of its own, because it will be moved to another thread. The link delivers most of
 * them that way already.
 */
function alone({ bytes, start, end }: Frame): Frame {
	const isAlone = start === 0 && bytes.byteOffset === 0 && end === bytes.buffer.byteLength;
	return frameIn(isAlone ? bytes : copyBytes(bytes, start, end));
}

/**
 * Copies a small frame. Most frames have only a few words, and for those a loop is much faster than `set` with a
 * subarray. It may copy up to 3 bytes more than `length` if the source has them, so the target must have space for them.
 */
export function copySmall({ bytes, view, start }: Frame, length: number, target: DataView, at: number): void {
	const whole = Math.min(length, view.byteLength - start - 3);
	let i = 0;
	for (; i < whole; i += 4) target.setUint32(at + i, view.getUint32(start + i, true), true);
	for (; i < length; i += 1) target.setUint8(at + i, bytes[start + i]!);
}

/** Copies bytes into memory of their own. `bytes.slice()` would not do that for a Buffer, whose `slice` shares the memory. */
export const copyBytes = (bytes: Uint8Array, start = 0, end = bytes.length): Uint8Array =>
	Uint8Array.prototype.slice.call(bytes, start, end);
