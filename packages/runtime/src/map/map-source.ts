/** Pulls the items of a map from its input, no more than were asked for. */
import { afterMicrotasks, type Clock } from "@skein/kernel";

/** An iterator is pulled for at most this long at a time, so that a slow one does not keep its items from the threads. */
const PULL_BUDGET_MS = 2;
const ITEMS_PER_CLOCK_READ = 16;

export abstract class MapSource {
	/** The number of items, if it is known in advance. */
	readonly total: number | undefined;
	/** True when `take` has returned the last item. */
	isEnded = false;
	/** Set if the input has ended by throwing. */
	failure: { readonly error: unknown } | undefined;

	constructor(total: number | undefined) {
		this.total = total;
	}

	/** Returns up to `count` items, and none if they are not there yet. */
	abstract take(count: number): unknown[];
	/** Tells an input that has not ended that no more is read. Rejects with the error of its `return`. */
	abstract close(): Promise<void>;
}

/** @param onItems called when an async iterable has more to take, or has ended */
export function openSource(input: object, clock: Clock, onItems: () => void): MapSource {
	if (Array.isArray(input)) return new ArraySource(input);
	if (Symbol.asyncIterator in input) return new AsyncSource(input as AsyncIterable<unknown>, onItems);
	return new IteratorSource(input as Iterable<unknown>, clock);
}

class ArraySource extends MapSource {
	#items: readonly unknown[];
	#taken = 0;

	constructor(items: readonly unknown[]) {
		super(items.length);
		// The program may reuse its array while the map runs.
		this.#items = [...items];
		this.isEnded = items.length === 0;
	}

	take(count: number): unknown[] {
		const items = this.#items.slice(this.#taken, this.#taken + count);
		this.#taken += items.length;
		this.isEnded = this.#taken === this.total;
		if (this.isEnded) this.#items = [];
		return items;
	}

	async close(): Promise<void> {
		this.#items = [];
	}
}

class IteratorSource extends MapSource {
	readonly #iterator: Iterator<unknown>;
	readonly #clock: Clock;

	constructor(input: Iterable<unknown>, clock: Clock) {
		const { size, length } = input as { readonly size?: number; readonly length?: number };
		super(input instanceof Set || input instanceof Map ? size : ArrayBuffer.isView(input) ? length : undefined);
		this.#iterator = input[Symbol.iterator]();
		this.#clock = clock;
	}

	take(count: number): unknown[] {
		const items: unknown[] = [];
		const until = this.#clock.now() + PULL_BUDGET_MS;
		try {
			while (items.length < count) {
				const step = this.#iterator.next();
				if (step.done) {
					this.isEnded = true;
					break;
				}
				if (items.push(step.value) % ITEMS_PER_CLOCK_READ === 0 && this.#clock.now() > until) break;
			}
		} catch (error) {
			this.isEnded = true;
			this.failure = { error };
		}
		return items;
	}

	async close(): Promise<void> {
		// The generator itself may have aborted the map, and cannot be closed while it runs.
		await undefined;
		if (!this.isEnded) this.#iterator.return?.();
	}
}

class AsyncSource extends MapSource {
	readonly #iterator: AsyncIterator<unknown>;
	readonly #onItems: () => void;
	readonly #pulled: unknown[] = [];
	#wanted = 0;
	#isPulling = false;
	#isDone = false;

	constructor(input: AsyncIterable<unknown>, onItems: () => void) {
		super(undefined);
		this.#iterator = input[Symbol.asyncIterator]();
		this.#onItems = onItems;
	}

	take(count: number): unknown[] {
		const items = this.#pulled.splice(0, count);
		this.isEnded = this.#isDone && this.#pulled.length === 0;
		this.#wanted = items.length === 0 ? count : 0;
		if (this.#wanted > 0 && !this.#isPulling && !this.#isDone) void this.#pull();
		return items;
	}

	async close(): Promise<void> {
		this.#wanted = 0;
		if (this.#isDone) return;
		const closed = this.#iterator.return?.();
		// A generator handles `return` only after the pending `next`, which may never end.
		if (this.#isPulling) await Promise.race([closed, new Promise<void>(afterMicrotasks)]);
		else await closed;
	}

	async #pull(): Promise<void> {
		this.#isPulling = true;
		try {
			while (this.#pulled.length < this.#wanted && !this.#isDone) {
				const step = await this.#iterator.next();
				if (step.done) this.#isDone = true;
				// By then the input has given all that it has without waiting.
				else if (this.#pulled.push(step.value) === 1) afterMicrotasks(this.#onItems);
			}
		} catch (error) {
			this.#isDone = true;
			this.failure = { error };
		}
		this.#isPulling = false;
		if (this.#isDone) this.#onItems();
	}
}
