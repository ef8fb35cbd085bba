/** The buffer of one subscription, and the subscriptions of a runtime by topic. */
import type { Position, TopicBatch } from "./topic-calls.js";

export const MAX_BUFFERED_VALUES = 10_000;
/** The size of a batch of events. A single value may exceed it. */
export const MAX_BATCH_BYTES: number = 256 * 1_024;
/** The size of a batch of topic values: half of the smallest `limits.maxFrame`, because sizes are estimated and a frame may begin with other batches. */
export const MAX_TOPIC_BATCH_BYTES: number = 32 * 1_024;
/** About what a value takes in a batch besides its own bytes, with its position. */
export const VALUE_OVERHEAD_BYTES = 64;

/** Whether a value may join a batch of that many bytes. A large one goes alone, because `limits.maxFrame` may allow no more. */
export const fitsBatch = (bytes: number, length: number, max: number = MAX_BATCH_BYTES): boolean =>
	bytes === 0 || bytes + length <= max;

/** How many of the values go into one batch. */
export function countBatch(values: readonly Uint8Array[]): number {
	let count = 0;
	for (let bytes = 0; count < values.length; count += 1) {
		const length = values[count]!.length + VALUE_OVERHEAD_BYTES;
		if (!fitsBatch(bytes, length, MAX_TOPIC_BATCH_BYTES)) break;
		bytes += length;
	}
	return count;
}

/** Receives the encoded values of a topic. */
export interface Subscriber {
	/**
	 * @param value undefined if there is only a loss or a position to report
	 * @param dropped how many values were lost before this one
	 */
	push(value: Uint8Array | undefined, dropped?: number, position?: Position): void;
}

/** Holds the newest values, and counts those that it drops. */
export class ValueBuffer implements Subscriber {
	values: Uint8Array[] = [];
	dropped = 0;

	push(value: Uint8Array | undefined, dropped = 0): void {
		this.dropped += dropped;
		if (value === undefined || this.values.push(value) <= MAX_BUFFERED_VALUES) return;
		this.values.shift();
		this.dropped += 1;
	}
}

export class Subscription implements Subscriber {
	readonly topic: string;
	/** Resolves when the subscription receives values, or has ended. */
	readonly started: Promise<void>;
	markStarted: () => void = () => undefined;
	/** The number of values that the reader was sent, including the dropped ones. */
	sent = 0;
	#buffer = new ValueBuffer();
	#end: { readonly error: unknown } | undefined;
	#wake: () => void = () => undefined;

	constructor(topic: string) {
		this.topic = topic;
		this.started = new Promise((resolve) => {
			this.markStarted = resolve;
		});
	}

	push(value: Uint8Array | undefined, dropped?: number): void {
		this.#buffer.push(value, dropped);
		this.#wake();
	}

	/** The number of values that are buffered, or were dropped since the last batch. */
	get backlog(): number {
		return this.#buffer.values.length + this.#buffer.dropped;
	}

	/** Empties the buffer. */
	take(): ValueBuffer {
		const taken = this.#buffer;
		this.#buffer = new ValueBuffer();
		return taken;
	}

	/** Puts earlier values before the buffered ones. */
	prepend([values, dropped]: TopicBatch): void {
		const later = this.take();
		this.#buffer.dropped = dropped + later.dropped;
		for (const value of values.concat(later.values)) this.#buffer.push(value);
	}

	/** The reader gets the error, if there is one, after the buffered values. */
	end(error?: unknown): void {
		this.#end ??= { error };
		this.markStarted();
		this.#wake();
	}

	/**
	 * Yields the buffered values in batches. The first batch says that the subscription has started, and may be empty.
	 * @param isBounded whether a batch has to fit into the frame of a link
	 */
	async *read(isBounded = false): AsyncGenerator<TopicBatch, void, never> {
		await this.started;
		if (this.#end === undefined) yield [[], 0];
		for (;;) {
			if (this.backlog > 0) {
				const { values, dropped } = this.take();
				if (isBounded) this.#buffer.values = values.splice(countBatch(values));
				this.sent += values.length + dropped;
				yield [values, dropped];
			} else if (this.#end !== undefined) break;
			else
				await new Promise<void>((resolve) => {
					this.#wake = resolve;
				});
		}
		if (this.#end.error !== undefined) throw this.#end.error;
	}
}

export class Subscribers {
	readonly #byTopic = new Map<string, Set<Subscriber>>();

	add(topic: string, subscriber: Subscriber): void {
		this.#byTopic.set(topic, (this.#byTopic.get(topic) ?? new Set()).add(subscriber));
	}

	delete(topic: string, subscriber: Subscriber): void {
		const all = this.#byTopic.get(topic);
		if (all?.delete(subscriber) === true && all.size === 0) this.#byTopic.delete(topic);
	}

	deliver(topic: string, value: Uint8Array | undefined, dropped?: number, position?: Position): void {
		for (const subscriber of this.#byTopic.get(topic) ?? []) subscriber.push(value, dropped, position);
	}
}
