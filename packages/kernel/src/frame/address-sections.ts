/** These sections of a frame say which node and thread a call must reach, and whose calls that node must refuse. */
import { SkeinError } from "../skein-error.js";
import type { Frame } from "./frame.js";
import { FrameKind, frameKind, frameSections, frameTarget, SUSPENDED } from "./frame-header.js";
import { encodeSection, findSection, SectionTag } from "./section.js";

/** Pins a call to a node. Calls with the same key also run on one thread of that node, in order. */
export interface CallAddress {
	/** The name of the node. */
	readonly node: string;
	/** An integer from 0 to 2^32 - 2. If absent, any thread or a service of the node may handle the call. */
	readonly key?: number | undefined;
}

const NO_KEY = 0xffff_ffff;

/**
 * The address of a call that is for one node only, and perhaps for one key on that node. In a frame it is a section:
 * u32 key, then the node's name. With a key the section is mandatory, because a node that does not know it would run
 * the call on any thread.
 */
export function encodeAddress({ node, key }: CallAddress): Uint8Array {
	const name = Buffer.from(node, "utf8");
	const content = new Uint8Array(4 + name.length);
	// A `DataView` would move the array out of the heap.
	for (let byte = 0; byte < 4; byte += 1) content[byte] = (key ?? NO_KEY) >>> (8 * byte);
	content.set(name, 4);
	return encodeSection(SectionTag.address, content, key !== undefined);
}

/** Returns undefined if the call has no address. @throws SKEIN_LINK_FRAME */
export function findAddress({ bytes, view, start }: Frame): CallAddress | undefined {
	if (frameSections(view, start) === 0) return undefined;
	const content = findSection(bytes, view, start, SectionTag.address);
	if (content === undefined) return undefined;
	if (content.length < 4) throw new SkeinError("SKEIN_LINK_FRAME", "the address section of a call is truncated");
	const key = new DataView(content.buffer, content.byteOffset, 4).getUint32(0, true);
	const node = Buffer.from(content.buffer, content.byteOffset + 4, content.length - 4).toString("utf8");
	return key === NO_KEY ? { node } : { node, key };
}

export interface Fence {
	/** Of two attempts at one run, the later one has the greater token. */
	readonly token: number;
	/** 0 for the first one. */
	readonly attempt: number;
	/** The id of the run. It is empty if a node older than 0.2.0 made the call. */
	readonly run: string;
	/** JSON for the workflow engine. The thread itself reads only `configuredTimeout`. */
	readonly facts?: string | undefined;
	/** Whether a node that cannot read `facts` must refuse the call. */
	readonly needsFacts?: boolean;
	/** The origin of the thread that has the run's function in memory. */
	readonly thread?: number | undefined;
	/** @internal Stays with the caller, and gets the `progress` of the call. Most runs report nothing, and so need no reader. */
	readonly onFirstReport?: (progress: AsyncIterable<unknown>) => void;
	/** @internal Stays with the caller, and is called if the call fails without having started. */
	readonly onRefused?: () => void;
}

const FENCE_HEADER_BYTES = 12;

/** Which attempt at which durable run the call is: `u64 token, u32 attempt`, and the id of the run in UTF-8. The other fields have sections of their own. */
export function encodeFence({ token, attempt, run, facts, needsFacts, thread }: Fence): Uint8Array {
	const content = Buffer.allocUnsafe(FENCE_HEADER_BYTES + Buffer.byteLength(run));
	content.writeUInt32LE(token % 2 ** 32, 0);
	content.writeUInt32LE(Math.floor(token / 2 ** 32), 4);
	content.writeUInt32LE(attempt, 8);
	content.write(run, FENCE_HEADER_BYTES);
	const sections = [encodeSection(SectionTag.fencingToken, content)];
	if (facts !== undefined) sections.push(encodeSection(SectionTag.runFacts, Buffer.from(facts), needsFacts));
	if (thread !== undefined)
		sections.push(encodeSection(SectionTag.preferredThread, new Uint8Array(Uint32Array.of(thread).buffer)));
	return sections.length === 1 ? sections[0]! : Buffer.concat(sections);
}

export function findPreferredThread({ bytes, view, start }: Frame): number | undefined {
	if (frameSections(view, start) === 0) return undefined;
	const section = findSection(bytes, view, start, SectionTag.preferredThread);
	return section?.length === 4 ? Buffer.from(section).readUInt32LE() : undefined;
}

export function findFence({ bytes, view, start }: Frame): Fence | undefined {
	if (frameSections(view, start) === 0) return undefined;
	const section = findSection(bytes, view, start, SectionTag.fencingToken);
	if (section === undefined || section.length < FENCE_HEADER_BYTES) return undefined;
	const content = Buffer.from(section.buffer, section.byteOffset, section.length);
	const facts = findSection(bytes, view, start, SectionTag.runFacts);
	return {
		...(facts === undefined ? {} : { facts: Buffer.from(facts).toString() }),
		token: content.readUInt32LE(0) + content.readUInt32LE(4) * 2 ** 32,
		attempt: content.readUInt32LE(8),
		run: content.toString("utf8", FENCE_HEADER_BYTES),
	};
}

/** Whether a reply says that a durable run continues later. */
export const isSuspension = ({ view, start }: Frame): boolean =>
	frameKind(view, start) === FrameKind.threw && frameTarget(view, start) === SUSPENDED;
