/**
 * Buffers that travel as attachments of a message instead of in its bytes: shared ones, ones that `transfer` marked, and
 * large ones, which are copied once and then only moved.
 *
 * A message refers to them by number. Between threads they stay separate buffers. On a link they follow the
 * payload.
 *
 * A1  a decoder sees nothing outside the attachment that a message names, whatever the message says.
 */

import { types } from "node:util";
import { type Attachment, globalSlot, SkeinError } from "@skein/kernel";
import type { AttachedBytes, Decoding } from "./decoding.js";
import type { Encoding } from "./encoding.js";
import { objectsIn } from "./members.js";
import { readCount, writeCount } from "./numbers.js";
import { isDetached } from "./refusal.js";
import { ATTACHED_BUFFER, ATTACHED_VIEW } from "./tags.js";

/** A buffer of at least this many bytes is sent as an attachment. */
export const MIN_ATTACHMENT_BYTES: number = 16 * 1024;

/** Whether `bytes` bytes of this buffer are sent as attachments. */
export function isAttached({ writer, lenient }: Encoding, buffer: ArrayBufferLike, bytes: number): boolean {
	if (writer.attachments === undefined || lenient) return false;
	return bytes >= MIN_ATTACHMENT_BYTES || stays(buffer);
}

export function writeAttachedBuffer(encoding: Encoding, buffer: ArrayBufferLike): void {
	const { writer } = encoding;
	writer.ensure(1);
	writer.bytes[writer.position++] = ATTACHED_BUFFER;
	writeCount(writer, attach(encoding, buffer, 0, buffer.byteLength));
}

/** Shared memory of WebAssembly is sent itself, because the receiver could not use its buffer in WebAssembly. */
export function writeSharedMemory(encoding: Encoding, memory: { readonly buffer: ArrayBufferLike }): void {
	const { writer, lenient } = encoding;
	if (writer.attachments === undefined || lenient || !(memory.buffer instanceof SharedArrayBuffer)) {
		encoding.refuse(memory);
		return;
	}
	writer.ensure(1);
	writer.bytes[writer.position++] = ATTACHED_BUFFER;
	writeCount(writer, writer.attachments.push(memory as unknown as SharedArrayBuffer) - 1);
}

export function writeAttachedView(encoding: Encoding, view: ArrayBufferView, kind: number): void {
	const { writer } = encoding;
	const moved = stays(view.buffer);
	writer.ensure(2);
	writer.bytes[writer.position++] = ATTACHED_VIEW;
	writer.bytes[writer.position++] = kind;
	writeCount(writer, attach(encoding, view.buffer, view.byteOffset, view.byteLength));
	writeCount(writer, moved ? view.byteOffset : 0);
	writeCount(writer, view.byteLength);
}

/** Whether the buffer itself is sent, so that all views of it still share it afterwards. */
const stays = (buffer: ArrayBufferLike): boolean =>
	buffer instanceof SharedArrayBuffer ? !copied.has(buffer) : isMarked(buffer);

const copied: WeakSet<ArrayBufferLike> = new WeakSet();

/** Says that the views of this buffer are sent as copies, because its memory is not meant to be shared. The buffer itself is refused. */
export function sendByCopy(buffer: SharedArrayBuffer): void {
	copied.add(buffer);
}

export const isSentByCopy = (buffer: ArrayBufferLike): boolean => copied.has(buffer);

function attach({ writer }: Encoding, buffer: ArrayBufferLike, start: number, length: number): number {
	const attachments = writer.attachments!;
	if (!stays(buffer)) return attachments.push(writer.copyToAttach(buffer, start, length)) - 1;
	const known = attachments.indexOf(buffer);
	return known >= 0 ? known : attachments.push(buffer) - 1;
}

export function readAttachedBuffer(decoding: Decoding): ArrayBufferLike {
	const attached = attachment(decoding);
	if (!(attached instanceof Uint8Array)) return attached;
	// This copy has memory of its own, even if the frame is shared.
	return new Uint8Array(attached).buffer;
}

export interface AttachedRange {
	readonly buffer: ArrayBufferLike;
	readonly start: number;
	readonly length: number;
}

/** The bytes that a view covers, beginning at a multiple of `bytesPerElement`. */
export function readAttachedRange(decoding: Decoding, bytesPerElement: number): AttachedRange {
	const attached = attachment(decoding);
	const offset = readCount(decoding);
	const length = readCount(decoding);
	if (offset + length > attached.byteLength) decoding.fail("a view that exceeds its buffer");
	if (length % bytesPerElement !== 0) decoding.fail("a view whose length is not a multiple of its element size");
	const [buffer, base] = attached instanceof Uint8Array ? [attached.buffer, attached.byteOffset] : [attached, 0];
	const start = base + offset;
	if (start % bytesPerElement === 0) return { buffer, start, length };
	return { buffer: buffer.slice(start, start + length), start: 0, length };
}

function attachment(decoding: Decoding): AttachedBytes {
	return decoding.attachments[readCount(decoding)] ?? decoding.fail("a missing attachment");
}

const marked: WeakSet<ArrayBuffer> = globalSlot("skein.transferred", () => new WeakSet());

/**
 * Says that the memory of `value` is to be moved when it is next sent, as an argument or as a result, and returns
 * `value`. A thread of this node gets it without a copy, another node gets its bytes; here it is detached (length 0)
 * as soon as `spawnFn`, or the function that returned it, is done. A view moves the whole buffer under it. If the send is
 * refused, the buffer stays, and a later send copies it.
 *
 * Memory that Node cannot transfer, such as that of WebAssembly or of a native addon, is copied whole and stays usable.
 * A SharedArrayBuffer needs no `transfer`: threads of this node share it.
 *
 * @example
 * const image = new Float32Array(16_000_000);
 * await spawnFn(blur, transfer(image));
 * @throws SKEIN_CODEC_UNSENDABLE for anything but an ArrayBuffer or a view over one, and for a Buffer whose memory
 * other Buffers share
 */
export function transfer<T extends ArrayBufferLike | ArrayBufferView>(value: T): T {
	const buffer: unknown = ArrayBuffer.isView(value) ? value.buffer : value;
	if (types.isSharedArrayBuffer(buffer)) return value;
	if (!types.isArrayBuffer(buffer)) {
		throw new SkeinError("SKEIN_CODEC_UNSENDABLE", "transfer(value): value is not an ArrayBuffer or a view of one");
	}
	if (Buffer.isBuffer(value) && value.byteLength !== buffer.byteLength) {
		const message = "transfer(value): value is a Buffer in memory that other Buffers share; transfer a copy of it";
		throw new SkeinError("SKEIN_CODEC_UNSENDABLE", message);
	}
	marked.add(buffer);
	return value;
}

/** Undoes `transfer` for the buffers in a value that was refused. Otherwise a later send would take them without being asked. */
export function unmark(refused: unknown): void {
	try {
		for (const one of objectsIn(refused)) marked.delete((ArrayBuffer.isView(one) ? one.buffer : one) as ArrayBuffer);
	} catch {
		// A getter throws, or the value is too large to walk. The refusal reports that.
	}
}

/** Whether sending the value would detach a buffer in it. */
export function hasMarked(value: unknown): boolean {
	try {
		for (const one of objectsIn(value))
			if (isMarked((ArrayBuffer.isView(one) ? one.buffer : one) as ArrayBuffer)) return true;
	} catch {
		// As in `unmark`, the value is refused when it is sent.
	}
	return false;
}

export const isMarked = (buffer: ArrayBufferLike): boolean => marked.has(buffer as ArrayBuffer);

/**
 * Makes a message the only owner of its attachments. Call this before the message is passed on: a link or a queue may
 * read the buffers much later. Each marked buffer is detached, and replaced in the list by a new one with its memory.
 * @throws SKEIN_CODEC_UNSENDABLE if a buffer was detached while the message was encoded; the others are then unchanged
 */
export function detachMarked(attachments: Attachment[]): void {
	if (attachments.some(isDetached)) {
		throw new SkeinError("SKEIN_CODEC_UNSENDABLE", "a transferred buffer was detached before it could be sent");
	}
	for (const [i, buffer] of attachments.entries()) {
		if (marked.delete(buffer as ArrayBuffer)) attachments[i] = moveOrCopy(buffer as ArrayBuffer);
	}
}

/** Some memory cannot be transferred, such as that of WebAssembly or of a native addon. */
function moveOrCopy(buffer: ArrayBuffer): ArrayBuffer {
	try {
		return structuredClone(buffer, { transfer: [buffer] });
	} catch {
		return buffer.slice(0);
	}
}
