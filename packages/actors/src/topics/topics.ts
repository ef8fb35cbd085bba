/**
 * The topics of one node or program.
 *
 * P1  each node has the subscriptions of its own threads, and the feeds of the programs that have chosen it. A publisher notifies all nodes.
 * P2  each subscription gets the values of one publisher in their order, and each value once.
 * P3  a subscription that is not read loses the oldest values, and reports how many. It delays nobody.
 * P4  a value that is published after `subscribe` was called in the same program reaches that subscription.
 * P5  a subscription that a node refuses fails with that error.
 * P6  a node that stops asks programs to move their feeds to other nodes, and waits for that.
 * P7  values that do not reach a subscription count as dropped once a later position of their series does.
 */
import { isClusterNode, SkeinError, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import type { RunningTask } from "@skein/runtime/seam";
import { identityOf } from "../identity/identity.js";
import { NodeNames } from "../identity/node-names.js";
import { ActorSubscription } from "./actor-subscription.js";
import { Feed } from "./feed.js";
import { Handovers, type Receivers } from "./handovers.js";
import { countMissed, Positions } from "./positions.js";
import { Publisher } from "./publisher.js";
import { Relay } from "./relay.js";
import { Subscribers, Subscription } from "./subscriptions.js";
import {
	DELIVER_ID,
	FEED_ID,
	type FeedItem,
	type Position,
	type SubscriptionId,
	type TopicBatch,
} from "./topic-calls.js";

/** How long a program that does not move its feed delays a drain. It is longer than a node waits to catch up with another. */
const FEED_TIMEOUT_MS = 7_000;
const POLL_MS = 20;

export class Topics {
	/** The open feeds of programs, by their ids. */
	readonly feeds: Map<string, Feed> = new Map();
	/** The handovers of keyed actors. */
	readonly handovers: Handovers;
	/** Spawned actors have their own, so that a restart does not cause activations of keyed actors to query another node. */
	readonly #restarts: Handovers;
	readonly #runtime: Runtime;
	readonly #nodes: NodeNames;
	readonly #subscribers = new Subscribers();
	readonly #relay: Relay;
	readonly #positions: Positions;
	readonly #relayed = new WeakSet<Subscription>();
	/** A program that is not a member of the cluster gets the values through a node. */
	readonly #receivers: Receivers = {
		positionsOf: (subscription) => (this.#relayed.has(subscription) ? this.#relay.receiver.positions : this.#positions),
		add: (subscription, previous) => {
			if (this.#isMember && !this.#relayed.has(subscription)) {
				this.#subscribers.add(subscription.topic, subscription);
				subscription.markStarted();
				if (!isClusterNode(this.#runtime.nodes()[0]!)) void this.#relayLater(subscription);
			} else {
				this.#relayed.add(subscription);
				this.#relay.add(subscription, previous);
			}
		},
		delete: (subscription) => {
			this.#withoutNode?.delete(subscription);
			if (this.#relayed.delete(subscription)) this.#relay.delete(subscription);
			else this.#subscribers.delete(subscription.topic, subscription);
		},
	};
	readonly #publisher: Publisher;
	/** The subscriptions that a program has created while it has no node. */
	#withoutNode: Set<Subscription> | undefined;
	/** Resolves when the subscriptions that were requested here have started. */
	#started: Promise<unknown> = Promise.resolve();

	constructor(runtime: Runtime) {
		this.#runtime = runtime;
		this.#nodes = new NodeNames(runtime, DELIVER_ID);
		this.#relay = new Relay(runtime, this.#nodes);
		this.#publisher = new Publisher(runtime, this.#nodes);
		this.#positions = new Positions(runtime.clock);
		this.handovers = new Handovers(runtime, this.#receivers);
		this.#restarts = new Handovers(runtime, this.#receivers);
	}

	handoversOf(actor: string): Handovers {
		return identityOf(actor) === undefined ? this.#restarts : this.handovers;
	}

	/** Resolves when other nodes have taken the parked subscriptions, or are not going to. */
	async drainHandovers(): Promise<void> {
		await Promise.all([this.handovers.drain(), this.#restarts.drain()]);
	}

	close(): void {
		this.handovers.close();
		this.#restarts.close();
	}

	async publish(name: string, value: Uint8Array): Promise<void> {
		await this.#started;
		const { position, deliveries } = this.#publisher.send(name, value);
		this.deliver(name, value, position);
		if (deliveries.length === 0) this.#relay.deliverOwn([name, [[value, position]], 0]);
		// A node that has gone has no subscriptions any more.
		await Promise.all(deliveries);
	}

	deliver(name: string, value: Uint8Array | undefined, position?: Position): void {
		const missed = position && countMissed(this.#positions.advance(name, position), value);
		this.#subscribers.deliver(name, value, missed, position);
	}

	subscribe(name: string, task: RunningTask, id?: SubscriptionId): AsyncGenerator<TopicBatch, void, never> {
		const subscription = id === undefined ? new Subscription(name) : this.handoversOf(id.actor).open(id);
		this.#started = this.#started.then(() => subscription.started);
		const end = (): void => {
			// The signal also fires when a stopping node has a quarter of its grace period left. The actor then has yet to move.
			if (id !== undefined && !task.aborted) void this.handoversOf(id.actor).park(id);
			else subscription.end();
		};
		task.signal.addEventListener("abort", end, { once: true });
		return this.#read(subscription, id);
	}

	async *openFeed(
		id: string,
		signal: AbortSignal,
		isPaused?: boolean,
	): AsyncGenerator<readonly FeedItem[], void, never> {
		const { draining } = this.#runtime.nodes()[0]!;
		// The node may not be waiting for this feed, so it could end in the middle of the handover.
		if (isPaused === true && draining)
			throw new SkeinError("SKEIN_NODE_DRAINING", "the node is shutting down, and takes over no subscriptions");
		const feed = new Feed(this.#subscribers, this.#positions, isPaused);
		if (draining) feed.notify("stopping");
		this.feeds.set(id, feed);
		try {
			yield* feed.read(signal);
		} finally {
			this.feeds.delete(id);
		}
	}

	/** The earlier feed delivers until its node has reached these, and this one must get all later values. */
	async latestPositions(feed: string): Promise<readonly Position[]> {
		await this.#positions.awaitPublishers();
		return [...(this.feeds.get(feed)?.topics ?? [])].flatMap((topic) => this.#positions.latest(topic));
	}

	async endFeed(id: string, positions: readonly Position[]): Promise<void> {
		await this.#positions.catchUp(positions);
		this.feeds.get(id)?.notify("end");
	}

	/** Resolves when the programs have moved their feeds to other nodes, or are not going to. */
	async drainFeeds(): Promise<void> {
		const { clock } = this.#runtime;
		const deadline = clock.now() + FEED_TIMEOUT_MS;
		for (const feed of this.feeds.values()) feed.notify("stopping");
		while (this.feeds.size > 0 && this.#hasSuccessor && clock.now() < deadline) await wait(clock, POLL_MS);
	}

	/** A program without nodes is the only member. */
	get #isMember(): boolean {
		return this.#nodes.members().includes(this.#nodes.self);
	}

	/** Connects the subscription to a node as soon as the program has one. */
	async #relayLater(subscription: Subscription): Promise<void> {
		if (this.#withoutNode?.add(subscription) !== undefined) return;
		const waiting = new Set([subscription]);
		this.#withoutNode = waiting;
		for await (const _ of this.#runtime.events()) {
			if (this.#isMember) continue;
			this.#withoutNode = undefined;
			for (const one of waiting) {
				this.#receivers.delete(one);
				this.#relay.receiver.startFrom(one, this.#positions.of(one.topic));
				this.#receivers.add(one);
			}
			return;
		}
	}

	get #hasSuccessor(): boolean {
		return new NodeNames(this.#runtime, FEED_ID).hasOthers;
	}

	async *#read(subscription: Subscription, id: SubscriptionId | undefined): AsyncGenerator<TopicBatch, void, never> {
		try {
			await this.#runtime.settled;
			if (id?.isRestart === true && subscription instanceof ActorSubscription)
				await this.#restarts.resume(id, subscription);
			else this.#receivers.add(subscription);
			// Programs of 0.3.0 read over a link. An actor reads on its node, and counts as caught up between batches.
			yield* subscription.read(id === undefined);
		} finally {
			subscription.end();
			if (id !== undefined) this.handoversOf(id.actor).closed(id, subscription);
			this.#receivers.delete(subscription);
		}
	}
}
