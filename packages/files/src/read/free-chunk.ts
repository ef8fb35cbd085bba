/**
 * Frees ranges as soon as they are read. They wait in the read-ahead until they are in the old generation, where V8
 * would let 64 MiB of them pile up in each thread.
 */

const unshared = new WeakSet<ArrayBufferLike>();

/** Declares that only the reader of this chunk has its memory. */
export const markUnshared = ({ buffer }: Uint8Array): void => void unshared.add(buffer);

/** Empties all views of the chunk's memory. It does nothing if a cache or a source may share that. */
export function freeChunk({ buffer }: Uint8Array): void {
	if (unshared.delete(buffer)) (buffer as ArrayBuffer).transfer(0);
}
