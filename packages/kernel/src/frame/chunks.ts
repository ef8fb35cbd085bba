/**
 * A chunk is a call that `spawnMap` makes. Its arguments and its reply are those of an ordinary call with one item. A
 * section adds further items, and a report on a stream of the call carries the further results.
 *
 * ```
 * section  u16 attempts, u8 budget, u8 flags, u32 bytes of the captured part, the captured part, the further items
 *          captured part: 16 bytes of key, then the encoded values unless the thread has to ask for them
 * message  the only value of an ITEMS frame on CHUNK_STREAM: u8 ChunkEvent, f32 number, the results
 * ```
 * Items and results are encoded like the arguments of a call.
 */
import { SkeinError } from "../skein-error.js";
import { type Frame, frameIn } from "./frame.js";
import { type FrameKind, HEADER_BYTES, payloadStart, writeHeader } from "./frame-header.js";
import { encodeSection, SectionTag } from "./section.js";

/** The stream id of a chunk's reports. */
export const CHUNK_STREAM = 0xffff_fffc;
export const CAPTURE_KEY_BYTES = 16;

export interface ChunkSection {
	/** How often the item has been attempted in earlier calls. */
	readonly attempts: number;
	/** After this many milliseconds, at most 255, no further item starts. */
	readonly budget: number;
	/** True if the function has no parameter for the item. */
	readonly omitsItem: boolean;
	/** True if a task asks its node for `ChunkEvent.threads`. */
	readonly asksThreads: boolean;
	/** Empty if the arguments include all captured variables. */
	readonly captured: Uint8Array;
	/** Empty if the chunk has only the item among its arguments. */
	readonly items: Uint8Array;
}

export const ChunkEvent = {
	/** A report: all items have run, or the budget is used up. The number is the milliseconds so far. */
	ran: 0,
	/** A report: the last item needed the call for itself, so no further one has started. */
	stopped: 1,
	/** A report: the last item is waiting for something, and no further one starts. */
	waits: 2,
	/** The thread asks for the captured values. The caller's response is the same message, with their bytes. */
	captured: 3,
	/** From a node to its own thread. The number is that of the threads in the cluster. */
	threads: 4,
} as const;
export type ChunkEvent = (typeof ChunkEvent)[keyof typeof ChunkEvent];

export interface ChunkMessage {
	readonly event: number;
	readonly number: number;
	readonly bytes: Uint8Array;
}

export const NO_BYTES: Uint8Array = new Uint8Array();
const SECTION_HEAD_BYTES = 8;
const LENGTH_BYTES = 4;
const MESSAGE_HEAD_BYTES = 5;
const OMITS_ITEM = 1;
const ASKS_THREADS = 2;

/** Whether a node that ignored the section would run the wrong thing. */
export const isMandatoryChunk = ({ captured, items }: ChunkSection): boolean => captured.length + items.length > 0;

/** Encodes the section as it appears in a frame. */
export function encodeChunk(chunk: ChunkSection): Uint8Array {
	const { attempts, budget, omitsItem, asksThreads, captured, items } = chunk;
	const content = Buffer.allocUnsafe(SECTION_HEAD_BYTES + captured.length + items.length);
	content.writeUInt16LE(attempts, 0);
	content[2] = budget;
	content[3] = (omitsItem ? OMITS_ITEM : 0) | (asksThreads ? ASKS_THREADS : 0);
	content.writeUInt32LE(captured.length, 4);
	content.set(captured, SECTION_HEAD_BYTES);
	content.set(items, SECTION_HEAD_BYTES + captured.length);
	return encodeSection(SectionTag.chunk, content, isMandatoryChunk(chunk));
}

/** The result shares the memory of `content`. @throws SKEIN_LINK_FRAME */
export function readChunk(content: Uint8Array): ChunkSection {
	const view = new DataView(content.buffer, content.byteOffset, content.length);
	const captured = content.length < SECTION_HEAD_BYTES ? -1 : view.getUint32(4, true);
	const itemsAt = SECTION_HEAD_BYTES + captured;
	if (itemsAt > content.length || (captured !== 0 && captured < CAPTURE_KEY_BYTES)) {
		throw new SkeinError("SKEIN_LINK_FRAME", "the chunk section of a call has invalid lengths");
	}
	return {
		attempts: view.getUint16(0, true),
		budget: content[2]!,
		omitsItem: (content[3]! & OMITS_ITEM) !== 0,
		asksThreads: (content[3]! & ASKS_THREADS) !== 0,
		captured: content.subarray(SECTION_HEAD_BYTES, itemsAt),
		items: content.subarray(itemsAt),
	};
}

/** @param kind ITEMS, towards the caller or the callee */
export function chunkFrame(kind: FrameKind, call: number, { event, number, bytes }: ChunkMessage): Frame {
	const length = MESSAGE_HEAD_BYTES + bytes.length;
	const frame = frameIn(new Uint8Array(HEADER_BYTES + LENGTH_BYTES + length));
	const at = HEADER_BYTES + LENGTH_BYTES;
	writeHeader(frame.view, 0, { kind, call, target: CHUNK_STREAM, remaining: 1 }, LENGTH_BYTES + length);
	frame.view.setUint32(HEADER_BYTES, length, true);
	frame.view.setUint8(at, event);
	frame.view.setFloat32(at + 1, number, true);
	frame.bytes.set(bytes, at + MESSAGE_HEAD_BYTES);
	return frame;
}

/** The result shares the memory of the frame. Undefined if the frame is too short. */
export function readChunkFrame({ bytes, view, start, end }: Frame): ChunkMessage | undefined {
	const at = payloadStart(view, start) + LENGTH_BYTES;
	if (end - at < MESSAGE_HEAD_BYTES) return undefined;
	const number = view.getFloat32(at + 1, true);
	return {
		event: view.getUint8(at),
		number: Math.max(number || 0, 0),
		bytes: bytes.subarray(at + MESSAGE_HEAD_BYTES, end),
	};
}
