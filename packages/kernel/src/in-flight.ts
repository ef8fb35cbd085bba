/** After so many deletions, the map is replaced by a copy. */
const [MIN_DELETES, DELETES_PER_ENTRY] = [1_024, 8];

/**
 * A map for values that come and go thousands of times a second. V8 links each outgrown table of a `Map` or `Set` to the next one.
 * Once one table is in the old generation, all later ones survive with their deleted values, which made each minor collection take
 * milliseconds. Here a table has only boxes, which are emptied. And a copy of the map begins in the young generation again, so
 * its tables, boxes and keys cause no major collections.
 */
export class InFlight<Value, Key = number> {
	#boxes = new Map<Key | number, { value: Value | undefined }>();
	#count = 0;
	#deleted = 0;

	get size(): number {
		return this.#boxes.size;
	}

	/** Returns a new key for the value. */
	add(value: Value): number {
		this.#boxes.set(++this.#count, { value });
		return this.#count;
	}

	set(key: Key, value: Value): void {
		const box = this.#boxes.get(key);
		if (box === undefined) this.#boxes.set(key, { value });
		else box.value = value;
	}

	get(key: Key): Value | undefined {
		return this.#boxes.get(key)?.value;
	}

	delete(key: Key): boolean {
		const box = this.#boxes.get(key);
		if (box === undefined) return false;
		box.value = undefined;
		this.#boxes.delete(key);
		if (++this.#deleted > MIN_DELETES + DELETES_PER_ENTRY * this.size) {
			this.#boxes = new Map(this.#boxes);
			this.#deleted = 0;
		}
		return true;
	}

	keys(): Key[] {
		return [...this.#boxes.keys()] as Key[];
	}

	values(): Value[] {
		return Array.from(this.#boxes.values(), ({ value }) => value!);
	}

	/** Removes and returns all values. */
	takeAll(): Value[] {
		const values = this.values();
		this.#boxes.clear();
		return values;
	}
}
