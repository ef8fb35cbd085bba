/** Sends a frame over a link, and makes the last changes to it that depend on the link or on the time. */

import { ByteWriter, encodeArguments } from "@skein/codec";
import {
	type Clock,
	copyBytes,
	type Frame,
	findPayload,
	frameAttempt,
	frameIn,
	frameOrigin,
	frameSequence,
	frameTyped,
	type Link,
	SkeinError,
	setFrameGeneric,
	setFrameLength,
	setFrameRemaining,
	splitTail,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";

/** Whether the frame has memory that only threads of this node can share. That of WebAssembly has no length itself. */
export const isShared = ({ attachments }: Frame): boolean =>
	attachments?.some((one) => one instanceof SharedArrayBuffer || one.byteLength === undefined) ?? false;

/** @throws SKEIN_CODEC_UNSENDABLE for a frame with such memory */
export function refuseShared(frame: Frame): void {
	if (!isShared(frame)) return;
	const message = "a SharedArrayBuffer can only be shared with threads of the same node; send a copy of its bytes";
	throw new SkeinError("SKEIN_CODEC_UNSENDABLE", message);
}

/**
 * Returns false if the link is above its high-water mark. @throws SKEIN_CODEC_UNSENDABLE for shared
 * memory, SKEIN_LINK_FRAME for a frame that is too long; then nothing is sent
 */
export function sendFrame(link: Link, frame: Frame): boolean {
	if (frame.attachments === undefined) return link.send(frame.bytes, frame.start, frame.end);
	refuseShared(frame);
	const [head, ...tail] = splitTail(frame);
	return link.send(head!, 0, head!.length, tail);
}

/**
 * Writes into a frame how much time its call has left. It never writes a point in time, because the clocks of two
 * machines may differ.
 * Use this for a call with a deadline that is being sent now. If its time is over, one millisecond is written, because
 * 0 would mean no deadline.
 */
export function stampRemaining({ view, start }: Frame, deadline: number, clock: Clock): void {
	setFrameRemaining(view, start, Math.min(Math.max(1, Math.ceil(deadline - clock.now())), 0xffff_ffff));
}

/** Identifies a link by the first call that it carried: the number of its task, and the attempt. Both sides know these. */
export const firstTask = ({ view, start }: Frame): string =>
	`${frameOrigin(view, start)} ${frameSequence(view, start)} ${frameAttempt(view, start)}`;

/**
 * Writes the frame of a call in the encoding that every node can read. It is needed if the other node's function has
 * another contract.
 * Returns the same frame if it uses that encoding already, and otherwise a new one.
 * @throws SKEIN_CODEC_MALFORMED if only the thread that made the call knows the types of its function
 */
export function inGenericEncoding(frame: Frame, { codec }: RegisteredFunction): Frame {
	if (!frameTyped(frame.view, frame.start)) return frame;
	const payload = findPayload(frame);
	const writer = new ByteWriter(2 * (frame.end - frame.start));
	const head = frame.bytes.subarray(frame.start, payload.start);
	writer.bytes.set(head);
	writer.position = head.length;
	encodeArguments(writer, codec.decodeArguments(payload, true));
	const other = frameIn(copyBytes(writer.bytes, 0, writer.position));
	setFrameLength(other.view, 0, other.end);
	setFrameGeneric(other.view, 0);
	return other;
}
