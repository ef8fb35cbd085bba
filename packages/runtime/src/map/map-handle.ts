/** The handle of a map, and the three ways to read it. */
import type { JoinError } from "@skein/kernel";
import type { EndedItems } from "./chunks-in-flight.js";
import type { MapResults } from "./map-results.js";
import type { MapHandle, MapOutcome } from "./map-types.js";

export const createMapHandle = <T, R>(results: MapResults): MapHandle<T, R> => new Handle<T, R>(results);

const STATUS = { running: "running", done: "ok", failed: "threw", aborted: "cancelled" } as const;

class Handle<T, R> implements MapHandle<T, R> {
	readonly #results: MapResults;
	#array: Promise<R[]> | undefined;

	constructor(results: MapResults) {
		this.#results = results;
	}

	get id(): string {
		return this.#results.tracker.record.id;
	}

	get status(): MapHandle<T, R>["status"] {
		return STATUS[this.#results.tracker.record.state];
	}

	// biome-ignore lint/suspicious/noThenProperty: a map can be awaited
	then<A = R[], B = never>(
		onValue?: ((values: R[]) => A | PromiseLike<A>) | null,
		onError?: ((error: unknown) => B | PromiseLike<B>) | null,
	): Promise<A | B> {
		this.#array ??= collect(this.#results) as Promise<R[]>;
		return this.#array.then(onValue, onError);
	}

	catch<B = never>(onError?: ((error: unknown) => B | PromiseLike<B>) | null): Promise<R[] | B> {
		return this.then(undefined, onError);
	}

	finally(onFinally?: (() => void) | null): Promise<R[]> {
		return this.then().finally(onFinally);
	}

	[Symbol.asyncIterator](): AsyncIterableIterator<R> {
		this.#results.claim("values");
		return new MapIterator(this.#results, ({ values }, at) => values![at] as R);
	}

	outcomes(): AsyncIterableIterator<MapOutcome<T, R>> {
		this.#results.claim("outcomes");
		return new MapIterator(this.#results, outcomeOf) as AsyncIterableIterator<MapOutcome<T, R>>;
	}

	abort(reason?: unknown): void {
		this.#results.abort(reason);
	}

	isFinished(): boolean {
		return this.#results.isOver;
	}

	[Symbol.asyncDispose](): Promise<void> {
		return stop(this.#results);
	}
}

async function stop(results: MapResults): Promise<void> {
	results.abort(undefined);
	await results.run.tasksStopped();
	await results.run.inputClosed();
}

const nextChange = (results: MapResults): Promise<void> =>
	new Promise((resolve) => {
		results.wake = () => {
			results.wake = undefined;
			resolve();
		};
	});

/** Throws the map's error, if it has one. As in a `for` loop, that error outranks one from closing the input. */
async function finish({ failure, run }: MapResults): Promise<void> {
	if (failure === undefined) return;
	await run.inputClosed().catch(() => undefined);
	throw failure.error;
}

async function collect(results: MapResults): Promise<unknown[]> {
	results.claim("array");
	const all: unknown[] = [];
	for (;;) {
		for (let ended = results.take(); ended !== undefined; ended = results.take()) {
			const { from, values = [] } = ended;
			// An array with a large gap would become a dictionary.
			while (all.length < from) all.push(undefined);
			for (let at = 0; at < values.length; at += 1) all[from + at] = values[at];
		}
		if (results.isOver) break;
		await nextChange(results);
	}
	await finish(results);
	return all;
}

function outcomeOf({ from, items, values, failure }: EndedItems, at: number): unknown {
	const index = from + at;
	const item = items[at];
	if (failure === undefined) return { index, item, status: "ok", value: values![at] };
	const lost = failure.status === "lost" && { mayHaveRun: (failure.error as JoinError).mayHaveRun };
	return { index, item, ...failure, ...lost };
}

const DONE: IteratorReturnResult<undefined> = Object.freeze({ done: true, value: undefined });

/** Written by hand, because an async generator takes three times as long for each item. */
class MapIterator<V> implements AsyncIterableIterator<V> {
	readonly #results: MapResults;
	readonly #valueAt: (ended: EndedItems, at: number) => V;
	#current: EndedItems | undefined;
	#at = 0;
	#isDone = false;
	/** The last call of `next` that had to wait. Further calls wait for it, so that they resolve in order. */
	#pending: Promise<unknown> | undefined;

	constructor(results: MapResults, valueAt: (ended: EndedItems, at: number) => V) {
		this.#results = results;
		this.#valueAt = valueAt;
	}

	[Symbol.asyncIterator](): this {
		return this;
	}

	next(): Promise<IteratorResult<V>> {
		const step = this.#pending === undefined ? this.#step() : undefined;
		if (step !== undefined) return Promise.resolve(step);
		const later = this.#wait(this.#pending);
		const pending = later.then(
			() => this.#onSettled(pending),
			() => this.#onSettled(pending),
		) as Promise<unknown>;
		this.#pending = pending;
		return later;
	}

	async return(): Promise<IteratorResult<V>> {
		this.#isDone = true;
		this.#current = undefined;
		await stop(this.#results);
		return DONE;
	}

	#onSettled(pending: Promise<unknown>): void {
		if (this.#pending === pending) this.#pending = undefined;
	}

	/** Undefined if no item can be read now. */
	#step(): IteratorResult<V> | undefined {
		const results = this.#results;
		if (this.#isDone || results.isCutShort) return undefined;
		this.#current ??= results.take();
		const current = this.#current;
		if (current === undefined) return undefined;
		const value = this.#valueAt(current, this.#at);
		results.read += 1;
		this.#at += 1;
		if (this.#at === current.items.length) {
			this.#current = undefined;
			this.#at = 0;
			results.run.pump();
		}
		return { done: false, value };
	}

	async #wait(earlier: Promise<unknown> | undefined): Promise<IteratorResult<V>> {
		const results = this.#results;
		if (earlier !== undefined) await earlier;
		// A reader that waits lets the map run further ahead.
		results.run.pump();
		for (;;) {
			const step = this.#step();
			if (step !== undefined) return step;
			if (this.#isDone) return DONE;
			if (results.isOver) break;
			await nextChange(results);
		}
		this.#isDone = true;
		if (this.#valueAt !== outcomeOf || !results.isComplete) await finish(results);
		return DONE;
	}
}
