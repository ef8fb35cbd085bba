/** The functions by which programs, actors and nodes use topics. Values are encoded already, so nodes only pass them on. */
import { distributed } from "@skein/registry";
import { currentCaller, currentService, currentTask, type NodeService } from "@skein/runtime/seam";

/** What a subscription gets at once: the values, and how many were dropped before them. */
export type TopicNews = readonly [values: readonly Uint8Array[], dropped: number];

/** What a feed carries: values of a topic, or the id of a subscription that receives the values from here on. */
export type FeedItem = readonly [topic: string, ...TopicNews] | number;

interface FeedTopics {
	follow(topic: string, subscription: number): void;
	unfollow(topic: string, subscription: number): void;
}

interface HasTopics extends NodeService {
	readonly topics: {
		/** Resolves when all nodes have the value. */
		publish(name: string, value: Uint8Array): Promise<void>;
		/** Gives a value to the subscriptions of this node. */
		hear(name: string, value: Uint8Array): void;
		/** The first news are empty, and say that the subscription has begun. It ends when `signal` fires. */
		subscribe(name: string, signal: AbortSignal): AsyncGenerator<TopicNews, void, never>;
		/** The first batch is empty, and says that the feed is open. It ends when `signal` fires. */
		openFeed(id: string, signal: AbortSignal): AsyncGenerator<readonly FeedItem[], void, never>;
		readonly feeds: ReadonlyMap<string, FeedTopics>;
	};
}

const service = { module: import.meta.url, service: "actors" };

function here(name: string): HasTopics["topics"] {
	currentCaller().checkCall(`topic/${name}`);
	return currentService<HasTopics>().topics;
}

export const publishValue = distributed(
	{ id: "skein/actors/publish", ...service },
	(name: string, value: Uint8Array): Promise<void> => here(name).publish(name, value),
);

/** All nodes that pass on values offer this function. */
export const HEAR = "skein/actors/hear-topic";

export const hearValue = distributed({ id: HEAR, ...service }, (name: string, value: Uint8Array): void =>
	here(name).hear(name, value),
);

export const subscribeTopic = distributed(
	{ id: "skein/actors/subscribe", ...service },
	(name: string): AsyncGenerator<TopicNews, void, never> => here(name).subscribe(name, currentTask().signal),
);

/** Releases before 0.4.0 have neither this function nor the next two. */
export const FEED = "skein/actors/open-feed";

/** A new feed carries nothing, so access is checked when a topic is added to it. */
export const openFeed = distributed(
	{ id: FEED, ...service },
	(feed: string): AsyncGenerator<readonly FeedItem[], void, never> =>
		currentService<HasTopics>().topics.openFeed(feed, currentTask().signal),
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
