/**
 * The part that one node or program has in topics.
 *
 * P1  each node has the subscriptions of its own threads, and the feeds of the programs that have chosen it. A publisher notifies all nodes.
 * P2  each subscription gets the values of one publisher in their order, and each value once.
 * P3  a subscription that is not read loses the oldest values, and is told how many. It delays nobody.
 * P4  a value that is published after `subscribe` was called in the same program reaches that subscription.
 * P5  a subscription that a node refuses fails with that error.
 */
import type { Runtime } from "@skein/runtime";
import { type AddressedSpawns, callAt } from "@skein/runtime/seam";
import { NodeNames } from "../identity/node-names.js";
import { Feed } from "./feed.js";
import { Relay } from "./relay.js";
import { Subscribers, Subscription } from "./subscriptions.js";
import { type FeedItem, HEAR, hearValue, type TopicNews } from "./topic-calls.js";

export class Topics {
	/** The open feeds of programs, by their ids. */
	readonly feeds: Map<string, Feed> = new Map();
	readonly #runtime: Runtime;
	readonly #nodes: NodeNames;
	readonly #subscribers = new Subscribers();
	readonly #relay: Relay;
	/** Resolves when the subscriptions that were requested here have begun. */
	#begun: Promise<unknown> = Promise.resolve();

	constructor(runtime: Runtime) {
		this.#runtime = runtime;
		this.#nodes = new NodeNames(runtime, HEAR);
		this.#relay = new Relay(runtime, this.#nodes);
	}

	async publish(name: string, value: Uint8Array): Promise<void> {
		await this.#begun;
		const { self } = this.#nodes;
		const others = this.#nodes.members().filter((member) => member !== self);
		const told = others.map((member) => this.#at(member)?.spawnFn(hearValue, name, value).outcome());
		this.hear(name, value);
		if (others.length === 0) this.#relay.subscribers.deliver(name, value);
		// A node that has gone has no subscriptions any more.
		await Promise.all(told);
	}

	hear(name: string, value: Uint8Array): void {
		this.#subscribers.deliver(name, value);
	}

	subscribe(name: string, signal: AbortSignal): AsyncGenerator<TopicNews, void, never> {
		const subscription = new Subscription(name);
		this.#begun = this.#begun.then(() => subscription.begun);
		signal.addEventListener("abort", () => subscription.end(), { once: true });
		return this.#read(subscription);
	}

	async *openFeed(id: string, signal: AbortSignal): AsyncGenerator<readonly FeedItem[], void, never> {
		const feed = new Feed(this.#subscribers);
		this.feeds.set(id, feed);
		try {
			yield* feed.read(signal);
		} finally {
			this.feeds.delete(id);
		}
	}

	async *#read(subscription: Subscription): AsyncGenerator<TopicNews, void, never> {
		let isRelayed = false;
		try {
			await this.#runtime.settled;
			isRelayed = !this.#nodes.members().includes(this.#nodes.self);
			if (isRelayed) this.#relay.add(subscription);
			else {
				this.#subscribers.add(subscription.topic, subscription);
				subscription.begin();
			}
			yield* subscription.read();
		} finally {
			subscription.end();
			if (isRelayed) this.#relay.delete(subscription);
			else this.#subscribers.delete(subscription.topic, subscription);
		}
	}

	#at(member: string): AddressedSpawns | undefined {
		const node = this.#nodes.nameOf(member);
		return node === undefined ? undefined : callAt({ node }, { background: true }, this.#runtime.place());
	}
}
