/**
 * Holds an encoded state in little memory. A few bytes in a `Buffer` cost 200 bytes of objects, and keep the whole block alive that they
 * were cut from. In a string they cost 16. Large values stay outside the heap.
 */

export type CompactBytes = string | Uint8Array;

const MAX_STRING_BYTES = 512;

export const compact = (bytes: Uint8Array): CompactBytes =>
	bytes.length > MAX_STRING_BYTES
		? bytes
		: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");

export const expand = (bytes: CompactBytes): Uint8Array =>
	typeof bytes === "string" ? Buffer.from(bytes, "latin1") : bytes;
