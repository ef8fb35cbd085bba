/** One node's part in the events of actors. It connects its logs to the feeds of listening processes, and serves `eventsOf` in its threads. */
import { wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import type { TopicBatch } from "../topics/topic-calls.js";
import type { FeedBatch, FeedChange, FeedUpdate } from "./event-calls.js";
import { EventFeed } from "./event-feed.js";
import { HostedLogs, PEER_TIMEOUT_MS } from "./hosted-logs.js";
import { readEvents } from "./read-events.js";
import type { SavedNumbering } from "./saved-numbering.js";

export class NodeEvents {
	readonly logs: HostedLogs;
	readonly #runtime: Runtime;
	readonly #hosts: (id: string) => boolean;
	readonly #feeds = new Map<string, EventFeed>();
	#gapsAppended: Promise<void> = Promise.resolve();

	/** @param hosts whether the actor is active or activating on this node */
	constructor(runtime: Runtime, hosts: (id: string) => boolean, numbering: SavedNumbering) {
		this.#runtime = runtime;
		this.#hosts = hosts;
		this.logs = new HostedLogs(runtime, {
			onChange: (id, slice) => this.#send(slice ? { id, slice, isActive: this.#isActive(id) } : this.#snapshotOf(id)),
			onEpoch: () => {
				// Any snapshot has the epoch. It must not overtake queued events, which the log may no longer have.
				for (const feed of this.#feeds.values()) {
					const [id] = feed.followed;
					if (id !== undefined) void this.#awaitLog(id).then(() => feed.send(this.#snapshotOf(id)));
				}
			},
			isActive: hosts,
			isFollowed: (id) => this.#isFollowed(id),
			numbering,
		});
	}

	/**
	 * Called when an actor starts to activate here, and when it has ended.
	 * @param isLost true if its thread has died, perhaps with events
	 */
	onActorChange(id: string, isLost: boolean): void {
		this.logs.noteActivation(id);
		if (isLost && (this.logs.has(id) || this.#isFollowed(id))) void this.logs.append(id, [undefined]);
		// A listener may be reconnecting. Each of these asks all nodes for a log, so they take turns.
		else if (isLost) this.#gapsAppended = this.#gapsAppended.then(() => this.logs.append(id, [undefined]));
		else this.#send({ id, isActive: this.#isActive(id) });
	}

	async *openFeed(name: string, signal: AbortSignal): AsyncGenerator<FeedBatch, void, never> {
		const feed = new EventFeed((id) => this.#snapshotOf(id));
		this.#feeds.set(name, feed);
		try {
			yield* feed.read(signal);
		} finally {
			this.#feeds.delete(name);
			feed.onFlushed?.();
		}
	}

	/** Does nothing if the feed has ended. Its process then opens another. */
	changeFeed(name: string, { follow, unfollow, hasFlushed }: FeedChange): void {
		const feed = this.#feeds.get(name);
		if (feed === undefined) return;
		for (const id of unfollow) feed.followed.delete(id);
		for (const id of follow) {
			feed.followed.add(id);
			void this.#awaitLog(id).then(() => feed.sendSnapshot(id));
		}
		if (hasFlushed) feed.onFlushed?.();
	}

	subscribe(id: string, signal: AbortSignal): AsyncGenerator<TopicBatch, void, never> {
		return readEvents(this.#runtime, id, signal);
	}

	/** Called when the actors have left. Resolves when the listeners have their last events, and other nodes have the logs. */
	async drain(): Promise<void> {
		const flushed = Promise.all(Array.from(this.#feeds.values(), (feed) => feed.flush()));
		await Promise.all([this.logs.handOver(), Promise.race([flushed, wait(this.#runtime.clock, PEER_TIMEOUT_MS)])]);
	}

	/** Events that wait for their numbers are older than the listener, so they belong in the snapshot. */
	#awaitLog(id: string): Promise<unknown> {
		return Promise.all([this.logs.restore(), this.logs.findPending(id)]);
	}

	#send(update: FeedUpdate): void {
		for (const feed of this.#feeds.values()) if (feed.followed.has(update.id)) feed.send(update);
	}

	#snapshotOf(id: string): FeedUpdate {
		return { id, isActive: this.#isActive(id), isSnapshot: true, epoch: this.logs.epoch, ...this.logs.snapshot(id) };
	}

	#isActive(id: string): boolean {
		return this.#hosts(id) || this.logs.findPending(id) !== undefined;
	}

	#isFollowed(id: string): boolean {
		return [...this.#feeds.values()].some(({ followed }) => followed.has(id));
	}
}
