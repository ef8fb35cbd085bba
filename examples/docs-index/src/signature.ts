/**
 * MinHash: creates a short signature of a text, so that texts can be compared without reading them again. The share of
 * equal numbers in two signatures is about the same as the share of phrases that both texts contain.
 */

/** The length of a signature. The error is about 1 / √HASHES. */
export const HASHES = 256;
/** The number of words in a phrase. */
const PHRASE = 4;
const FNV_PRIME = 0x01000193;
const FNV_START = 0x811c9dc5;

/** The factors and summands of the hash functions, one for each number of the signature. The factors are odd. */
const factors = Int32Array.from({ length: HASHES }, (_, at) => Math.imul(at + 1, 0x9e3779b1) | 1);
const summands = Int32Array.from({ length: HASHES }, (_, at) => Math.imul(at + 1, 0x85ebca6b));

export function signatureOf(words: readonly string[]): Uint32Array {
	const hashes = Int32Array.from(words, hashOf);
	const least = new Uint32Array(HASHES).fill(0xffff_ffff);
	const last = Math.max(1, hashes.length - PHRASE + 1);
	for (let at = 0; at < last; at += 1) {
		let phrase = FNV_START;
		for (let word = at; word < at + PHRASE; word += 1) phrase = Math.imul(phrase ^ (hashes[word] ?? 0), FNV_PRIME);
		phrase ^= phrase >>> 15;
		for (let hash = 0; hash < HASHES; hash += 1) {
			const value = (Math.imul(phrase, factors[hash]!) + summands[hash]!) >>> 0;
			if (value < least[hash]!) least[hash] = value;
		}
	}
	return least;
}

/** Returns a number from 0 to 1. */
export function likeness(a: Uint32Array, b: Uint32Array): number {
	let equal = 0;
	for (let at = 0; at < HASHES; at += 1) if (a[at] === b[at]) equal += 1;
	return equal / HASHES;
}

/** Hashes the code units with FNV-1a. */
function hashOf(word: string): number {
	let hash = FNV_START;
	for (let at = 0; at < word.length; at += 1) hash = Math.imul(hash ^ word.charCodeAt(at), FNV_PRIME);
	return hash;
}
