/**
 * A `WeakMap` for keys that come and go thousands of times a second. V8's minor collections treat the values of a real one as alive,
 * so every run would be copied twice and end in the old generation. Here a value is a private field of its key.
 */

export interface Attached<Key extends object, Value> {
	get(key: unknown): Value | undefined;
	set(key: Key, value: Value): void;
}

/** A subclass adds its fields to the object that this returns. */
class Host {
	constructor(key: object) {
		// biome-ignore lint/correctness/noConstructorReturn: that is how a private field gets onto another object
		return key;
	}
}

export function createAttached<Key extends object, Value>(): Attached<Key, Value> {
	return class Field extends Host {
		#value: Value | undefined;

		static get(key: unknown): Value | undefined {
			return typeof key === "object" && key !== null && #value in key ? key.#value : undefined;
		}

		static set(key: object, value: Value): void {
			(#value in key ? key : new Field(key)).#value = value;
		}
	};
}

/**
 * For a callback that each run stores in a property. V8 takes `object.name = () => …` for the definition of a method, and allocates
 * it in the old generation. From there it would keep its whole run alive until a major collection.
 */
export const shortLived = <Callback>(callback: Callback): Callback => callback;
