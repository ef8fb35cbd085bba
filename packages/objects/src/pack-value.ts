/**
 * Writes a value into shared memory, from which every thread of a node can read it. Buffers of 16 KiB and more are
 * stored after the encoded value, and threads use them without a copy.
 *
 * The numbers at the beginning are little-endian: the version and the number of buffers (4 bytes each), the length of
 * the encoded value, and then start and length of each buffer (8 bytes each, as floats).
 */
import { ByteWriter, completeValue, decodeValue, detachMarked, encodeValue, takeLate } from "@skein/codec";
import { type Attachment, SkeinError } from "@skein/kernel";
import { askForHugePages } from "./map-memory.js";

const VERSION = 1;
const HEADER_BYTES = 16;
const RANGE_BYTES = 16;
/**
 * Every buffer begins at a multiple of this, so that views with elements of any size can use it. With 8, copying takes up to
 * three times as long, because the copy then often begins slightly later in a page of memory than the original.
 */
const ALIGNMENT_BYTES = 64;

/** Refers to large buffers without copying them, so that they are copied only once, into the shared memory. */
class ViewWriter extends ByteWriter {
	override copyToAttach(buffer: ArrayBufferLike, start: number, length: number): ArrayBuffer {
		// Only `store` gets this object, and it can read bytes from both types.
		return new Uint8Array(buffer, start, length) as unknown as ArrayBuffer;
	}
}

/** The encoded value, before it has memory of its own. */
export interface Packing {
	readonly byteLength: number;
	/** How many bytes precede the large buffers. */
	readonly encodedLength: number;
	readonly buffers: readonly Uint8Array[];
	/** The same value, for memory that has one of its buffers already. */
	around(placed: PlacedBuffer): Packing;
	/** Gives all bytes to `write`. Must be called once, in the turn in which the value was encoded. */
	store(write: (bytes: Uint8Array, at: number) => void): void;
}

interface PlacedBuffer {
	readonly array: Uint8Array;
	readonly start: number;
	/** The other buffers are stored from here on. */
	readonly end: number;
}

/** @throws SKEIN_CODEC_LIMIT */
export function packInto(packing: Packing): SharedArrayBuffer {
	const memory = allocateShared(packing.byteLength);
	const all = new Uint8Array(memory);
	packing.store((bytes, at) => all.set(bytes, at));
	return memory;
}

/** @param what names the value in errors @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT */
export function encodeToPack(value: unknown, what: string): Packing {
	const writer = new ViewWriter();
	writer.attachments = [];
	encodeValue(writer, value, what);
	return layOut(writer, writer.takeAttachments() ?? []);
}

function layOut(writer: ByteWriter, attachments: Attachment[], placed?: PlacedBuffer): Packing {
	const buffers = attachments.map(asBytes);
	const sizes = attachments.map(({ byteLength }) => byteLength);
	const first = HEADER_BYTES + RANGE_BYTES * sizes.length;
	let end = placed?.end ?? first + writer.position;
	const starts = sizes.map((size, i) => {
		if (placed !== undefined && buffers[i] === placed.array) return placed.start;
		const start = Math.ceil(end / ALIGNMENT_BYTES) * ALIGNMENT_BYTES;
		end = start + size;
		return start;
	});
	const head = new DataView(new ArrayBuffer(first));
	head.setUint32(0, VERSION, true);
	head.setUint32(4, sizes.length, true);
	head.setFloat64(8, writer.position, true);
	for (const [i, start] of starts.entries()) {
		head.setFloat64(HEADER_BYTES + RANGE_BYTES * i, start, true);
		head.setFloat64(HEADER_BYTES + RANGE_BYTES * i + 8, sizes[i]!, true);
	}
	return {
		byteLength: end,
		encodedLength: first + writer.position,
		buffers,
		around: (given) => layOut(writer, attachments, given),
		store(write) {
			write(new Uint8Array(head.buffer), 0);
			write(writer.bytes.subarray(0, writer.position), first);
			for (const [i, buffer] of buffers.entries()) if (buffer !== placed?.array) write(buffer, starts[i]!);
			detachMarked(attachments);
		},
	};
}

/** Returns the value in shared memory, and how many of its bytes had to be copied. @param from where it begins */
export function unpackValue(memory: ArrayBufferLike, from = 0): { readonly value: unknown; readonly copied: number } {
	// Without a length, a view of growable memory is of a slower kind.
	const length = memory.byteLength - from;
	const head = new DataView(memory, from, length);
	const version = head.getUint32(0, true);
	if (version !== VERSION) {
		const message = `a shared object has version ${version}, and this node reads version ${VERSION}; run the same release of skein on all nodes`;
		throw new SkeinError("SKEIN_CODEC_MALFORMED", message);
	}
	const count = head.getUint32(4, true);
	const copied = head.getFloat64(8, true);
	const buffers = Array.from({ length: count }, (_, i) => {
		const at = HEADER_BYTES + RANGE_BYTES * i;
		return new Uint8Array(memory, from + head.getFloat64(at, true), head.getFloat64(at + 8, true));
	});
	const start = HEADER_BYTES + RANGE_BYTES * count;
	const value = decodeValue(new Uint8Array(memory, from, length), start, start + copied, undefined, buffers);
	const late = takeLate();
	return { value: late === undefined ? value : completeValue(value, late), copied };
}

/** @throws SKEIN_CODEC_LIMIT */
export function allocateShared(size: number): SharedArrayBuffer {
	let memory: SharedArrayBuffer;
	try {
		memory = new SharedArrayBuffer(size);
	} catch (cause) {
		throw new SkeinError("SKEIN_CODEC_LIMIT", `out of memory for a shared object of ${size} bytes`, { cause });
	}
	askForHugePages(memory);
	return memory;
}

const asBytes = (buffer: Attachment | Uint8Array): Uint8Array =>
	buffer instanceof Uint8Array ? buffer : new Uint8Array(buffer);
