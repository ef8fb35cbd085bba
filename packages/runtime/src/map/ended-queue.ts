/** The items of a map that have ended and were not read, in the order in which the reader gets them. */
import { LinkedQueue } from "@skein/kernel";
import type { EndedItems } from "./chunks-in-flight.js";

export class EndedQueue {
	readonly #isOrdered: boolean;
	readonly #ready = new LinkedQueue<EndedItems>();
	/** Items that wait for earlier ones, by their first index. */
	readonly #early = new Map<number, EndedItems>();
	#nextIndex = 0;

	constructor(isOrdered: boolean) {
		this.#isOrdered = isOrdered;
	}

	add(items: EndedItems): void {
		if (this.#isOrdered) this.#early.set(items.from, items);
		else this.#ready.push(items);
	}

	/** Undefined if the next items have not ended. */
	shift(): EndedItems | undefined {
		if (!this.#isOrdered) return this.#ready.shift();
		const items = this.#early.get(this.#nextIndex);
		if (items === undefined) return undefined;
		this.#early.delete(items.from);
		this.#nextIndex += items.items.length;
		return items;
	}

	/** Removes all, in any order. */
	drain(): EndedItems[] {
		const all = [...this.#early.values()];
		this.#early.clear();
		for (let items = this.#ready.shift(); items !== undefined; items = this.#ready.shift()) all.push(items);
		return all;
	}
}
