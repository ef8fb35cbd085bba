/**
 * The node's side of a feed: one stream that carries the topics of all subscriptions of a program. A link allows only a few streams.
 *
 * F1  a value is sent once, however many subscriptions of the program receive it.
 * F2  the id of a new subscription is sent between the values, so it receives none that was published before it.
 * F3  a feed that takes over from another one starts paused. When it resumes, it leaves out the values that the other one has carried.
 */
import { isNewValue } from "./positions.js";
import { countBatch, MAX_BATCH_BYTES, type Subscriber, type Subscribers, ValueBuffer } from "./subscriptions.js";
import type { FeedEnd, FeedItem, Position } from "./topic-calls.js";

interface Segment {
	readonly topic: string;
	readonly buffer: ValueBuffer;
}

interface FollowedTopic extends Subscriber {
	readonly subscriptions: Set<number>;
	/** The queued segment that takes further values. */
	open: Segment | undefined;
}

const isSegment = (item: Segment | FeedItem): item is Segment => typeof item === "object" && "buffer" in item;

export class Feed {
	readonly #subscribers: Subscribers;
	readonly #topics = new Map<string, FollowedTopic>();
	/** What has yet to be sent, in order: values, ids of subscriptions that start, and handover events. */
	readonly #queue = new Set<Segment | number | "stopping" | FeedEnd>();
	/** The positions of the queued values, while the feed is paused. */
	#paused: WeakMap<Uint8Array, Position> | undefined;
	/** By publisher, the last value that earlier feeds of the program have carried. */
	received: ReadonlyMap<string, number> = new Map();
	#wake: () => void = () => undefined;

	/** @param subscribers those of the node */
	constructor(subscribers: Subscribers, isPaused = false) {
		this.#subscribers = subscribers;
		if (isPaused) this.#paused = new WeakMap();
	}

	get topics(): Iterable<string> {
		return this.#topics.keys();
	}

	/** Sends the item after the values that the node has received so far, and before all later ones. */
	notify(item: "stopping" | FeedEnd): void {
		for (const followed of this.#topics.values()) followed.open = undefined;
		this.#queue.add(item);
		this.#wake();
	}

	/** @param positions those up to which the earlier feed has carried the values */
	resume(positions: readonly Position[]): void {
		const paused = this.#paused;
		if (paused === undefined) return;
		this.#paused = undefined;
		this.received = new Map(positions);
		// Publishers of 0.3.0 send no positions. The earlier node has received their values, too.
		const isNew = (value: Uint8Array): boolean => paused.has(value) && isNewValue(paused.get(value), this.received);
		for (const next of this.#queue) if (isSegment(next)) next.buffer.values = next.buffer.values.filter(isNew);
		this.#wake();
	}

	follow(topic: string, subscription: number): void {
		const followed = this.#topics.get(topic) ?? this.#add(topic);
		followed.subscriptions.add(subscription);
		followed.open = undefined;
		this.#queue.add(subscription);
		this.#wake();
	}

	unfollow(topic: string, subscription: number): void {
		const followed = this.#topics.get(topic);
		if (followed?.subscriptions.delete(subscription) !== true || followed.subscriptions.size > 0) return;
		this.#topics.delete(topic);
		this.#subscribers.delete(topic, followed);
	}

	/** Yields batches until `signal` fires. The first one is empty, and says that the feed is open. */
	async *read(signal: AbortSignal): AsyncGenerator<readonly FeedItem[], void, never> {
		signal.addEventListener("abort", () => this.#wake(), { once: true });
		try {
			yield [];
			while (!signal.aborted) {
				if (this.#queue.size > 0 && this.#paused === undefined) yield this.#takeBatch();
				else
					await new Promise<void>((resolve) => {
						this.#wake = resolve;
					});
			}
		} finally {
			for (const [topic, followed] of this.#topics) this.#subscribers.delete(topic, followed);
		}
	}

	#add(topic: string): FollowedTopic {
		const followed: FollowedTopic = {
			subscriptions: new Set(),
			open: undefined,
			push: (value, _dropped, position) => {
				if (!isNewValue(position, this.received)) return;
				if (position !== undefined) this.#paused?.set(value, position);
				followed.open ??= { topic, buffer: new ValueBuffer() };
				followed.open.buffer.push(value);
				this.#queue.add(followed.open);
				this.#wake();
			},
		};
		this.#topics.set(topic, followed);
		this.#subscribers.add(topic, followed);
		return followed;
	}

	#takeBatch(): FeedItem[] {
		const batch: FeedItem[] = [];
		let bytes = 0;
		for (const next of this.#queue) {
			if (bytes >= MAX_BATCH_BYTES) break;
			if (!isSegment(next)) batch.push(next);
			else {
				const { topic, buffer } = next;
				// Later values queue at the end, so a busy topic does not starve the others.
				const followed = this.#topics.get(topic);
				if (followed?.open === next) followed.open = undefined;
				const values = buffer.values.splice(0, countBatch(buffer.values, MAX_BATCH_BYTES - bytes));
				for (const { length } of values) bytes += length;
				batch.push([topic, values, buffer.dropped]);
				buffer.dropped = 0;
				if (buffer.values.length > 0) break;
			}
			this.#queue.delete(next);
		}
		return batch;
	}
}
