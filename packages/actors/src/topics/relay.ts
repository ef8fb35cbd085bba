/** Keeps the subscriptions of a program that is not a member of the cluster connected to one node, and to another when that stops or has gone. */
import { type NodeView, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { callAt } from "@skein/runtime/seam";
import type { NodeNames } from "../identity/node-names.js";
import { FeedReceiver } from "./feed-receiver.js";
import type { Subscription } from "./subscriptions.js";
import {
	endFeed,
	FEED_ID,
	type FeedValues,
	followTopic,
	openFeed,
	type Position,
	readPositions,
	resumeFeed,
	subscribeTopic,
	unfollowTopic,
} from "./topic-calls.js";
import {
	type FeedUpstream,
	openFeedUpstream,
	openStreamsUpstream,
	type TopicNode,
	type Upstream,
} from "./upstreams.js";

const RECONNECT_DELAY_MS = 100;

/** What a node offers is unknown until it is linked. */
const hasFeeds = ({ functions }: NodeView): boolean => functions?.has(FEED_ID) ?? true;

/** A paused feed that is ready to take over. */
interface Successor {
	readonly name: string;
	readonly feed: FeedUpstream;
	readonly positions: readonly Position[];
}

export class Relay {
	readonly receiver: FeedReceiver;
	readonly #runtime: Runtime;
	readonly #nodes: NodeNames;
	readonly #all = new Set<Subscription>();
	#upstream: Upstream | undefined;
	#isRunning = false;
	#connections = 0;

	constructor(runtime: Runtime, nodes: NodeNames) {
		this.#runtime = runtime;
		this.#nodes = nodes;
		this.receiver = new FeedReceiver(runtime.clock);
	}

	/** @param previous a subscription to the same topic that this one continues without a gap */
	add(subscription: Subscription, previous?: Subscription): void {
		if (this.#all.has(subscription)) return;
		this.#all.add(subscription);
		if (previous !== undefined && this.receiver.has(previous)) this.receiver.start(subscription);
		this.#upstream?.add(subscription);
		if (!this.#isRunning) void this.#run();
	}

	delete(subscription: Subscription): void {
		this.#all.delete(subscription);
		this.receiver.delete(subscription);
		this.#upstream?.delete(subscription);
		if (this.#all.size > 0) return;
		this.#upstream?.close();
		this.#upstream = undefined;
	}

	/** Delivers what the program publishes while it has no node. */
	deliverOwn(values: FeedValues): void {
		if (this.#all.size > 0) this.receiver.receive(values);
	}

	async #run(): Promise<void> {
		this.#isRunning = true;
		while (this.#all.size > 0) {
			const upstream = await this.#follow();
			const hasFailed = this.#upstream === upstream;
			this.#upstream?.close();
			this.#upstream = undefined;
			if (hasFailed) await wait(this.#runtime.clock, RECONNECT_DELAY_MS);
		}
		this.#isRunning = false;
	}

	/** Connects to a node, and moves on whenever its node stops. Resolves with the last upstream when that has ended or failed. */
	async #follow(): Promise<Upstream | undefined> {
		const nodes = this.#findNodes();
		const withFeeds = nodes.filter(hasFeeds);
		if (nodes.length === 0) {
			for (const subscription of this.#all) this.receiver.startFrom(subscription, []);
			return undefined;
		}
		if (withFeeds.length === 0) {
			// Such a node sends no positions, so its values would later count as missed.
			for (const subscription of this.#all) this.receiver.delete(subscription);
			const streams = this.#use(openStreamsUpstream(this.#connect(nodes)));
			await streams.closed;
			return streams;
		}
		const node = this.#connect(withFeeds);
		let { name } = node;
		let feed = this.#use(openFeedUpstream(node, this.receiver));
		while ((await feed.stopping) && this.#upstream === feed) {
			const previous = feed;
			const next = await this.#findSuccessor(name);
			if (next === undefined) {
				// Without an upstream, the last subscription has ended meanwhile.
				if (this.#upstream === undefined) previous.close();
				await previous.closed;
				return this.#upstream;
			}
			({ name, feed } = next);
			try {
				await previous.handOver(feed, next.positions);
			} catch {
				// One of the nodes is lost, so the program connects again as after any loss.
				return feed;
			} finally {
				previous.close();
			}
		}
		await feed.closed;
		return feed;
	}

	/** Tries each other node once, because one may be stopping, too. The present feed keeps delivering meanwhile. */
	async #findSuccessor(stopping: string): Promise<Successor | undefined> {
		const tried = new Set([stopping]);
		while (this.#upstream !== undefined) {
			const others = this.#findNodes().filter((one) => hasFeeds(one) && !one.draining && !tried.has(one.name));
			if (others.length === 0) break;
			const node = this.#connect(others, true);
			tried.add(node.name);
			const feed = this.#use(openFeedUpstream(node, this.receiver));
			try {
				return { name: node.name, feed, positions: await feed.readPositions() };
			} catch {
				feed.close();
			}
		}
		return undefined;
	}

	#use<U extends Upstream>(upstream: U): U {
		this.#upstream = upstream;
		for (const subscription of this.#all) upstream.add(subscription);
		return upstream;
	}

	#findNodes(): NodeView[] {
		const { self } = this.#nodes;
		const names = new Set(
			this.#nodes.members().map((member) => (member === self ? undefined : this.#nodes.nameOf(member))),
		);
		return this.#runtime.nodes().filter(({ name }) => names.has(name));
	}

	/** Each attempt takes the next node. */
	#connect(choices: readonly NodeView[], isPaused = false): TopicNode & { readonly name: string } {
		const { name } = choices[this.#connections % choices.length]!;
		this.#connections += 1;
		const at = callAt({ node: name }, { background: true }, this.#runtime.place());
		const feed = `${this.#nodes.self}/${this.#connections}`;
		return {
			name,
			openFeed: () => at.spawnStream(openFeed, feed, isPaused),
			follow: (topic, id) => at.spawnFn(followTopic, feed, topic, id),
			unfollow: (topic, id) => at.spawnFn(unfollowTopic, feed, topic, id).outcome(),
			subscribe: (topic) => at.spawnStream(subscribeTopic, topic),
			readPositions: () => at.spawnFn(readPositions, feed),
			endFeed: (positions) => at.spawnFn(endFeed, feed, positions),
			resumeFeed: () => at.spawnFn(resumeFeed, feed),
		};
	}
}
