/**
 * The ids of spawned actors and of supervisors. Each has at most 12 characters. V8 joins and decodes a longer string in parts, and copies it
 * at its first use as a key, which happens in each thread that the id passes.
 */
import { randomUUID } from "node:crypto";

/** So many numbers have four digits at most. */
const IDS_PER_PREFIX = 36 ** 4;

/** Returns 48 random bits in 8 characters. */
const newPrefix = (): string => Buffer.from(randomUUID().slice(-12), "hex").toString("base64url");

// Drawn at load time, because a draw inside `explore()` would make its first run differ from later ones with that seed.
let prefix = newPrefix();
let count = 0;

/** Returns an id that no other actor or supervisor has. */
export function nextId(): string {
	if (count === IDS_PER_PREFIX) {
		prefix = newPrefix();
		count = 0;
	}
	count += 1;
	return prefix + (count - 1).toString(36);
}
