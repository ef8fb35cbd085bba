/** A section of its frame describes the streams of a call, and further frames carry their values, credit and ends. */
import { SkeinError } from "../skein-error.js";
import { copyBytes, type Frame, frameIn } from "./frame.js";
import { FrameKind, HEADER_BYTES, setFrameTyped, writeHeader } from "./frame-header.js";
import { encodeSection, findSection, SectionTag } from "./section.js";

/** How much of one stream may be in flight. The last value may exceed the limit of bytes. */
export interface StreamWindow {
	readonly items: number;
	readonly bytes: number;
}

/** The window that is used unless another one is given. */
export const defaultStreamWindow: StreamWindow = { items: 1_024, bytes: 1024 * 1024 };

export type StreamForm = "iterable" | "readable";

export interface StreamArgument {
	readonly position: number;
	readonly form: StreamForm;
}

/**
 * How a call declares its streams.
 *
 * ```
 * u32 values, u32 bytes   of the task's values that the caller accepts before it grants more; 0, 0 if it wants no stream
 * then for each stream among the arguments, numbered from 1 in their order:
 * u32 position            of the argument
 * u32 form                0 async iterable · 1 ReadableStream
 * ```
 * The contract of the caller is in another section, which a reader may skip.
 */
export interface StreamSection {
	/** Undefined if the call returns a value and not a stream. */
	readonly result: StreamWindow | undefined;
	readonly args: readonly StreamArgument[];
	/**
	 * The contract whose encoding the caller uses for values, as 16 hex digits. If undefined or empty, the caller uses
	 * only the generic encoding.
	 */
	readonly contract?: string | undefined;
}

/** The maximum number of streams among the arguments of one call. */
export const MAX_ARGUMENT_STREAMS = 64;
/** The number of the stream of values that a task yields. */
export const RESULT_STREAM = 0;

/** The number of the stream of a task's reports. Every call has this stream. */
export const REPORT_STREAM = 0xffff_ffff;
/** The number of the stream of what a task logs. Only calls that asked for it have this stream. */
export const LOG_STREAM = 0xffff_fffe;
/**
 * The number of the stream with one value: the address of a result that stays where it was created, if the caller asked
 * for that.
 */
export const KEPT_STREAM = 0xffff_fffd;
/** Whether a stream carries a task's reports or logs. */
export const isReportOrLog = (stream: number): boolean => stream >= LOG_STREAM;
/** The maximum size in bytes of one encoded report, and of one log entry. */
export const REPORT_BYTES = 4 * 1024;

const HEAD_BYTES = 8;
const ARGUMENT_BYTES = 8;

/** Encodes the sections as they appear in a frame. */
export function encodeStreams({ result, args, contract }: StreamSection): Uint8Array {
	const content = new Uint8Array(HEAD_BYTES + ARGUMENT_BYTES * args.length);
	const view = new DataView(content.buffer);
	view.setUint32(0, result?.items ?? 0, true);
	view.setUint32(4, result?.bytes ?? 0, true);
	args.forEach(({ position, form }, i) => {
		view.setUint32(HEAD_BYTES + ARGUMENT_BYTES * i, position, true);
		view.setUint32(HEAD_BYTES + ARGUMENT_BYTES * i + 4, form === "readable" ? 1 : 0, true);
	});
	const streams = encodeSection(SectionTag.streams, content, true);
	if (contract === undefined || contract === "") return streams;
	return Buffer.concat([streams, encodeSection(SectionTag.contract, Buffer.from(contract, "hex"))]);
}

/** The streams of the call whose frame begins at `at`, or undefined if it has none. @throws SKEIN_LINK_FRAME */
export function findStreams(bytes: Uint8Array, view: DataView, at: number): StreamSection | undefined {
	const content = findSection(bytes, view, at, SectionTag.streams);
	if (content === undefined) return undefined;
	const count = (content.length - HEAD_BYTES) / ARGUMENT_BYTES;
	if (!Number.isInteger(count) || count < 0 || count > MAX_ARGUMENT_STREAMS) {
		throw new SkeinError(
			"SKEIN_LINK_FRAME",
			`the stream section of a call has an invalid length of ${content.length} bytes`,
		);
	}
	const fields = new DataView(content.buffer, content.byteOffset, content.length);
	const window = { items: fields.getUint32(0, true), bytes: fields.getUint32(4, true) };
	const args = Array.from({ length: count }, (_, i): StreamArgument => {
		const field = HEAD_BYTES + ARGUMENT_BYTES * i;
		return {
			position: fields.getUint32(field, true),
			form: fields.getUint32(field + 4, true) === 1 ? "readable" : "iterable",
		};
	});
	const contract = findSection(bytes, view, at, SectionTag.contract);
	return {
		result: window.items === 0 || window.bytes === 0 ? undefined : window,
		args,
		contract: contract && Buffer.from(contract).toString("hex"),
	};
}

/**
 * The frame kinds of one stream. Its values and its end go one way, and what its reader sends back goes the other way.
 */
export interface StreamKinds {
	readonly items: FrameKind;
	readonly credit: FrameKind;
	readonly end: FrameKind;
}

export const TO_CALLER: StreamKinds = { items: FrameKind.items, credit: FrameKind.credit, end: FrameKind.end };
export const TO_CALLEE: StreamKinds = {
	items: FrameKind.itemsDown,
	credit: FrameKind.creditDown,
	end: FrameKind.endDown,
};

/** Whether frames of a kind belong to a stream of a call. */
export const isStreamKind = (kind: number): boolean =>
	(kind >= FrameKind.items && kind <= FrameKind.end) || (kind >= FrameKind.itemsDown && kind <= FrameKind.endDown);

/** This bit is added to the length of a value that is written in the encoding of the contract. */
export const TYPED_VALUE = 0x8000_0000;

/** `typed` allows the sender to write values in the encoding of the contract. */
export function creditFrame(
	kind: FrameKind,
	call: number,
	stream: number,
	{ items, bytes, typed = false }: StreamWindow & { readonly typed?: boolean },
): Frame {
	const frame = frameIn(new Uint8Array(HEADER_BYTES));
	writeHeader(frame.view, 0, { kind, call, target: stream, remaining: items, sequence: bytes }, 0);
	if (typed) setFrameTyped(frame.view, 0);
	return frame;
}

/** @param error an encoded error, or empty if the stream ended without one */
export function endFrame(kind: FrameKind, call: number, stream: number, error: Uint8Array = new Uint8Array()): Frame {
	const frame = frameIn(new Uint8Array(HEADER_BYTES + error.length));
	writeHeader(frame.view, 0, { kind, call, target: stream }, error.length);
	frame.bytes.set(copyBytes(error), HEADER_BYTES);
	return frame;
}
