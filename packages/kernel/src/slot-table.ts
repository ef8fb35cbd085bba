/**
 * Assigns ids to things in flight: a call id is a slot (20 bits) and its generation (11 bits), so that a late message
 * about a finished call finds nothing, and not the next call in the same slot. The id has 31 bits in all, because V8
 * stores larger numbers as separate objects and recompiles code that had handled only small ones.
 *
 * S1  `get` returns a value only for an id that `add` gave and `delete` has not taken back.
 * S2  an id is reused only after its slot was used 2,048 times.
 */

import type { Random } from "./contract/clock.js";
import { SkeinError } from "./skein-error.js";

const SLOT_BITS = 20;
export const SLOT_MASK = (1 << SLOT_BITS) - 1;
const GENERATIONS = 1 << (31 - SLOT_BITS);

/** The maximum number of entries that can be in flight at once. */
export const MAX_SLOTS = 1 << SLOT_BITS;

export class SlotTable<T> {
	readonly #entries: (T | undefined)[] = [];
	readonly #generations: number[] = [];
	readonly #free: number[] = [];
	/** The number of empty slots that are not free. */
	#withheld = 0;

	get size(): number {
		return this.#entries.length - this.#free.length - this.#withheld;
	}

	/** @throws SKEIN_OVERLOADED when 1,048,576 entries are in flight */
	add(entry: T): number {
		const slot = this.#free.pop() ?? this.#grow();
		this.#entries[slot] = entry;
		return (this.#generations[slot]! << SLOT_BITS) | slot;
	}

	get(id: number): T | undefined {
		const slot = id & SLOT_MASK;
		return this.#generations[slot] === id >>> SLOT_BITS ? this.#entries[slot] : undefined;
	}

	/** The entry in a slot, whatever its generation. */
	inSlot(slot: number): T | undefined {
		return this.#entries[slot];
	}

	delete(id: number): T | undefined {
		const entry = this.get(id);
		if (entry === undefined) return undefined;
		const slot = id & SLOT_MASK;
		this.#entries[slot] = undefined;
		this.#generations[slot] = (this.#generations[slot]! + 1) % GENERATIONS;
		this.#free.push(slot);
		return entry;
	}

	/** Like `delete`, but the slot is not used again until `free` is called with the id. */
	withhold(id: number): T | undefined {
		const entry = this.delete(id);
		if (entry === undefined) return undefined;
		this.#free.pop();
		this.#withheld += 1;
		return entry;
	}

	/** Must be called once for each id that `withhold` has taken back. */
	free(id: number): void {
		this.#withheld -= 1;
		this.#free.push(id & SLOT_MASK);
	}

	/** Returns a copy, so that entries may be added and removed while a caller iterates over it. */
	values(): T[] {
		return this.#entries.filter((entry) => entry !== undefined);
	}

	#grow(): number {
		if (this.#entries.length >= MAX_SLOTS) {
			throw new SkeinError(
				"SKEIN_OVERLOADED",
				`${MAX_SLOTS} calls are already in flight; await some before spawning more`,
			);
		}
		this.#entries.push(undefined);
		this.#generations.push(0);
		return this.#entries.length - 1;
	}
}

/**
 * Draws one half of the ids of the tasks that a runtime or a thread spawns. The other half counts the tasks.
 * The number has 31 bits, for the same reason as the numbers of a slot table.
 */
export const drawOrigin = (random: Random): number => Math.floor(random.next() * 2 ** 31);
