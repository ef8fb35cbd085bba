/**
 * The node's side of a feed: one stream that carries the topics of all subscriptions of a program. A link allows only a few streams.
 *
 * F1  a value is sent once, however many subscriptions of the program receive it.
 * F2  the id of a new subscription is sent between the values, so it receives none that was published before it.
 * F3  a feed that takes over from another one starts paused. The program leaves out the values that both carry.
 * F4  a topic begins with the node's positions, so a program that comes from another node can count what it has missed.
 */
import type { Positions } from "./positions.js";
import {
	fitsBatch,
	MAX_BUFFERED_VALUES,
	MAX_TOPIC_BATCH_BYTES,
	type Subscriber,
	type Subscribers,
	VALUE_OVERHEAD_BYTES,
} from "./subscriptions.js";
import type { Delivery, FeedItem, Position } from "./topic-calls.js";

/** Queued values of one topic. Beyond the limit it drops the oldest. */
class Segment {
	readonly topic: string;
	readonly deliveries: Delivery[] = [];
	/** By series, the last position that was dropped. */
	readonly skipped = new Map<string, Position>();
	/** The number of dropped values without a position. */
	dropped = 0;

	constructor(topic: string) {
		this.topic = topic;
	}

	push(delivery: Delivery): void {
		if (this.deliveries.push(delivery) <= MAX_BUFFERED_VALUES) return;
		const [, position] = this.deliveries.shift()!;
		if (position === undefined) this.dropped += 1;
		else this.skipped.set(position[0], position);
	}
}

interface FollowedTopic extends Subscriber {
	readonly subscriptions: Set<number>;
	/** The queued segment that takes further values. */
	open: Segment | undefined;
}

export class Feed {
	readonly #subscribers: Subscribers;
	readonly #topics = new Map<string, FollowedTopic>();
	/** What has yet to be sent, in order: values, ids of subscriptions that start, and handover events. */
	readonly #queue = new Set<Segment | number | "stopping" | "end">();
	readonly #positions: Positions;
	#isPaused: boolean;
	#wake: () => void = () => undefined;

	/** @param subscribers those of the node */
	constructor(subscribers: Subscribers, positions: Positions, isPaused = false) {
		this.#subscribers = subscribers;
		this.#positions = positions;
		this.#isPaused = isPaused;
	}

	get topics(): Iterable<string> {
		return this.#topics.keys();
	}

	/** Sends the item after the values that the node has received so far, and before all later ones. */
	notify(item: "stopping" | "end"): void {
		for (const followed of this.#topics.values()) followed.open = undefined;
		this.#queue.add(item);
		this.#wake();
	}

	resume(): void {
		this.#isPaused = false;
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
				if (this.#queue.size > 0 && !this.#isPaused) yield this.#takeBatch();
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
				// Publishers of 0.3.0 send no positions. The earlier node has received their values, too.
				if (this.#isPaused && position === undefined) return;
				followed.open ??= new Segment(topic);
				followed.open.push([value, position]);
				this.#queue.add(followed.open);
				this.#wake();
			},
		};
		for (const position of this.#positions.of(topic)) followed.push(undefined, 0, position);
		this.#topics.set(topic, followed);
		this.#subscribers.add(topic, followed);
		return followed;
	}

	#takeBatch(): FeedItem[] {
		const batch: FeedItem[] = [];
		let bytes = 0;
		for (const next of this.#queue) {
			if (bytes >= MAX_TOPIC_BATCH_BYTES) break;
			if (!(next instanceof Segment)) batch.push(next);
			else {
				const { topic, deliveries, skipped } = next;
				// Later values queue at the end, so a busy topic does not starve the others.
				const followed = this.#topics.get(topic);
				if (followed?.open === next) followed.open = undefined;
				let count = 0;
				for (; count < deliveries.length; count += 1) {
					const length = (deliveries[count]![0]?.length ?? 0) + VALUE_OVERHEAD_BYTES;
					if (!fitsBatch(bytes, length, MAX_TOPIC_BATCH_BYTES)) break;
					bytes += length;
				}
				const lost = Array.from(skipped.values(), (position): Delivery => [undefined, position]);
				batch.push([topic, lost.concat(deliveries.splice(0, count)), next.dropped]);
				skipped.clear();
				next.dropped = 0;
				if (deliveries.length > 0) break;
			}
			bytes += VALUE_OVERHEAD_BYTES + (next instanceof Segment ? next.topic.length : 0);
			this.#queue.delete(next);
		}
		return batch;
	}
}
