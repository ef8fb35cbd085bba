/** Keeps the subscriptions of a program that is not a member of the cluster connected to one node, and to another when that has gone. */
import { wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { callAt } from "@skein/runtime/seam";
import type { NodeNames } from "../identity/node-names.js";
import { Subscribers, type Subscription } from "./subscriptions.js";
import { FEED, followTopic, openFeed, subscribeTopic, unfollowTopic } from "./topic-calls.js";
import { openFeedUpstream, openStreamsUpstream, type TopicNode, type Upstream } from "./upstreams.js";

const RECONNECT_DELAY_MS = 100;

export class Relay {
	/** The subscriptions by topic, for what the program publishes while it has no node. */
	readonly subscribers: Subscribers = new Subscribers();
	readonly #runtime: Runtime;
	readonly #nodes: NodeNames;
	readonly #all = new Set<Subscription>();
	#upstream: Upstream | undefined;
	#isRunning = false;
	#connections = 0;

	constructor(runtime: Runtime, nodes: NodeNames) {
		this.#runtime = runtime;
		this.#nodes = nodes;
	}

	add(subscription: Subscription): void {
		this.#all.add(subscription);
		this.subscribers.add(subscription.topic, subscription);
		this.#upstream?.add(subscription);
		if (!this.#isRunning) void this.#run();
	}

	delete(subscription: Subscription): void {
		this.#all.delete(subscription);
		this.subscribers.delete(subscription.topic, subscription);
		this.#upstream?.delete(subscription);
		if (this.#all.size > 0) return;
		this.#upstream?.close();
		this.#upstream = undefined;
	}

	async #run(): Promise<void> {
		this.#isRunning = true;
		while (this.#all.size > 0) {
			const upstream = this.#connect();
			this.#upstream = upstream;
			for (const subscription of this.#all) {
				if (upstream === undefined) subscription.begin();
				else upstream.add(subscription);
			}
			await upstream?.closed;
			const hasFailed = this.#upstream === upstream;
			this.#upstream?.close();
			this.#upstream = undefined;
			if (hasFailed) await wait(this.#runtime.clock, RECONNECT_DELAY_MS);
		}
		this.#isRunning = false;
	}

	/** Returns undefined if there is no node. Each attempt takes the next node, and prefers those that have feeds. */
	#connect(): Upstream | undefined {
		const { self } = this.#nodes;
		const names = new Set(
			this.#nodes.members().map((member) => (member === self ? undefined : this.#nodes.nameOf(member))),
		);
		const nodes = this.#runtime.nodes().filter(({ name }) => names.has(name));
		if (nodes.length === 0) return undefined;
		// What a node offers is unknown until it is linked.
		const withFeeds = nodes.filter(({ functions }) => functions?.has(FEED) ?? true);
		const choices = withFeeds.length > 0 ? withFeeds : nodes;
		const { name } = choices[this.#connections % choices.length]!;
		this.#connections += 1;
		const at = callAt({ node: name }, { background: true }, this.#runtime.place());
		const feed = `${self}/${this.#connections}`;
		const node: TopicNode = {
			openFeed: () => at.spawnStream(openFeed, feed),
			follow: (topic, id) => at.spawnFn(followTopic, feed, topic, id),
			unfollow: (topic, id) => at.spawnFn(unfollowTopic, feed, topic, id).outcome(),
			subscribe: (topic) => at.spawnStream(subscribeTopic, topic),
		};
		return withFeeds.length > 0 ? openFeedUpstream(node) : openStreamsUpstream(node);
	}
}
