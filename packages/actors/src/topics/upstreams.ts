/** The two ways in which a program receives topics from a node: over one feed, or from a node of 0.3.0 over a stream per subscription. */
import { SkeinError } from "@skein/kernel";
import { isRefusal } from "../refusals.js";
import type { FeedReceiver } from "./feed-receiver.js";
import type { Subscription } from "./subscriptions.js";
import type { FeedItem, Position, TopicBatch } from "./topic-calls.js";

type Stream<T> = AsyncIterableIterator<T> & { abort(): void };

/** The calls of a program to one node, for one feed. */
export interface TopicNode {
	openFeed(): Stream<readonly FeedItem[]>;
	follow(topic: string, subscription: number): PromiseLike<void>;
	/** Never rejects. */
	unfollow(topic: string, subscription: number): unknown;
	subscribe(topic: string): Stream<TopicBatch>;
	readPositions(): PromiseLike<readonly Position[]>;
	endFeed(positions: readonly Position[]): PromiseLike<void>;
	resumeFeed(): PromiseLike<void>;
}

export interface Upstream {
	/** Resolves when the connection has ended. Its subscriptions then need another one. */
	readonly closed: Promise<void>;
	add(subscription: Subscription): void;
	delete(subscription: Subscription): void;
	close(): void;
}

export interface FeedUpstream extends Upstream {
	/** Resolves with true when the node begins to stop, and with false if the connection ends before that. */
	readonly stopping: Promise<boolean>;
	/**
	 * Ends this feed, and resumes the paused one with the next value.
	 * @param positions those of the next feed's node
	 * @throws if one of the nodes is lost meanwhile
	 */
	handOver(next: FeedUpstream, positions: readonly Position[]): Promise<void>;
	/** Resolves with the positions of the node once it follows the topics of all subscriptions. Rejects if it has refused the feed. */
	readPositions(): Promise<readonly Position[]>;
	resume(): PromiseLike<void>;
}

export function openFeedUpstream(node: TopicNode, receiver: FeedReceiver): FeedUpstream {
	const ids = new Map<Subscription, { readonly id: number; readonly followed: Promise<unknown> }>();
	const pending = new Map<number, Subscription>();
	const stream = node.openFeed();
	const opened = stream.next();
	let lastId = 0;
	let onStopping: (isStopping: boolean) => void = () => undefined;
	const stopping = new Promise<boolean>((resolve) => {
		onStopping = resolve;
	});
	const start = (id: number): void => {
		const subscription = pending.get(id);
		pending.delete(id);
		if (subscription !== undefined) receiver.start(subscription);
	};
	let hasEnded = false;
	const read = async (): Promise<void> => {
		await opened;
		for await (const batch of stream)
			for (const item of batch) {
				if (item === "end") {
					hasEnded = true;
					return;
				}
				if (item === "stopping") onStopping(true);
				else if (typeof item === "number") start(item);
				else receiver.receive(item);
			}
	};
	const closed = read()
		.catch((error: unknown) => {
			if (isRefusal(error)) for (const subscription of ids.keys()) subscription.end(error);
		})
		.then(() => onStopping(false));
	return {
		closed,
		stopping,
		async handOver(next, positions) {
			// The node may exit before it responds, so only the last item of the feed counts.
			node.endFeed(positions).then(undefined, () => stream.abort());
			await closed;
			if (!hasEnded) throw new SkeinError("SKEIN_TASK_LOST", "the feed has ended before its handover");
			await next.resume();
		},
		async readPositions() {
			await Promise.all([opened, ...Array.from(ids.values(), ({ followed }) => followed)]);
			return node.readPositions();
		},
		resume: () => node.resumeFeed(),
		add(subscription) {
			const id = ++lastId;
			pending.set(id, subscription);
			const followed = opened
				.then(() => node.follow(subscription.topic, id))
				.catch((error: unknown) => (isRefusal(error) ? subscription.end(error) : stream.abort()));
			ids.set(subscription, { id, followed });
		},
		delete(subscription) {
			const { id, followed } = ids.get(subscription)!;
			ids.delete(subscription);
			pending.delete(id);
			// If this fails, the feed has ended. The end of the last subscription closes it anyway.
			if (ids.size > 0) void followed.then(() => node.unfollow(subscription.topic, id));
		},
		close: () => stream.abort(),
	};
}

/** Subscriptions beyond the node's `limits.maxStreams` fail with SKEIN_NODE_OVERLOADED. */
export function openStreamsUpstream(node: TopicNode): Upstream {
	const streams = new Map<Subscription, { abort(): void }>();
	let onClosed: () => void = () => undefined;
	const close = (): void => {
		for (const stream of streams.values()) stream.abort();
		onClosed();
	};
	const read = async (subscription: Subscription): Promise<void> => {
		const stream = node.subscribe(subscription.topic);
		streams.set(subscription, stream);
		try {
			for await (const [values, dropped] of stream) {
				subscription.markStarted();
				for (const [at, value] of values.entries()) subscription.push(value, at === 0 ? dropped : 0);
			}
		} catch (error) {
			if (isRefusal(error)) return subscription.end(error);
		}
		if (streams.has(subscription)) onClosed();
	};
	return {
		closed: new Promise((resolve) => {
			onClosed = resolve;
		}),
		add: (subscription) => void read(subscription),
		delete(subscription) {
			streams.get(subscription)?.abort();
			streams.delete(subscription);
		},
		close,
	};
}
