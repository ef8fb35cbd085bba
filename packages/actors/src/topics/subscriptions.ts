/** The buffer of one subscription, and the subscriptions of a runtime by topic. */
import type { TopicNews } from "./topic-calls.js";

const MAX_BUFFERED_VALUES = 10_000;

/** Receives the encoded values of a topic. */
export interface Subscriber {
	/** @param dropped how many values were lost before this one */
	push(value: Uint8Array, dropped?: number): void;
}

/** Holds the newest values, and counts those that it drops. */
export class ValueBuffer implements Subscriber {
	values: Uint8Array[] = [];
	dropped = 0;

	push(value: Uint8Array, dropped = 0): void {
		this.dropped += dropped;
		if (this.values.push(value) <= MAX_BUFFERED_VALUES) return;
		this.values.shift();
		this.dropped += 1;
	}
}

export class Subscription implements Subscriber {
	readonly topic: string;
	/** Resolves when the subscription receives values, or has ended. */
	readonly begun: Promise<void>;
	begin: () => void = () => undefined;
	#buffer = new ValueBuffer();
	#end: { readonly error: unknown } | undefined;
	#wake: () => void = () => undefined;

	constructor(topic: string) {
		this.topic = topic;
		this.begun = new Promise((resolve) => {
			this.begin = resolve;
		});
	}

	push(value: Uint8Array, dropped?: number): void {
		this.#buffer.push(value, dropped);
		this.#wake();
	}

	/** The reader gets the error, if there is one, after the buffered values. */
	end(error?: unknown): void {
		this.#end ??= { error };
		this.begin();
		this.#wake();
	}

	/** Yields the buffered values in batches. The first batch says that the subscription has begun, and may be empty. */
	async *read(): AsyncGenerator<TopicNews, void, never> {
		await this.begun;
		if (this.#end === undefined) yield [[], 0];
		for (;;) {
			const { values, dropped } = this.#buffer;
			if (values.length > 0) {
				this.#buffer = new ValueBuffer();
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

	deliver(topic: string, value: Uint8Array, dropped?: number): void {
		for (const subscriber of this.#byTopic.get(topic) ?? []) subscriber.push(value, dropped);
	}
}
