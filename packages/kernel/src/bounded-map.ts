/** A map with a maximum size. Eviction is FIFO: setting a key again does not make it newer, unless it was deleted first. */
export class BoundedMap<K, V> extends Map<K, V> {
	readonly #capacity: number;
	/**
	 * Yields the oldest key. A new iterator would first pass over all that were evicted. It is dropped at other deletions,
	 * because one that does not advance retains each table that the map has replaced.
	 */
	#oldest: Iterator<K> | undefined;

	constructor(capacity: number) {
		super();
		this.#capacity = capacity;
	}

	override set(key: K, value: V): this {
		super.set(key, value);
		if (this.size <= this.#capacity) return this;
		this.#oldest ??= this.keys();
		super.delete(this.#oldest.next().value);
		return this;
	}

	override delete(key: K): boolean {
		this.#oldest = undefined;
		return super.delete(key);
	}

	override clear(): void {
		this.#oldest = undefined;
		super.clear();
	}
}
