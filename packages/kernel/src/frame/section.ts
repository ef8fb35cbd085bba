/**
 * Optional parts of a frame between header and payload: `u8 tag, u8 flags, u16 0, u32 length, bytes`.
 *
 * A reader skips sections that it does not know. If flag 1 (mandatory) is set, it refuses the frame instead.
 */
import { SkeinError } from "../skein-error.js";
import { frameSections, HEADER_BYTES } from "./frame-header.js";

export const SECTION_HEADER_BYTES = 8;
const MANDATORY = 1;

export const SectionTag = {
	/** JSON `{ name: amount }`: what the call holds on the node while it runs. */
	resources: 1,
	/** JSON placement options of a call that a task spawned. */
	placement: 2,
	/** u32 each: indexes of the devices that the call gets. If all bits are set, the node chooses. */
	devices: 3,
	/**
	 * JSON `{ labels, preemptible, avoids, tolerations }`: what the node needs to know about the call and reports to
	 * other nodes.
	 */
	claim: 4,
	/** u32: the number under which the call's resources were reserved, or 0 if they were not. */
	reservation: 5,
	/** The streams of a call, see `streams.ts`. Mandatory. */
	streams: 6,
	/** Empty. The section asks for what the task logs. */
	logs: 7,
	/** 8 bytes, with `streams`: the contract whose encoding the caller uses for the values of streams. */
	contract: 8,
	/** The node or thread that the call is for, see `address-sections.ts`. Mandatory if it is a thread. */
	address: 9,
	/** W3C `traceparent`, then `tracestate` after a line feed: the span that the call belongs to. */
	traceContext: 16,
	/** Which attempt at a durable run the call is, see `address-sections.ts`. */
	fencingToken: 18,
	/** UTF-8: whose share of the cluster the call counts against. */
	tenant: 19,
	/** i32: calls with a greater number go first. With flag 2, calls of lower priority may be preempted. */
	priority: 20,
	/** A list in the encoding of values: what the `AsyncLocalStorage` instances of the configuration had at the caller. */
	context: 21,
	/** u32: how many milliseconds the task may run, counted from its start. */
	runTimeout: 22,
	/** The call belongs to a map, see `chunks.ts`. Mandatory if it has further items or captured variables. */
	chunk: 23,
	/**
	 * JSON: what an attempt must know about its durable run. Mandatory if the run would go wrong without it. Empty in a call
	 * whose whole result a run needs.
	 */
	runFacts: 24,
	/** u32: the origin of the thread that should run the call, if that thread is free. */
	preferredThread: 25,
} as const;
export type SectionTag = (typeof SectionTag)[keyof typeof SectionTag];

/** Tags that are reserved but not read yet. Such a section is skipped, or refused if it is mandatory. */
export const ReservedSection = {
	/** Bytes that are the same for all attempts of one call. */
	idempotencyKey: 17,
} as const;

/**
 * Creates the bytes of one section as they appear in a frame. A node that does not know a mandatory section refuses the
 * call.
 */
export function encodeSection(tag: SectionTag, content: Uint8Array, isMandatory = false): Uint8Array {
	const section = new Uint8Array(SECTION_HEADER_BYTES + content.length);
	section[0] = tag;
	section[1] = isMandatory ? MANDATORY : 0;
	// A `DataView` would move a small array out of the heap, which costs more than all the rest.
	for (let byte = 0; byte < 4; byte += 1) section[4 + byte] = content.length >>> (8 * byte);
	section.set(content, SECTION_HEADER_BYTES);
	return section;
}

/**
 * Passes each known section of the frame at `at` to `visit`, in order.
 * @throws SKEIN_LINK_FRAME if the lengths are inconsistent, or for an unknown mandatory section
 */
export function eachSection(
	bytes: Uint8Array,
	view: DataView,
	at: number,
	visit: (tag: number, content: Uint8Array, flags: number) => void,
): void {
	const end = at + HEADER_BYTES + frameSections(view, at);
	for (let position = at + HEADER_BYTES; position < end;) {
		const next = endOfSection(view, position, end);
		const tag = view.getUint8(position);
		if (isKnown(tag)) visit(tag, bytes.subarray(position + SECTION_HEADER_BYTES, next), view.getUint8(position + 1));
		position = next;
	}
}

/** @param end that of all sections */
function endOfSection(view: DataView, position: number, end: number): number {
	if (end - position < SECTION_HEADER_BYTES) throw malformed("a frame section is truncated");
	const next = position + SECTION_HEADER_BYTES + view.getUint32(position + 4, true);
	if (next > end) throw malformed("a section is longer than its frame");
	if ((view.getUint8(position + 1) & MANDATORY) !== 0 && !isKnown(view.getUint8(position)))
		throw malformed(`section ${view.getUint8(position)} is mandatory, but this node does not support it`);
	return next;
}

/**
 * The content of one section of the frame at `at`, or undefined. If several sections have the tag, the last one counts.
 * @throws SKEIN_LINK_FRAME as `eachSection`
 */
export function findSection(bytes: Uint8Array, view: DataView, at: number, tag: SectionTag): Uint8Array | undefined {
	let found: Uint8Array | undefined;
	const end = at + HEADER_BYTES + frameSections(view, at);
	for (let position = at + HEADER_BYTES; position < end;) {
		const next = endOfSection(view, position, end);
		if (view.getUint8(position) === tag) found = bytes.subarray(position + SECTION_HEADER_BYTES, next);
		position = next;
	}
	return found;
}

/** Longer times do not fit into one timer of Node.js. */
const MAX_RUN_TIMEOUT_MS = 2 ** 31 - 2;

export const encodeRunTimeout = (milliseconds: number): Uint8Array =>
	encodeSection(
		SectionTag.runTimeout,
		new Uint8Array(Uint32Array.of(Math.min(Math.ceil(milliseconds), MAX_RUN_TIMEOUT_MS)).buffer),
	);

/** In milliseconds. 0 if the call has no `runTimeout`. @throws SKEIN_LINK_FRAME */
export function findRunTimeout(bytes: Uint8Array, view: DataView, at: number): number {
	const content = findSection(bytes, view, at, SectionTag.runTimeout);
	if (content === undefined) return 0;
	if (content.length !== 4) throw malformed(`the runTimeout of a call has ${content.length} bytes, not 4`);
	return Math.min(view.getUint32(content.byteOffset - bytes.byteOffset, true), MAX_RUN_TIMEOUT_MS);
}

const known: ReadonlySet<number> = new Set(Object.values(SectionTag));
const isKnown = (tag: number): boolean => known.has(tag);
const malformed = (what: string): SkeinError => new SkeinError("SKEIN_LINK_FRAME", what);
