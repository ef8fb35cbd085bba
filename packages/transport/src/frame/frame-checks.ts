/** These functions check frames by their headers alone, when they arrive and before they are sent. */
import {
	FrameKind,
	frameKind,
	frameLength,
	frameNumber,
	frameSections,
	HEADER_BYTES,
	isStreamKind,
	SkeinError,
} from "@skein/kernel";

const LAST_KIND: number = FrameKind.reject;
/** The bytes of a part before its content. */
export const PART_PREAMBLE_BYTES = 16;
export const PART_HEAD_BYTES: number = HEADER_BYTES + PART_PREAMBLE_BYTES;

/** Whether frames of a known kind are data. The other kinds belong to the link itself. */
export const isDataKind = (kind: number): boolean =>
	kind <= FrameKind.lost || kind >= FrameKind.items || kind === FrameKind.started;

/** Returns SKEIN_LINK_FRAME if the frame with its header at `at` cannot be accepted, and otherwise undefined. */
export function findHeaderProblem(view: DataView, at: number, limit: number): SkeinError | undefined {
	const length = frameLength(view, at);
	if (length < HEADER_BYTES) {
		return refuse(`a frame declares ${length} bytes, less than its header of ${HEADER_BYTES}`, { length, limit });
	}
	if (length > limit) {
		return refuse(`a frame declares ${length} bytes, more than the limit of ${limit} (limits.maxFrame)`, {
			length,
			limit,
		});
	}
	const kind = frameKind(view, at);
	if (kind === 0 || (kind > LAST_KIND && kind !== FrameKind.part && kind !== FrameKind.started && !isStreamKind(kind)))
		return refuse(`a frame has the unknown kind ${kind}`, { kind });
	if (kind === FrameKind.part && length < PART_HEAD_BYTES)
		return refuse("a frame fragment has no preamble", { length });
	const sections = frameSections(view, at);
	if (kind === FrameKind.part && sections > 0) return refuse("a frame fragment has sections", { sections });
	if (sections > length - HEADER_BYTES) {
		const room = length - HEADER_BYTES;
		return refuse(`a frame declares ${sections} bytes of sections but has space for only ${room}`, { sections, room });
	}
	return undefined;
}

/**
 * Returns SKEIN_LINK_FRAME if the frame with its header at `at` does not have the expected number, and otherwise
 * undefined.
 */
export function findNumberProblem(view: DataView, at: number, due: number): SkeinError | undefined {
	const number = frameNumber(view, at);
	if (number === due) return undefined;
	return refuse(`received frame ${number} but expected ${due}: frames were lost, duplicated or reordered`, {
		number,
		due,
	});
}

const refuse = (message: string, details: Readonly<Record<string, unknown>>): SkeinError =>
	new SkeinError("SKEIN_LINK_FRAME", message, { details });

/**
 * Checks frames against the peer's limit before they are sent.
 * @throws SKEIN_LINK_FRAME if a frame in `bytes[start, end)` is longer than `limit`
 */
export function checkRun(bytes: Uint8Array, start: number, end: number, limit: number): void {
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	for (let at = start; at < end;) {
		const length = Math.max(HEADER_BYTES, frameLength(view, at));
		if (length > limit) throw createTooLongError(length, limit);
		at += length;
	}
}

export function createTooLongError(length: number, limit: number): SkeinError {
	const message = `a frame of ${length} bytes is longer than the ${limit} that the peer accepts: raise limits.maxFrame there, or send less at a time, as a stream`;
	return new SkeinError("SKEIN_LINK_FRAME", message, { details: { length, limit } });
}
