/** The program's side of its feeds. It outlives each of them, so it can leave out repeated values and count missed ones when the node changes. */
import type { Clock } from "@skein/kernel";
import { countMissed, Positions } from "./positions.js";
import type { Subscriber, Subscription } from "./subscriptions.js";
import type { FeedValues, Position } from "./topic-calls.js";

export class FeedReceiver {
	readonly positions: Positions;
	readonly #clock: Clock;
	/** The subscriptions that have started, by topic. */
	readonly #topics = new Map<string, { readonly since: number; readonly subscriptions: Set<Subscriber> }>();

	constructor(clock: Clock) {
		this.#clock = clock;
		this.positions = new Positions(clock);
	}

	has(subscription: Subscription): boolean {
		return this.#topics.get(subscription.topic)?.subscriptions.has(subscription) === true;
	}

	start(subscription: Subscription): void {
		const followed = this.#topics.get(subscription.topic) ?? { since: this.#clock.now(), subscriptions: new Set() };
		this.#topics.set(subscription.topic, followed);
		followed.subscriptions.add(subscription);
		subscription.markStarted();
	}

	/** Starts it before a node has sent its positions. Those that remain from an earlier subscription are outdated. */
	startFrom(subscription: Subscription, positions: readonly Position[]): void {
		const { topic } = subscription;
		if (!this.#topics.has(topic)) {
			this.positions.forget(topic);
			for (const position of positions) this.positions.advance(topic, position);
		}
		this.start(subscription);
	}

	delete(subscription: Subscription): void {
		const all = this.#topics.get(subscription.topic)?.subscriptions;
		if (all?.delete(subscription) === true && all.size === 0) this.#topics.delete(subscription.topic);
	}

	receive([topic, deliveries, dropped]: FeedValues): void {
		const { since, subscriptions = [] } = this.#topics.get(topic) ?? {};
		if (dropped > 0) for (const one of subscriptions) one.push(undefined, dropped);
		for (const [value, position] of deliveries) {
			if (position !== undefined && this.positions.hasReached(position)) continue;
			const missed = position && countMissed(this.positions.advance(topic, position, since), value);
			for (const one of subscriptions) one.push(value, missed, position);
		}
	}
}
