/** Pulls the items of a map from its input, no more than were asked for. */
import { isTypedArray } from "node:util/types";
import { afterMicrotasks, type Clock, nextTurn } from "@skein/kernel";
import { openAsyncInput } from "./async-input.js";
import { closeItems } from "./close-items.js";
import { type Batch, PulledItems } from "./pulled-items.js";

/** After this time it yields to the event loop, so that a slow iterator does not hold up chunks, replies and heartbeats. */
const PULL_BUDGET_MS = 2;
/** Past this many items the clock is read only once for as many, because that costs more than a fast iterator. */
const ITEMS_PER_CLOCK_READ = 16;
/** What `entries()`, `keys()` and `values()` of a collection return. */
const COLLECTION_ITERATOR = /^\[object (Array|Map|Set) Iterator]$/;
/** The rest of such an iterator is pulled lazily, because `Array(n).keys()` may stand for more numbers than fit in memory. */
const MAX_READ_AT_START = 1_000_000;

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

	/** Pulls up to `count` items. It may return more, which were pulled before. Undefined if none is there yet. */
	abstract take(count: number): Batch | undefined;
	/**
	 * Notifies an input that has not ended that no more is read, and closes the items that were not taken. Rejects with
	 * the error of its `return`.
	 */
	abstract close(): Promise<void>;

	/** True if `take` has nothing, and the input has not responded yet. */
	get isWaiting(): boolean {
		return false;
	}

	/** Begins to wait for the first item, if the input has to be listened to. */
	listen(): void {}
}

/** @param onItems called when an iterator has more to take, or has ended */
export function openSource(input: object, clock: Clock, onItems: () => void): MapSource {
	// The program may reuse its collection while the map runs.
	if (Array.isArray(input) || input instanceof Set || input instanceof Map) return new ArraySource([...input]);
	const budget = new PullBudget(clock, onItems);
	if (isTypedArray(input)) return new IteratorSource(Uint8Array.prototype.slice.call(input), budget);
	if (COLLECTION_ITERATOR.test(Object.prototype.toString.call(input))) {
		const rest = input as IterableIterator<unknown>;
		const first = takeFirst(rest, MAX_READ_AT_START);
		return first.length < MAX_READ_AT_START ? new ArraySource(first) : new IteratorSource(concat(first, rest), budget);
	}
	if (Symbol.asyncIterator in input) return new AsyncSource(input as AsyncIterable<unknown>, budget, onItems);
	return new IteratorSource(input as Iterable<unknown>, budget);
}

function takeFirst(iterator: Iterator<unknown>, count: number): unknown[] {
	const items: unknown[] = [];
	while (items.length < count) {
		const step = iterator.next();
		if (step.done) break;
		items.push(step.value);
	}
	return items;
}

function* concat(first: unknown[], rest: Iterable<unknown>): Generator<unknown> {
	yield* first.splice(0);
	yield* rest;
}

class PullBudget {
	/** True from the moment when the budget is found to be used up until the next turn of the event loop. */
	isPaused = false;
	readonly #clock: Clock;
	readonly #onResume: () => void;
	#until = 0;

	constructor(clock: Clock, onResume: () => void) {
		this.#clock = clock;
		this.#onResume = onResume;
	}

	start(): void {
		this.#until = this.#clock.now() + PULL_BUDGET_MS;
	}

	/** Called after each item, with the number of items that were pulled for the next chunk. */
	count(items: number): void {
		if (items > ITEMS_PER_CLOCK_READ && items % ITEMS_PER_CLOCK_READ !== 0) return;
		if (this.#clock.now() <= this.#until) return;
		this.isPaused = true;
		nextTurn(() => {
			this.isPaused = false;
			this.#onResume();
		});
	}
}

class ArraySource extends MapSource {
	#items: readonly unknown[];
	#taken = 0;

	constructor(items: readonly unknown[]) {
		super(items.length);
		this.#items = items;
		this.isEnded = items.length === 0;
	}

	take(count: number): Batch | undefined {
		const items = this.#items.slice(this.#taken, this.#taken + count);
		this.#taken += items.length;
		this.isEnded = this.#taken === this.total;
		if (this.isEnded) this.#items = [];
		return items.length === 0 ? undefined : { items };
	}

	async close(): Promise<void> {
		closeItems(this.#items.slice(this.#taken));
		this.#items = [];
	}
}

class IteratorSource extends MapSource {
	readonly #iterator: Iterator<unknown>;
	readonly #pulled = new PulledItems();
	readonly #budget: PullBudget;
	#isDone = false;

	constructor(input: Iterable<unknown>, budget: PullBudget) {
		super(ArrayBuffer.isView(input) ? (input as { readonly length?: number }).length : undefined);
		this.#iterator = input[Symbol.iterator]();
		this.#budget = budget;
	}

	take(count: number): Batch | undefined {
		const pulled = this.#pulled;
		const budget = this.#budget;
		budget.start();
		try {
			while (pulled.count < count && !pulled.isFull && !budget.isPaused && !this.#isDone) {
				const step = this.#iterator.next();
				if (step.done) {
					this.#isDone = true;
					break;
				}
				pulled.add(step.value);
				budget.count(pulled.count);
			}
		} catch (error) {
			this.#isDone = true;
			this.failure = { error };
		}
		const batch = pulled.take();
		this.isEnded = this.#isDone && pulled.isEmpty;
		return batch;
	}

	async close(): Promise<void> {
		// The generator itself may have aborted the map, and cannot be closed while it runs.
		await undefined;
		closeItems(this.#pulled.drain());
		if (!this.#isDone) this.#iterator.return?.();
	}
}

class AsyncSource extends MapSource {
	readonly #iterator: AsyncIterator<unknown>;
	readonly #budget: PullBudget;
	readonly #onItems: () => void;
	readonly #pulled = new PulledItems();
	#wanted = 0;
	#isPulling = false;
	#isDone = false;
	#isClosed = false;

	constructor(input: AsyncIterable<unknown>, budget: PullBudget, onItems: () => void) {
		super(undefined);
		this.#iterator = openAsyncInput(input);
		this.#budget = budget;
		this.#onItems = onItems;
	}

	take(count: number): Batch | undefined {
		const batch = this.#pulled.take();
		this.isEnded = this.#isDone && this.#pulled.isEmpty;
		this.#wanted = batch === undefined ? count : 0;
		if (this.#wanted > 0 && !this.#isPulling && !this.#isDone) void this.#pull();
		return batch;
	}

	override get isWaiting(): boolean {
		return this.#isPulling && this.#pulled.isEmpty;
	}

	override listen(): void {
		if (this.#pulled.isEmpty) this.take(1);
	}

	async close(): Promise<void> {
		this.#wanted = 0;
		closeItems(this.#pulled.drain());
		if (this.#isDone) return;
		this.#isClosed = true;
		const closed = this.#iterator.return?.();
		// A generator handles `return` only after the pending `next`, which may never end.
		if (this.#isPulling) await Promise.race([closed, new Promise<void>(afterMicrotasks)]);
		else await closed;
	}

	async #pull(): Promise<void> {
		const pulled = this.#pulled;
		this.#isPulling = true;
		this.#budget.start();
		try {
			while (pulled.count < this.#wanted && !pulled.isFull && !this.#budget.isPaused) {
				const step = await this.#iterator.next();
				if (step.done) {
					this.#isDone = true;
					break;
				}
				if (this.#isClosed) {
					closeItems([step.value]);
					break;
				}
				// By then the input has given all that it has without waiting.
				if (pulled.isEmpty) afterMicrotasks(this.#onItems);
				pulled.add(step.value);
				this.#budget.count(pulled.count);
			}
		} catch (error) {
			this.#isDone = true;
			// Closing a stream rejects its pending `next`.
			if (!this.#isClosed) this.failure = { error };
		}
		this.#isPulling = false;
		if (this.#isDone) this.#onItems();
	}
}
