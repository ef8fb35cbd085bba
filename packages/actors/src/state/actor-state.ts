/** The persisted state of a keyed actor. It is a value in memory, which is written to the store when the actor saves it. */
import { SkeinError, warnOnce } from "@skein/kernel";
import type { ActorCell } from "../actor-cell.js";
import { isAccidentalResult, warnOfResult } from "./accidental-result.js";
import { type CompactBytes, compact, expand } from "./compact-bytes.js";
import { type Fields, findFields } from "./find-fields.js";
import { isLog } from "./log-record.js";
import { fieldsOf, type SavedField } from "./saved-fields.js";
import { stateError } from "./state-errors.js";
import { decodeState, encodeState } from "./state-record.js";
import { type ActorStateOptions, checkVersion } from "./state-version.js";

/** The persisted state of a keyed actor. `actorState` creates it. */
export interface ActorState<T> {
	/** The current value. Changing it persists nothing until `save()` or `update()`. */
	value: T;
	/**
	 * Changes the value and saves it, or does neither. `change` returns the new value, or mutates its argument and
	 * returns nothing. To store `undefined`, set `value` and call `save()`.
	 * If this rejects, all states of the actor are reset to their stored values.
	 *
	 * @throws SKEIN_ACTOR_DEADLOCK if `change` waits for another `update`, `save` or `clear` of the same actor
	 * @example await this.items.update((items) => [...items, "pear"]);
	 */
	update(change: (value: T) => T | undefined | Promise<T | undefined>): Promise<void>;
	/**
	 * Persists the current values of all states of the actor.
	 * @throws SKEIN_ACTOR_STATE_CONFLICT if another instance with the same key has saved first. This instance then ends,
	 * and the next call sees what the other one saved
	 */
	save(): Promise<void>;
	/**
	 * Removes the saved value. `value` is then the initial one again, or the stored one if this rejects.
	 * Clearing the last saved state of an actor also removes those of fields that only other releases of its class have.
	 */
	clear(): Promise<void>;
}

/** Returns the first state of the actor, or undefined if it has none. */
export const findState = (cell: ActorCell): ActorState<unknown> | undefined =>
	fieldsOf(cell)?.all.find((field) => field instanceof SavedState);

/**
 * Declares persisted state as a field of a keyed actor (`actorOf`). It holds the last saved value, or `initial`.
 * Several states are saved together, by their field names. In other actors it is a plain value that cannot be saved.
 * When the shape of the value changes, raise `options.version` and convert stored values in `options.migrate`.
 *
 * @throws SKEIN_ACTOR_STATE if it is not a field, SKEIN_ACTOR_STATE_FORMAT, SKEIN_CODEC_UNSENDABLE, SKEIN_CONFIG_INVALID
 * @example
 * class Cart {
 *   readonly items = actorState<string[]>([]);
 *   async add(item: string): Promise<void> {
 *     await this.items.update((items) => [...items, item]);
 *   }
 * }
 */
export function actorState<T>(initial: T, options?: ActorStateOptions<NoInfer<T>>): ActorState<T> {
	if (options !== undefined) checkVersion(options);
	const fields = findFields();
	return fields === undefined ? new UnsavedState(initial) : new SavedState(initial, fields, options);
}

class SavedState<T> implements ActorState<T>, SavedField {
	readonly shape: ActorStateOptions<unknown> | undefined;
	readonly #fields: Fields;
	readonly #number: number;
	/** It is held encoded, so that the actor cannot change it through the object that it passed. */
	readonly #initial: CompactBytes;
	#value: T | undefined = undefined;
	#hasValue = false;

	constructor(initial: T, fields: Fields, shape: ActorStateOptions<unknown> | undefined) {
		this.shape = shape;
		this.#initial = compact(encodeState(initial));
		this.#fields = fields;
		this.#number = fields.add(this);
	}

	get value(): T {
		this.initialize();
		return this.#value as T;
	}

	set value(value: T) {
		this.#value = value;
		this.#hasValue = true;
	}

	initialize(): void {
		if (!this.#hasValue) this.restore();
	}

	restore(): void {
		const value = decodeState(this.#fields.find(this.#number) ?? expand(this.#initial));
		if (!this.#hasValue && isLog(value)) this.#refuseLog();
		this.value = value as T;
	}

	/** A state that starts as a tuple of four may have the form of a log by coincidence. */
	#refuseLog(): void {
		const initial = decodeState(expand(this.#initial));
		if (Array.isArray(initial) && initial.length === 4) return;
		throw new SkeinError(
			"SKEIN_ACTOR_STATE_FORMAT",
			"the store has an event log for a field that is now an actorState; keep the field an actorLog, and add the state as another field",
		);
	}

	encode(): Uint8Array {
		return encodeState(this.value);
	}

	isChanged(stored: Uint8Array = expand(this.#initial)): boolean {
		const encoded = this.encode();
		if (Buffer.compare(encoded, stored) === 0) return false;
		// Another release may have encoded the same value differently: an actor reference has the path of its module.
		return Buffer.compare(encoded, encodeState(decodeState(stored))) !== 0;
	}

	update(change: (value: T) => T | undefined | Promise<T | undefined>): Promise<void> {
		return this.#fields.update(async () => {
			if (typeof change !== "function")
				throw new TypeError("update() takes a function, not the new value; write update(() => value)");
			const before = this.value;
			const changed = await change(before);
			if (changed === undefined) return;
			if (isAccidentalResult(change, before, changed)) warnOfResult("update", change);
			this.value = changed;
		});
	}

	save(ignored?: unknown): Promise<void> {
		if (ignored !== undefined)
			warnOnce(
				"save() of an actorState ignores its argument and stores the current value; to store another one, write update(() => value)",
				"SKEIN_ACTOR_STATE",
			);
		return this.#fields.save();
	}

	clear(): Promise<void> {
		return this.#fields.clear(this.#number, () => {
			this.value = decodeState(expand(this.#initial)) as T;
		});
	}
}

/** Instances of sendable classes keep their class, as they do in a state that is saved. */
function copyOf<T>(value: T): T {
	try {
		return decodeState(encodeState(value)) as T;
	} catch {
		// A state that is never saved may hold more than can be sent.
		return structuredClone(value);
	}
}

class UnsavedState<T> implements ActorState<T> {
	value: T;
	readonly #initial: T;

	constructor(initial: T) {
		this.value = initial;
		this.#initial = copyOf(initial);
	}

	update(): Promise<void> {
		return this.save();
	}

	save(): Promise<void> {
		return Promise.reject(stateError("only keyed actors can save their state; get one with actorOf(Class, key)"));
	}

	async clear(): Promise<void> {
		this.value = copyOf(this.#initial);
	}
}
