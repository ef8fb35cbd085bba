/**
 * Moves the items of a map from its input into chunks, as fast as the threads and the reader take them.
 *
 * R1  items that were handed back go first, in the order of their indexes. An ordered reader may be waiting for them.
 *     Those far ahead of the reader wait, because results may have become much larger since they were pulled.
 * R2  all calls are made, and all items pulled, in the async context in which the map was started: its task, trace and
 *     `AsyncLocalStorage` values.
 * R3  while the map isolates suspect items, it sends only these, each when no other item is in flight.
 */
import { AsyncResource } from "node:async_hooks";
import { atTurnEnd, isSkeinError, KeepAlive, SkeinError } from "@skein/kernel";
import { findCurrentTask } from "@skein/pool/thread";
import type { MapHost } from "./chunk-sender.js";
import { ChunksInFlight, type EndedItems } from "./chunks-in-flight.js";
import { closeItems } from "./close-items.js";
import { Isolation } from "./isolation.js";
import { type ItemRange, sliceRange } from "./item-range.js";
import { MapPacer } from "./map-pacer.js";
import { type MapSource, openSource } from "./map-source.js";
import type { MapOptions } from "./map-types.js";

export interface RunOwner {
	/** How many items may have been pulled in all, by now. */
	pullLimit(): number;
	/** Items that were handed back wait from this index on. It is never less than `pullLimit`. */
	startLimit(): number;
	ended(items: EndedItems): void;
	/** Called when no further item can run, because the runtime was shut down or the task that runs the map has to end. */
	cancelled(error: unknown): void;
	abort(reason: unknown): void;
	/** Called after each attempt to send more. */
	pumped(): void;
}

export class MapRun {
	/** The number of items that were taken from the input. */
	pulled = 0;
	readonly source: MapSource;
	readonly pacer: MapPacer;
	readonly #host: MapHost;
	readonly #owner: RunOwner;
	readonly #chunks: ChunksInFlight;
	readonly #isolation: Isolation;
	readonly #context = new AsyncResource("skein.map");
	readonly #parent = findCurrentTask();
	/** Holds the process until the runtime has started. After that the calls do. */
	#alive: KeepAlive | undefined;
	/** The items that were handed back. The lowest index comes last. */
	#queue: ItemRange[] = [];
	/** No item from this index on is started. */
	#end = Number.POSITIVE_INFINITY;
	#isScheduled = false;
	#closing: Promise<void> | undefined;

	constructor(host: MapHost, { input, options }: { input: object; options: MapOptions }, owner: RunOwner) {
		this.#host = host;
		this.#owner = owner;
		this.pacer = new MapPacer(options);
		this.#isolation = new Isolation(host.caller.clock, this.pacer, this.pump);
		this.#chunks = new ChunksInFlight(host, this.pacer, {
			ended: (items) => this.#ended(items),
			handedBack: (range) => this.#handedBack(range),
			changed: this.pump,
		});
		this.source = openSource(input, host.caller.clock, this.pump);
		host.caller.threadWatchers?.add(this.pump);
		this.pump();
	}

	/** True if every item that was pulled has an outcome, or was given up. */
	get isIdle(): boolean {
		return this.#chunks.calls === 0 && this.#queue.length === 0;
	}

	/** Sends what there is capacity for, at the end of this turn. */
	readonly pump = (): void => {
		if (this.#isScheduled) return;
		this.#isScheduled = true;
		atTurnEnd(this.#pumpInContext);
	};

	/** Pulls the rest of an input that is an array, and gives it up. */
	pullRest(): ItemRange {
		const items = this.source.take(this.source.total! - this.pulled)?.items ?? [];
		const range = { from: this.pulled, items, attempts: 0, losses: 0 };
		this.pulled += items.length;
		closeItems(items);
		return range;
	}

	/** Gives up the items from this index on, and pulls no more. Returns those of them that were pulled and have no outcome. */
	stopFrom(index: number): ItemRange[] {
		this.#end = Math.min(this.#end, index);
		this.release();
		if (this.#closing === undefined) {
			this.#closing = this.#context.runInAsyncScope(() => this.source.close());
			// Code that waits for `inputClosed` gets the error.
			this.#closing.catch(() => undefined);
		}
		const queued = this.#queue.filter(({ from }) => from >= index);
		this.#queue = this.#queue.filter(({ from }) => from < index);
		const givenUp = [...this.#chunks.abortFrom(index), ...queued];
		for (const { items } of givenUp) closeItems(items);
		return givenUp;
	}

	/** Rejects with the error of the input's `return`. */
	async inputClosed(): Promise<void> {
		await this.#closing;
	}

	tasksStopped(): Promise<void> {
		return this.#chunks.stopped();
	}

	/** Called when nothing more is pulled. */
	release(): void {
		this.#host.caller.threadWatchers?.delete(this.pump);
		this.#isolation.end();
		this.#alive?.close();
	}

	readonly #pumpInContext = (): void => {
		this.#isScheduled = false;
		this.#context.runInAsyncScope(this.#pumpNow, this);
	};

	#pumpNow(): void {
		const { caller } = this.#host;
		const threads = caller.threads === undefined ? this.pacer.threads : caller.threads();
		if (threads === undefined) {
			// The configuration may set options of the function, which decide how its items are sent.
			if (this.#closing === undefined && !this.source.isEnded) {
				this.#alive ??= new KeepAlive();
				// Until the first `next`, `readline` drops its lines, and a child process that ends drops its output.
				this.source.listen();
			}
			this.#alive?.hold();
		} else {
			this.#alive?.close();
			this.pacer.threads = Math.max(1, threads);
			this.pacer.allowsChunks = this.#chunks.sender.allowsChunks;
			this.pacer.timeout = this.#host.planWith(this.#host.overrides).timeout;
			for (let range = this.#next(); range !== undefined; range = this.#next()) this.#chunks.send(range);
		}
		// No call is in flight whose end would report it.
		if (caller.isClosed === true && this.isIdle && this.source.isWaiting) {
			this.#owner.abort(new SkeinError("SKEIN_RUNTIME_CLOSED", "the runtime was shut down"));
		}
		this.#owner.pumped();
	}

	/** The items of the next chunk. Undefined if there are none, or if there is no capacity for them. */
	#next(): ItemRange | undefined {
		if (this.#isolation.isActive) return this.#chunks.calls === 0 ? this.#nextSuspect() : undefined;
		const { source, pacer } = this;
		const handedBack = this.#queue.at(-1)?.items.length ?? 0;
		const left = source.total === undefined ? undefined : source.total - this.pulled + handedBack;
		const freeCapacity = pacer.freeCapacity(this.#chunks, left);
		if (freeCapacity <= 0) return undefined;
		const queued = this.#queue.at(-1);
		const size = Math.min(pacer.chunkSize(left), freeCapacity);
		if (queued !== undefined) {
			const allowed = this.#owner.startLimit() - queued.from;
			if (allowed <= 0) return undefined;
			this.#queue.pop();
			// Lost items get a call each, so that an item that ends its thread does not lose the results of others.
			return this.#takeFirst(queued, queued.attempts > 0 ? 1 : Math.min(size, allowed));
		}
		const count = Math.min(size, this.#owner.pullLimit() - this.pulled);
		if (count <= 0 || source.isEnded || this.#closing !== undefined) return undefined;
		const batch = source.take(count);
		if (batch === undefined) return undefined;
		// The input may have aborted the map.
		if (this.#closing !== undefined) {
			// These items get no outcome, so the input does not count as read to its end.
			source.isEnded = false;
			closeItems(batch.items);
			return undefined;
		}
		const range = { from: this.pulled, items: batch.items, copies: batch.copies, attempts: 0, losses: 0 };
		this.pulled += range.items.length;
		// A batch that was pulled for a larger chunk is sent whole if there is capacity, so that it is not encoded again.
		return this.#takeFirst(range, pacer.allowsChunks ? freeCapacity : 1);
	}

	/** If there is none, the isolation ends, and this gives the next chunk. */
	#nextSuspect(): ItemRange | undefined {
		const at = this.#queue.findLastIndex(({ isSuspect }) => isSuspect === true);
		if (at < 0) {
			this.#isolation.end();
			return this.#next();
		}
		const range = this.#queue[at]!;
		this.#queue.splice(at, 1, ...(range.items.length > 1 ? [sliceRange(range, 1)] : []));
		return sliceRange(range, 0, 1);
	}

	#takeFirst(range: ItemRange, count: number): ItemRange {
		if (range.items.length <= count) return range;
		this.#queue.push(sliceRange(range, count));
		return sliceRange(range, 0, count);
	}

	#handedBack(range: ItemRange): void {
		if (range.from >= this.#end) return;
		if (range.isSuspect === true) this.#isolation.extend();
		this.#queue.splice(this.#queue.findLastIndex(({ from }) => from > range.from) + 1, 0, range);
	}

	#ended(items: EndedItems): void {
		if (items.from >= this.#end) return;
		if (this.#isolation.isActive) this.#isolation.extend();
		const { failure } = items;
		// This comes first, so that the error names no item: a loop has not got all results before it.
		if (failure?.status === "cancelled" && this.#endsMap(failure.error)) this.#owner.cancelled(failure.error);
		this.#owner.ended(items);
	}

	/** True if what has cancelled an item applies to all of them. */
	#endsMap(error: unknown): boolean {
		const parent = this.#parent;
		const isParentOver =
			parent !== undefined && (parent.aborted || (!parent.isOver && parent.left(parent.clock.now()) <= 0));
		return isParentOver || isSkeinError((error as Error).cause, "SKEIN_RUNTIME_CLOSED");
	}
}
