/**
 * The node's side of a feed: one stream that carries the topics of all subscriptions of a program. A link allows only a few streams.
 *
 * F1  a value is sent once, however many subscriptions of the program receive it.
 * F2  the id of a new subscription is sent between the values, so it receives none that was published before it.
 */
import { type Subscriber, type Subscribers, ValueBuffer } from "./subscriptions.js";
import type { FeedItem } from "./topic-calls.js";

/** A batch ends with the value that exceeds this size. */
const MAX_BATCH_BYTES = 256 * 1_024;

interface Segment {
	readonly topic: string;
	readonly buffer: ValueBuffer;
}

interface FollowedTopic extends Subscriber {
	readonly subscriptions: Set<number>;
	/** The queued segment that takes further values. */
	open: Segment | undefined;
}

export class Feed {
	readonly #subscribers: Subscribers;
	readonly #topics = new Map<string, FollowedTopic>();
	/** What has yet to be sent, in order: values, and ids of subscriptions that begin. */
	readonly #queue = new Set<Segment | number>();
	#wake: () => void = () => undefined;

	/** @param subscribers those of the node */
	constructor(subscribers: Subscribers) {
		this.#subscribers = subscribers;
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
				if (this.#queue.size > 0) yield this.#takeBatch();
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
			push: (value) => {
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
			if (typeof next === "number") batch.push(next);
			else {
				const { topic, buffer } = next;
				// Later values queue at the end, so a busy topic does not starve the others.
				const followed = this.#topics.get(topic);
				if (followed?.open === next) followed.open = undefined;
				let count = 0;
				for (; count < buffer.values.length && bytes < MAX_BATCH_BYTES; count += 1)
					bytes += buffer.values[count]!.length;
				batch.push([topic, buffer.values.splice(0, count), buffer.dropped]);
				buffer.dropped = 0;
				if (buffer.values.length > 0) break;
			}
			this.#queue.delete(next);
		}
		return batch;
	}
}
