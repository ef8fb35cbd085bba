/** Derives an encryption key from a secret that a person has chosen. */
import { scrypt } from "node:crypto";

/** What one guess at the secret costs: 32 MiB of memory and about 80 ms. */
const COST = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 2 ** 20 };
const KEY_BYTES = 32;

/**
 * Spaces and line breaks around the secret do not count.
 * @param purpose the same secret has another key for each purpose
 */
export function deriveKey(secret: string, purpose: string): Promise<Buffer> {
	return new Promise((resolve, reject) => {
		const done = (error: Error | null, key: Buffer): void => (error === null ? resolve(key) : reject(error));
		scrypt(secret.trim().normalize(), purpose, KEY_BYTES, COST, done);
	});
}
