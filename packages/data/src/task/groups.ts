/**
 * The groups of a `groupBy` in one task, by their keys.
 *
 * A `Map` of V8 interns each string that it is asked for, which takes longer than parsing a row. So a short string is found by its
 * hash. If another key has that hash, it is found like all other keys, so crafted keys cannot make a lookup slow.
 */
import { copyKey, identityOf } from "./keys.js";

/** V8 hashes a longer string faster than a loop does. */
const MAX_HASHED_LENGTH = 64;

/** V8 would move the objects of a literal to the old generation, and compile the loop again each time it decides that. */
export class Group {
	readonly key: unknown;
	value: unknown;

	constructor(key: unknown, value: unknown) {
		this.key = key;
		this.value = value;
	}
}

export class Groups {
	readonly #byHash = new Map<number, Group>();
	readonly #byIdentity = new Map<unknown, Group>();

	/** @throws SKEIN_DATA_INVALID if the value cannot be a key */
	find(key: unknown): Group | undefined {
		if (isHashed(key)) {
			const group = this.#byHash.get(hashOf(key));
			if (group === undefined || group.key === key) return group;
		}
		return this.#byIdentity.get(identityOf(key));
	}

	/** Adds the group of a key that `find` has not found. */
	add(key: unknown, value: unknown): Group {
		// A substring would retain the whole text that it was cut from. A joined string is a copy, and is quick to compare.
		const group = new Group(typeof key === "string" ? [key.slice(0, 1), key.slice(1)].join("") : copyKey(key), value);
		const hash = isHashed(key) ? hashOf(key) : undefined;
		if (hash === undefined || this.#byHash.has(hash)) this.#byIdentity.set(identityOf(group.key), group);
		else this.#byHash.set(hash, group);
		return group;
	}

	/** Removes all groups, and returns their keys and values alternately. The same rows give the same order. */
	drain(): unknown[] {
		const entries: unknown[] = [];
		for (const groups of [this.#byHash, this.#byIdentity]) {
			for (const { key, value } of groups.values()) entries.push(key, value);
			groups.clear();
		}
		return entries;
	}
}

const isHashed = (key: unknown): key is string => typeof key === "string" && key.length <= MAX_HASHED_LENGTH;

/** FNV-1a over code units, cut to the 31 bits of V8's small integers. */
export function hashOf(key: string): number {
	let hash = 0x811c9dc5 | 0;
	for (let at = 0; at < key.length; at += 1) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
	return hash >> 1;
}
