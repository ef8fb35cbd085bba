/**
 * Hashes a string with FNV-1a over its UTF-16 units. Nodes of different releases must get the same number, because some
 * of what they agree on depends on it: which node has an actor or counts the permits of a lock, for example.
 */

const FNV_OFFSET_BASIS = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** @param seed changes all hashes */
export function hashText(text: string, seed = 0): number {
	let hash = FNV_OFFSET_BASIS ^ seed;
	for (let at = 0; at < text.length; at += 1) hash = Math.imul(hash ^ text.charCodeAt(at), FNV_PRIME);
	return hash >>> 0;
}

/** The finalizer of MurmurHash3, for avalanche: each bit of the input affects about half of the output bits. */
export function mixHash(hash: number): number {
	let bits = hash ^ (hash >>> 16);
	bits = Math.imul(bits, 0x85ebca6b);
	bits ^= bits >>> 13;
	bits = Math.imul(bits, 0xc2b2ae35);
	return (bits ^ (bits >>> 16)) >>> 0;
}
