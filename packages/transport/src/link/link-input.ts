/**
 * These parts of a link take what arrives: they join long frames, check that frames make progress, and keep what came
 * before the link was attached.
 */
import { copyBytes, HEADER_BYTES, type LinkHandlers, SkeinError } from "@skein/kernel";
import { findHeaderProblem, isDataKind } from "../frame/frame-checks.js";

const MAX_PARTIAL_FRAMES = 3;
/** The maximum size of one part. Senders use half of it. */
const MAX_PART_BYTES = 1024 * 1024;
const GROWTH_FACTOR = 16;

interface Assembly {
	/** The memory of the frame, or only of its beginning while no more was allocated. */
	bytes: Uint8Array;
	readonly length: number;
	size: number;
}

/**
 * Joins long frames that arrive in parts: `u32 lane, u32 length of the frame, u32 bytes before this part, u32 0`, then
 * the bytes, which the reader has put into their place already.
 *
 * P1  the parts of one lane arrive in order and without a gap. Otherwise the link ends.
 * P2  a frame above the limit is refused at its first part.
 * P3  a frame has at most GROWTH_FACTOR times as much memory as the bytes that have arrived, or space for the next part. For
 *     this, its beginning is copied from time to time. All these copies together are little more than a fifteenth of
 *     its bytes.
 */
export class BulkReceiver {
	readonly #limit: number;
	readonly #assemblies: (Assembly | undefined)[] = [];
	/** The lane and the size of the part that was opened last. */
	#lane = 0;
	#open = 0;

	constructor(limit: number) {
		this.#limit = limit;
	}

	/** Returns the memory for the `size` bytes of a part. @throws SKEIN_LINK_FRAME */
	open(preamble: Uint8Array, size: number): Uint8Array {
		const view = new DataView(preamble.buffer, preamble.byteOffset, preamble.byteLength);
		const lane = view.getUint32(0, true);
		const length = view.getUint32(4, true);
		if (lane >= MAX_PARTIAL_FRAMES) throw malformed(`a frame fragment has the invalid lane ${lane}`);
		if (length > this.#limit) throw malformed(`a frame of ${length} bytes is above the limit of ${this.#limit}`);
		if (length < HEADER_BYTES) throw malformed(`a fragmented frame declares ${length} bytes, less than its header`);
		const known = this.#assemblies[lane];
		const before = known?.size ?? 0;
		const isNext = view.getUint32(8, true) === before && length === (known?.length ?? length);
		if (!isNext || size === 0 || size > length - before) {
			throw malformed("a frame fragment is out of sequence");
		}
		if (size > MAX_PART_BYTES)
			throw malformed(`a frame fragment of ${size} bytes is above the limit of ${MAX_PART_BYTES}`);
		const assembly = known ?? { bytes: new Uint8Array(), length, size: 0 };
		if (before + size > assembly.bytes.length) assembly.bytes = grown(assembly, before + size);
		this.#assemblies[lane] = assembly;
		this.#lane = lane;
		this.#open = size;
		return assembly.bytes.subarray(before, before + size);
	}

	/**
	 * This is called when the part has arrived. Returns the frame, in a buffer of its own, if it is now complete. @throws
	 * SKEIN_LINK_FRAME
	 */
	close(): Uint8Array | undefined {
		const assembly = this.#assemblies[this.#lane]!;
		assembly.size += this.#open;
		if (assembly.size < assembly.length) return undefined;
		this.#assemblies[this.#lane] = undefined;
		return checked(assembly, this.#limit);
	}
}

/** Allocates space for this many bytes. @throws SKEIN_LINK_FRAME if this process does not have enough memory */
function grown({ bytes, length, size }: Assembly, needed: number): Uint8Array {
	let capacity = length;
	while (capacity > Math.max(needed, GROWTH_FACTOR * size))
		capacity = Math.max(needed, Math.floor(capacity / GROWTH_FACTOR));
	try {
		const larger = Buffer.allocUnsafeSlow(capacity);
		larger.set(bytes.subarray(0, size));
		return larger;
	} catch (cause) {
		throw new SkeinError("SKEIN_LINK_FRAME", `out of memory for a frame of ${length} bytes`, { cause });
	}
}

function checked({ bytes, length }: Assembly, limit: number): Uint8Array {
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	const problem = findHeaderProblem(view, 0, limit);
	if (problem !== undefined) throw problem;
	if (view.getUint32(0, true) !== length || !isDataKind(view.getUint8(4))) {
		throw malformed("the fragments do not add up to a data frame");
	}
	return bytes;
}

const malformed = (what: string): SkeinError => new SkeinError("SKEIN_LINK_FRAME", what);

const MIN_PROGRESS_BYTES = 64 * 1024;

interface FrameProgress {
	/** The number of bytes that the stream has received. */
	readonly received: number;
	/** How many of them belong to a frame that is not complete. */
	readonly incomplete: number;
}

/**
 * Checks that frames which have begun make progress. A peer that sends a byte now and then is not silent, and could
 * otherwise leave a frame incomplete forever. It checks only when it is called, and needs no timer and nothing per
 * frame.
 *
 * F1  within `timeout`, a frame that has begun must be complete or have grown by MIN_PROGRESS_BYTES.
 * F2  time in which nothing arrived does not count, because silence has a limit of its own.
 */
export class FrameWatch {
	readonly #frames: FrameProgress;
	readonly #timeout: number;
	/** The position in the stream where the last checked frame began, and how much of it had arrived when its time began. */
	#begin = -1;
	#progress = 0;
	#since = 0;
	#checkedAt = 0;
	#received = 0;

	constructor(frames: FrameProgress, timeout: number) {
		this.#frames = frames;
		this.#timeout = timeout;
	}

	/** Whether a frame takes too long (F1). */
	isStuck(now: number): boolean {
		const { received, incomplete } = this.#frames;
		if (received === this.#received) this.#since += now - this.#checkedAt;
		this.#checkedAt = now;
		this.#received = received;
		const begin = received - incomplete;
		if (incomplete === 0 || begin !== this.#begin || incomplete - this.#progress >= MIN_PROGRESS_BYTES) {
			this.#begin = begin;
			this.#progress = incomplete;
			this.#since = now;
		}
		return now - this.#since >= this.#timeout;
	}

	/** Ignores the time until now. */
	restart(now: number): void {
		this.#since = now;
		this.#checkedAt = now;
	}
}

/** The cost of an event besides its bytes, so that many small events are limited as well. */
const EVENT_OVERHEAD_BYTES = 256;

type HeldEvent = (handlers: LinkHandlers) => void;

/**
 * What a link received before it was attached. It is buffered in order, copied, and counted, so that it can be limited.
 */
interface HeldEvents {
	/** The approximate bytes of memory in use. */
	readonly cost: number;
	addRun(bytes: Uint8Array, start: number, end: number): void;
	add(event: HeldEvent): void;
	/** Removes and returns the oldest event. */
	next(): HeldEvent | undefined;
	clear(): void;
}

export function createHeldEvents(): HeldEvents {
	let events: HeldEvent[] = [];
	let at = 0;
	let cost = 0;
	return {
		get cost() {
			return cost;
		},
		addRun(run, start, end) {
			const copy = copyBytes(run, start, end);
			cost += copy.length + EVENT_OVERHEAD_BYTES;
			events.push((handlers) => handlers.onFrames(copy, 0, copy.length));
		},
		add(event) {
			cost += EVENT_OVERHEAD_BYTES;
			events.push(event);
		},
		next: () => events[at++],
		clear() {
			events = [];
			at = 0;
			cost = 0;
		},
	};
}
