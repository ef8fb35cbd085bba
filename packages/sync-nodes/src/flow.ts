/**
 * Values flow from a source in one thread to a sink in another. They travel in batches, and only as many as the sink
 * has capacity for. Each end of a channel is a source or a sink.
 */
import { isSkeinError, nextTurn, SkeinError } from "@skein/kernel";
import { giveEnd, mpsc, type Queue, type Receiver } from "@skein/sync/ends";

export interface Source {
	/** Waits for a value, and adds those that come in the same turn of the loop, up to `limit`. Empty at the end. */
	take(limit: number): Promise<readonly unknown[]>;
	/** This is called when nobody wants more values. Those that were accepted before still leave. */
	close(): void;
}

export interface Sink {
	/** How many values the other side may send before the first one has found its place here. */
	readonly window: number;
	/** Returns a promise if there is no capacity for further values. */
	push(value: unknown): void | Promise<void>;
	/** Resolves when nobody here wants more values. Those that were sent before are still pushed. */
	readonly closed: Promise<void>;
	/** This is called after the last value. */
	end(error?: unknown): void;
	/** This is called when nobody will read what was pushed. */
	drop(): void;
}

/** The maximum window. A channel without bound is held back only by the streams of the runtime. */
const MAX_WINDOW = 2 ** 30;
/**
 * From this capacity on, further values are in flight while the reader works on those that have arrived. Otherwise the
 * other side would wait for a message after each full queue.
 */
const LARGE_CAPACITY = 256;
const IN_FLIGHT_FACTOR = 4;

/** @param queue of a sender that was given away */
export function queueSink(queue: Queue<unknown>): Sink {
	return {
		window: Math.min(queue.capacity < LARGE_CAPACITY ? queue.capacity : IN_FLIGHT_FACTOR * queue.capacity, MAX_WINDOW),
		push(value) {
			if (queue.isClosed || (queue.free > 0 && queue.senders.size === 0)) queue.push(value);
			else return pushLater(queue, value);
		},
		closed: queue.isClosed ? Promise.resolve() : queue.whenClosed.wait(undefined),
		end(error) {
			queue.feeders -= 1;
			queue.failure ??= error;
			queue.check();
		},
		drop: () => queue.close(),
	};
}

/** Waits in turn with the senders of this thread. */
async function pushLater(queue: Queue<unknown>, value: unknown): Promise<void> {
	try {
		await queue.senders.wait(undefined);
		// The values after this one then find capacity without a wait for each.
		const isHalfFull = queue.values.size > queue.capacity / 2;
		if (isHalfFull && queue.capacity >= LARGE_CAPACITY && queue.senders.size === 0)
			await queue.whenHalfFree.wait(undefined);
		queue.reserved -= 1;
	} catch {
		// The channel was closed. The value was sent before, so it still arrives.
	}
	queue.push(value);
}

export const receiverSource = (receiver: Receiver<unknown>): Source => ({
	async take(limit) {
		const values = await receiver.receiveMany(1);
		if (values.length === 0 || limit === 1) return values;
		// Many values in one message cost much less than a message for each.
		await new Promise<void>((resolve) => nextTurn(resolve));
		const more = Math.min(limit - 1, receiver.len());
		return more === 0 ? values : values.concat(await receiver.receiveMany(more));
	},
	close: () => receiver.close(),
});

/** A queue whose sink is fed by others, and the receiver of what they push. */
export function openQueue(capacity: number): { readonly sink: Sink; readonly receiver: Receiver<unknown> } {
	const [sender, receiver] = mpsc<unknown>(capacity);
	return { sink: queueSink(sender[giveEnd]().end as Queue<unknown>), receiver };
}

/** These values travel together, in their order. Many values in one message cost much less than a message for each. */
export type Batch = readonly unknown[];

const MAX_SMALL_LENGTH = 1_024;
const MAX_SMALL_MEMBERS = 16;

/** Yields small values together, and each of the others by itself, because a message has a greatest length. */
function* inMessages(values: Batch): Generator<Batch> {
	let start = 0;
	for (let at = 0; at < values.length; at += 1) {
		if (isSmall(values[at], 2)) continue;
		if (at > start) yield values.slice(start, at);
		yield [values[at]];
		start = at + 1;
	}
	if (start === 0) yield values;
	else if (start < values.length) yield values.slice(start);
}

function isSmall(value: unknown, depth: number): boolean {
	if (typeof value === "string") return value.length <= MAX_SMALL_LENGTH;
	if (typeof value !== "object" || value === null) return typeof value !== "bigint";
	if (depth === 0) return false;
	const isArray = Array.isArray(value);
	if (!isArray && Object.getPrototypeOf(value) !== Object.prototype) return false;
	const members: readonly unknown[] = isArray ? value : Object.values(value);
	return members.length <= MAX_SMALL_MEMBERS && members.every((member) => isSmall(member, depth - 1));
}

const MAX_BATCH_VALUES = 2_048;

/** A flow-control message for the sender. Each message replaces the one before. */
export interface Permission {
	/** How many values it may send, in total. */
	readonly allowed: number;
	/** It is true if nobody wants more values. What was accepted before leaves without further permission. */
	readonly isClosed: boolean;
}

/** Lets only as many values leave as the other side has capacity for. */
export class Gate {
	#allowed = 0;
	isClosed = false;
	#open: () => void = () => undefined;

	set({ allowed, isClosed }: Permission): void {
		this.#allowed = allowed;
		this.isClosed ||= isClosed;
		this.#open();
	}

	/** Yields what the source gives, up to what is allowed. */
	async *let(source: Source): AsyncGenerator<Batch, void, undefined> {
		for (let sent = 0; ;) {
			while (!this.isClosed && sent >= this.#allowed) {
				await new Promise<void>((resolve) => {
					this.#open = resolve;
				});
			}
			const values = await source.take(
				this.isClosed ? MAX_BATCH_VALUES : Math.min(MAX_BATCH_VALUES, this.#allowed - sent),
			);
			if (values.length === 0) return;
			yield* inMessages(values);
			sent += values.length;
		}
	}
}

/**
 * Puts what arrives from another thread into its place here.
 * @param allow receives how many values there is capacity for, in total, whenever half of the window was used
 */
export async function pour(batches: AsyncIterable<Batch>, sink: Sink, allow: (total: number) => void): Promise<void> {
	const { window } = sink;
	let taken = 0;
	let acknowledged = 0;
	try {
		for await (const batch of batches) {
			for (const value of batch) {
				const later = sink.push(value);
				if (later !== undefined) await later;
				taken += 1;
				if (taken - acknowledged < window / 2) continue;
				acknowledged = taken;
				allow(taken + window);
			}
		}
		sink.end();
	} catch (error) {
		sink.end(lossOf(error));
	}
}

/** The stream of a giver that has died ends as if its call had been aborted. */
function lossOf(error: unknown): unknown {
	const isLost = ["SKEIN_TASK_CANCELLED", "SKEIN_TASK_LOST", "SKEIN_UNSCHEDULABLE"] as const;
	if (!isLost.some((code) => isSkeinError(error, code))) return error;
	const message = "the other side of the channel was lost; values that it had sent may be missing";
	return new SkeinError("SKEIN_SYNC_LOST", message, { cause: error });
}
