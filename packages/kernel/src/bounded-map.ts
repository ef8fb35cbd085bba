/** A map with a maximum size. Eviction is FIFO: setting a key again does not make it newer, unless it was deleted first. */
export class BoundedMap<K, V> extends Map<K, V> {
	readonly #capacity: number;

	constructor(capacity: number) {
		super();
		this.#capacity = capacity;
	}

	override set(key: K, value: V): this {
		super.set(key, value);
		if (this.size > this.#capacity) this.delete(this.keys().next().value!);
		return this;
	}
}
