/** The functions by which programs, actors and nodes use topics. Values are encoded already, so nodes only pass them on. */
import { isSkeinError } from "@skein/kernel";
import { distributed } from "@skein/registry";
import {
	currentCaller,
	currentService,
	currentTask,
	findCurrentTask,
	type NodeService,
	type RunningTask,
} from "@skein/runtime/seam";
import { identityOf } from "../identity/identity.js";

/**
 * A series has the values of one publisher for one topic, numbered from 1. Its age in milliseconds tells a receiver that does not know
 * the series whether it should have got the earlier values.
 */
export type Position = readonly [series: string, sequence: number, age: number];

/** A value, or only the position that its series has reached. Publishers of 0.3.0 send no positions. */
export type Delivery = readonly [value: Uint8Array | undefined, position: Position | undefined];

/** Names a subscription of a keyed actor, or of a spawned one that may restart. */
export interface SubscriptionId {
	readonly actor: string;
	readonly topic: string;
	readonly number: number;
	/** True if a spawned actor has had an earlier instance. */
	readonly isRestart?: boolean;
}

/** What a subscription gets at once: the values, and how many were dropped before them. */
export type TopicBatch = readonly [values: readonly Uint8Array[], dropped: number];

/** `dropped` counts only values without positions. The program finds the other gaps itself. */
export type FeedValues = readonly [topic: string, deliveries: readonly Delivery[], dropped: number];

/** What a feed carries: values of a topic, the id of a subscription that receives the values from here on, or a handover event. */
export type FeedItem = FeedValues | number | "stopping" | "end";

interface FeedTopics {
	readonly topics: Iterable<string>;
	resume(): void;
	follow(topic: string, subscription: number): void;
	unfollow(topic: string, subscription: number): void;
}

interface HasTopics extends NodeService {
	readonly topics: {
		/** Resolves when all nodes have the value. */
		publish(name: string, value: Uint8Array): Promise<void>;
		/** Delivers a value to the subscriptions of this node. */
		deliver(name: string, value: Uint8Array | undefined, position?: Position): void;
		/** The first batch is empty, and says that the subscription has started. It ends when the signal of `task` fires. */
		subscribe(name: string, task: RunningTask, id?: SubscriptionId): AsyncGenerator<TopicBatch, void, never>;
		/** The first batch is empty, and says that the feed is open. It ends when `signal` fires. */
		openFeed(id: string, signal: AbortSignal, isPaused?: boolean): AsyncGenerator<readonly FeedItem[], void, never>;
		/** Ends the feed once this node has reached the positions. */
		endFeed(id: string, positions: readonly Position[]): Promise<void>;
		latestPositions(feed: string): Promise<readonly Position[]>;
		readonly feeds: ReadonlyMap<string, FeedTopics>;
	};
}

const service = { module: import.meta.url, service: "actors" };

function here(name: string): HasTopics["topics"] {
	currentCaller().checkCall(`topic/${name}`);
	return currentService<HasTopics>().topics;
}

/** Refuses a caller that may not call the class of a keyed actor. Of a spawned one, only the number of missed values is at stake. */
export function checkActor(actor: string): void {
	const entry = identityOf(actor)?.entry;
	if (entry !== undefined) currentCaller().checkCall(entry);
}

export const publishValue = distributed(
	{ id: "skein/actors/publish", ...service },
	(name: string, value: Uint8Array): Promise<void> => here(name).publish(name, value),
);

/** All nodes that pass on values offer this function. */
export const DELIVER_ID = "skein/actors/hear-topic";

export const deliverValue = distributed(
	{ id: DELIVER_ID, ...service },
	(name: string, value: Uint8Array, position?: Position): void => here(name).deliver(name, value, position),
);

export const subscribeTopic = distributed(
	{ id: "skein/actors/subscribe", ...service },
	(name: string, id?: SubscriptionId): AsyncGenerator<TopicBatch, void, never> => {
		if (id !== undefined) checkActor(id.actor);
		return here(name).subscribe(name, findCurrentTask()!, id && { ...id, topic: name });
	},
);

/** Releases before 0.4.0 have neither this function nor those below. */
export const FEED_ID = "skein/actors/open-feed";

/** Reports to a node how far a publisher has got, so that it can count what it has missed. */
export const announcePositions = distributed(
	{ id: "skein/actors/announce-positions", ...service },
	(positions: readonly (readonly [topic: string, position: Position])[]): void => {
		for (const [name, position] of positions) {
			try {
				here(name).deliver(name, undefined, position);
			} catch (error) {
				// Nobody has missed values that the caller may not publish.
				if (!isSkeinError(error, "SKEIN_ACCESS_DENIED")) throw error;
			}
		}
	},
);

/** A new feed carries nothing, so access is checked when a topic is added to it. */
export const openFeed = distributed(
	{ id: FEED_ID, ...service },
	(feed: string, isPaused?: boolean): AsyncGenerator<readonly FeedItem[], void, never> =>
		currentService<HasTopics>().topics.openFeed(feed, currentTask().signal, isPaused),
);

/** Does nothing if the feed has ended. Its program then opens another. */
export const followTopic = distributed(
	{ id: "skein/actors/follow-topic", ...service },
	(feed: string, name: string, subscription: number): void => here(name).feeds.get(feed)?.follow(name, subscription),
);

export const unfollowTopic = distributed(
	{ id: "skein/actors/unfollow-topic", ...service },
	(feed: string, name: string, subscription: number): void => here(name).feeds.get(feed)?.unfollow(name, subscription),
);

/** Refuses a caller that may not use all topics of the feed. */
function hereForFeed(feed: string): HasTopics["topics"] {
	const { topics } = currentService<HasTopics>();
	for (const name of topics.feeds.get(feed)?.topics ?? []) here(name);
	return topics;
}

export const readPositions = distributed(
	{ id: "skein/actors/read-positions", ...service },
	(feed: string): Promise<readonly Position[]> => hereForFeed(feed).latestPositions(feed),
);

export const endFeed = distributed(
	{ id: "skein/actors/end-feed", ...service },
	(feed: string, positions: readonly Position[]): Promise<void> => hereForFeed(feed).endFeed(feed, positions),
);

export const resumeFeed = distributed({ id: "skein/actors/resume-feed", ...service }, (feed: string): void =>
	hereForFeed(feed).feeds.get(feed)?.resume(),
);
