/**
 * Gives the outcomes of a map to its one reader, and decides what a failure means.
 *
 * ```
 * the reader      when an item fails                                    when the input throws
 * array           aborts all, and throws at once                        the same
 * values          aborts the items that it would deliver later,         delivers the items before, then throws
 *                 delivers the others, then throws
 * outcomes        delivers the failure                                  delivers the items before, then throws
 * none yet        pulls no more until there is a reader
 * ```
 */
import { exploreWatch, JoinError } from "@skein/kernel";
import { unawaitedFailures } from "../call/unawaited-failures.js";
import { invalidMap } from "./check-map.js";
import type { MapHost } from "./chunk-sender.js";
import type { EndedItems } from "./chunks-in-flight.js";
import { EndedQueue } from "./ended-queue.js";
import { nameItem, unreadMaps } from "./map-errors.js";
import { type MapTracker, trackMap } from "./map-progress.js";
import { MapRun, type RunOwner } from "./map-run.js";
import type { MapOptions } from "./map-types.js";

const READERS = { array: "await", values: "for await", outcomes: "outcomes()" } as const;
export type Reader = keyof typeof READERS;

export class MapResults implements RunOwner {
	readonly run: MapRun;
	readonly tracker: MapTracker;
	/** The number of items that the reader has taken. */
	read = 0;
	/** Set while the reader waits. Called when there may be more to take, or when the map has ended. */
	wake: (() => void) | undefined;
	/** What the reader gets after the items that it can still take. */
	failure: { readonly error: unknown } | undefined;
	readonly #id: string;
	readonly #isOrdered: boolean;
	readonly #isArray: boolean;
	#queue: EndedQueue;
	#reader: Reader | undefined;
	/** The failed items with the lowest index, unless the reader takes outcomes. */
	#failed: EndedItems | undefined;
	/** The failure that is printed if no reader comes. */
	#unawaited: { awaited: boolean } | undefined;
	#isAborted = false;

	constructor(host: MapHost, input: object, options: MapOptions) {
		this.#id = host.entry.id;
		this.#isOrdered = options.ordered ?? true;
		this.#isArray = Array.isArray(input);
		this.#queue = new EndedQueue(this.#isOrdered);
		this.run = new MapRun(host, { input, options }, this);
		const { total } = this.run.source;
		this.tracker = trackMap(host.caller, { function: this.#id, total, progress: options.progress ?? false });
	}

	get isOver(): boolean {
		return this.tracker.record.state !== "running";
	}

	/** @throws SKEIN_MAP_INVALID if the map has a reader already */
	claim(reader: Reader): void {
		// Two loops would each get only a part of the results.
		if (this.#reader === reader) {
			throw invalidMap(`this map is read with ${READERS[reader]} already; to use results twice, await the map instead`);
		}
		if (this.#reader !== undefined) {
			throw invalidMap(`this map is read with ${READERS[this.#reader]}, so ${READERS[reader]} cannot read it, too`);
		}
		this.#reader = reader;
		unreadMaps.delete(this);
		if (this.#unawaited !== undefined) this.#unawaited.awaited = true;
		if (reader === "array") {
			const earlier = this.#queue.drain();
			this.#queue = new EndedQueue(false);
			for (const items of earlier) this.#queue.add(items);
		}
		if (reader === "outcomes") this.#failed = undefined;
		if (this.#isAborted && reader !== "outcomes") this.#queue.drain();
		else if (this.#failed !== undefined) this.#failAt(this.#failed);
		this.run.pump();
	}

	/** The next items for the reader. Undefined if there are none now. */
	take(): EndedItems | undefined {
		for (let items = this.#queue.shift(); items !== undefined; items = this.#queue.shift()) {
			if (items.failure === undefined || this.#reader === "outcomes") return items;
			if (this.#isOrdered) this.#queue.drain();
		}
		return undefined;
	}

	/** True if the reader is to get nothing more, not even the items that it has taken. */
	get isCutShort(): boolean {
		return this.#isAborted && this.#reader !== "outcomes";
	}

	abort(reason: unknown): void {
		const options = { taskId: this.tracker.record.id, cause: reason };
		this.cancelled(new JoinError("SKEIN_TASK_CANCELLED", `spawnMap(${this.#id}) was aborted`, options));
	}

	cancelled(error: unknown): void {
		if (this.isOver) return;
		const { run } = this;
		const failure = { status: "cancelled", error } as const;
		const rest = this.#isArray && !run.source.isEnded && this.failure === undefined ? [run.pullRest()] : [];
		for (const range of [...run.stopFrom(0), ...rest]) this.#queue.add({ ...range, failure });
		this.#isAborted = true;
		if (this.#unawaited !== undefined) this.#unawaited.awaited = true;
		if (this.#reader !== undefined && this.#reader !== "outcomes") this.#queue.drain();
		// The error of an item would tell an ordered loop that it has got all results before that item.
		if (this.#reader === "values" && this.#isOrdered) this.failure = { error };
		else this.failure ??= { error };
		this.#finish("aborted");
	}

	/** True if every item of the input has an outcome, although the map was aborted. */
	get isComplete(): boolean {
		return this.run.source.isEnded && this.run.source.failure === undefined;
	}

	pullLimit(): number {
		if (this.#failed !== undefined) return 0;
		const reader = this.#reader;
		if (reader === "array" || (reader === undefined && this.#isArray)) return Number.POSITIVE_INFINITY;
		const state = reader === undefined ? "ofNoReader" : this.wake === undefined ? "ofBusyReader" : "ofWaitingReader";
		return this.read + this.run.pacer.ahead(state, this.read);
	}

	startLimit(): number {
		const isLoop = this.#reader === "values" || this.#reader === "outcomes";
		if (!isLoop || this.#failed !== undefined) return Number.POSITIVE_INFINITY;
		return this.read + this.run.pacer.ahead("ofWaitingReader", this.read);
	}

	ended(items: EndedItems): void {
		const { length } = items.items;
		this.tracker.count(length, items.failure === undefined ? 0 : length);
		this.#queue.add(items);
		if (items.failure === undefined || this.#reader === "outcomes" || this.#isAborted) return;
		if (this.#failed !== undefined && this.#failed.from < items.from) return;
		this.#failed = items;
		if (this.#reader !== undefined) this.#failAt(items);
		else this.#noteUnawaited(items.failure.error, `item ${items.from} of `);
	}

	pumped(): void {
		const { run, tracker } = this;
		const { isEnded, failure } = run.source;
		if (!this.isOver && isEnded && failure === undefined && tracker.record.total !== run.pulled)
			tracker.setTotal(run.pulled);
		if (failure !== undefined && this.#reader === "array" && !this.isOver) run.stopFrom(0);
		const isStopped = this.#reader !== undefined && this.#failed !== undefined;
		const mayEnd = isEnded || isStopped || (failure !== undefined && this.#reader === "array");
		if (!this.isOver && run.isIdle) {
			if (mayEnd) this.#end(failure);
			else if (this.#reader === undefined && this.#failed === undefined && run.pulled >= this.pullLimit()) {
				unreadMaps.add(this, this.#id, run.pulled);
			}
		}
		this.wake?.();
	}

	#end(inputFailure: { readonly error: unknown } | undefined): void {
		this.failure ??= inputFailure;
		if (inputFailure !== undefined && this.#reader === undefined)
			this.#noteUnawaited(inputFailure.error, "the input of ");
		this.#finish(this.failure === undefined && this.#failed === undefined ? "done" : "failed");
	}

	#failAt({ from, failure }: EndedItems): void {
		this.failure = { error: nameItem(failure!.error, from, this.#id) };
		this.run.stopFrom(this.#reader === "values" && this.#isOrdered ? from : 0);
		this.run.pump();
	}

	#noteUnawaited(value: unknown, part: string): void {
		if (this.#unawaited !== undefined) return;
		const { id } = this.tracker.record;
		const entry = { id: `${part}spawnMap(${this.#id})` };
		const failed = {
			id,
			entry,
			plan: { background: false },
			promise: Promise.resolve(),
			status: "threw",
			value,
			awaited: false,
			detached: false,
		};
		this.#unawaited = failed;
		unawaitedFailures.note(failed);
		exploreWatch.spawned?.(failed);
	}

	#finish(state: "done" | "failed" | "aborted"): void {
		this.tracker.end(state);
		this.run.release();
		unreadMaps.delete(this);
		this.wake?.();
	}
}
