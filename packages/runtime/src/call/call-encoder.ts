/** Encodes a call once, with header, sections and arguments, in a buffer that is reused. */
import { ByteWriter } from "@skein/codec";
import {
	type Attachment,
	encodeSection,
	type Frame,
	FrameKind,
	frameIn,
	frameSections,
	HEADER_BYTES,
	SectionTag,
	setCallTyped,
	setFrameLength,
	setFrameSections,
	writeHeader,
} from "@skein/kernel";
import { contextSection } from "@skein/pool/thread";
import { traceSection } from "../trace/open-tracing.js";
import { joinSections } from "./call-plan.js";
import type { OutgoingCall } from "./outgoing-call.js";

export class CallEncoder {
	readonly #writer = attaching(new ByteWriter(4096));
	readonly #origin: number;
	#isEncoding = false;

	constructor(origin: number) {
		this.#origin = origin;
	}

	/** Recycles the attachments of a finished call, whose memory can be reused. */
	recycle(attachments: readonly Attachment[]): void {
		this.#writer.recycle(attachments);
	}

	/**
	 * Returns the frame. Unless it is large or has attachments, it is valid only until the next call of `encode`. `call.call` and
	 * `call.sequence` must be set.
	 * @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT, before anything is sent
	 */
	encode(call: OutgoingCall, args: readonly unknown[], extra?: Uint8Array): Frame {
		// A getter of an argument may make a call, which must not overwrite the one that is being encoded.
		const isNested = this.#isEncoding;
		const writer = isNested ? attaching(new ByteWriter(512)) : this.#writer;
		const sections = (call.plan.sections?.length ?? 0) + (extra?.length ?? 0);
		writer.reset();
		writer.ensure(HEADER_BYTES + sections);
		let position = HEADER_BYTES;
		if (call.plan.sections !== undefined) position = put(writer, position, call.plan.sections);
		if (extra !== undefined) position = put(writer, position, extra);
		writer.position = position;
		let typed: boolean;
		this.#isEncoding = true;
		try {
			typed = call.entry.codec.encodeArguments(writer, args);
		} finally {
			this.#isEncoding = isNested;
		}
		const fields = {
			kind: FrameKind.call,
			call: call.call,
			target: call.entry.index,
			remaining: Math.min(Math.ceil(call.timeout), 0xffff_ffff),
			sections,
			origin: this.#origin,
			sequence: call.sequence,
		};
		writeHeader(writer.view, 0, fields, writer.position - HEADER_BYTES);
		if (typed) setCallTyped(writer.view, 0);
		const frame = writer.takeFrame();
		call.lateArguments?.keep(frame);
		return frame;
	}
}

/** Returns the position after the bytes. */
function put({ bytes }: ByteWriter, position: number, part: Uint8Array): number {
	bytes.set(part, position);
	return position + part.length;
}

function attaching(writer: ByteWriter): ByteWriter {
	writer.attachments = [];
	return writer;
}

/** Run facts without a fencing token say that a durable run needs the whole result of the call. */
export const FOR_RUN: Uint8Array = encodeSection(SectionTag.runFacts, new Uint8Array());

/** The sections of a call that the node with this name has placed or forwards. */
export const sectionsOf = (call: OutgoingCall, node: string): Uint8Array | undefined =>
	joinSections(call.plan.sections, ownSections(call, node));

/** The sections that can differ between calls with the same plan. */
export function ownSections(
	{ to, extras: { span, context, isForRun } }: OutgoingCall,
	node: string,
): Uint8Array | undefined {
	const address = to?.sectionFrom(node);
	if (span === undefined && context === undefined && !isForRun) return address;
	return joinSections(
		address,
		span && traceSection(span.trace),
		contextSection(context),
		isForRun ? FOR_RUN : undefined,
	);
}

/** Writes the frame of a call with new sections, because its plan has changed since the frame was encoded. */
export function withSections(frame: Frame, sections: Uint8Array | undefined): Frame {
	const before = frameSections(frame.view, frame.start);
	const added = sections?.length ?? 0;
	if (before === 0 && added === 0) return frame;
	const old = frame.bytes.subarray(frame.start, frame.end);
	const rebuilt = frameIn(new Uint8Array(old.length - before + added), frame.attachments);
	rebuilt.bytes.set(old.subarray(0, HEADER_BYTES));
	if (sections !== undefined) rebuilt.bytes.set(sections, HEADER_BYTES);
	rebuilt.bytes.set(old.subarray(HEADER_BYTES + before), HEADER_BYTES + added);
	setFrameLength(rebuilt.view, 0, rebuilt.end);
	setFrameSections(rebuilt.view, 0, added);
	return rebuilt;
}
