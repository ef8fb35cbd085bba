/** The service functions for the events of actors. Releases before 0.4.0 have none of them. */
import { errorMessage, isSkeinError } from "@skein/kernel";
import { distributed } from "@skein/registry";
import { currentService, currentTask, type NodeService } from "@skein/runtime/seam";
import { checkAccess } from "../identity/identity.js";
import type { TopicBatch } from "../topics/topic-calls.js";
import type { LogEntry, LogSlice } from "./event-log.js";

/** What a node reports to a listening process about one actor. */
export interface FeedUpdate {
	readonly id: string;
	/** True if a crash of the node could lose events of the actor. */
	readonly isActive: boolean;
	readonly slice?: LogSlice | undefined;
	/** True if `slice` is all that the node has. The first update of a followed actor is a snapshot. */
	readonly isSnapshot?: boolean;
	/** In a snapshot. It changes whenever a whole log may have been lost. */
	readonly epoch?: string;
	/** True if the node has given the log away, so that there may be later events. */
	readonly isCopy?: boolean;
}

/** `flush`: the node is about to stop, and waits until the process confirms that it has read this far. */
export type FeedBatch = readonly FeedUpdate[] | "flush";

export interface FeedChange {
	readonly follow: readonly string[];
	readonly unfollow: readonly string[];
	readonly hasFlushed: boolean;
}

/**
 * `moved`: the node has just given the log to another one, which may have been asked too early.
 * `later`: it keeps its log, whose series sorts after that of the caller.
 */
export type TakenLog = LogSlice | "moved" | "later" | undefined;
export type NamedLog = readonly [id: string, slice: LogSlice];

interface HasEvents extends NodeService {
	readonly events: {
		readonly logs: {
			readonly age: number;
			append(id: string, entries: readonly LogEntry[]): Promise<void> | undefined;
			give(id: string, before?: string): Promise<TakenLog>;
			adopt(logs: readonly NamedLog[]): boolean;
		};
		openFeed(feed: string, signal: AbortSignal): AsyncGenerator<FeedBatch, void, never>;
		changeFeed(feed: string, change: FeedChange): void;
		subscribe(id: string, signal: AbortSignal): AsyncGenerator<TopicBatch, void, never>;
	};
}

const service = { module: import.meta.url, service: "actors" };

/** Refuses a caller that may not call the classes of these actors. */
function here(ids: readonly string[]): HasEvents["events"] {
	for (const id of ids) checkAccess(id);
	return currentService<HasEvents>().events;
}

/** An actor calls this on its own node. It resolves when the events have their numbers. */
export const appendEvents = distributed(
	{ id: "skein/actors/append-events", ...service },
	(id: string, entries: readonly LogEntry[]): Promise<void> | undefined => here([id]).logs.append(id, entries),
);

/** With `before`, the node gives its log away only if that is of an earlier series. */
export const takeEventLog = distributed(
	{ id: "skein/actors/take-event-log", ...service },
	(id: string, before?: string): Promise<TakenLog> => here([id]).logs.give(id, before),
);

/** For how many milliseconds the node has been able to hold logs. */
export const eventLogsAge = distributed(
	{ id: "skein/actors/event-logs-age", ...service },
	(): number => here([]).logs.age,
);

/** Responds with false if the node is stopping, too. */
export const adoptEventLogs = distributed(
	{ id: "skein/actors/adopt-event-logs", ...service },
	(logs: readonly NamedLog[]): boolean => here(logs.map(([id]) => id)).logs.adopt(logs),
);

export const EVENT_FEED_ID = "skein/actors/open-event-feed";

/** The first batch is empty, and says that the feed is open. Access is checked when an actor is followed. */
export const openEventFeed = distributed(
	{ id: EVENT_FEED_ID, ...service },
	(feed: string): AsyncGenerator<FeedBatch, void, never> => here([]).openFeed(feed, currentTask().signal),
);

/** Responds with the reasons for which actors were refused, by their ids. The rest of the change applies. */
export const changeEventFeed = distributed(
	{ id: "skein/actors/change-event-feed", ...service },
	(feed: string, { follow, unfollow, hasFlushed }: FeedChange): Map<string, string> => {
		const refused = new Map<string, string>();
		const isAllowed = (id: string): boolean => {
			try {
				checkAccess(id);
			} catch (error) {
				if (!isSkeinError(error, "SKEIN_ACCESS_DENIED")) throw error;
				refused.set(id, errorMessage(error));
			}
			return !refused.has(id);
		};
		here([]).changeFeed(feed, { follow: follow.filter(isAllowed), unfollow: unfollow.filter(isAllowed), hasFlushed });
		return refused;
	},
);

/** `eventsOf` calls this in its own process. The first batch says that the subscription has started. */
export const subscribeEvents = distributed(
	{ id: "skein/actors/subscribe-events", ...service },
	(id: string): AsyncGenerator<TopicBatch, void, never> => here([id]).subscribe(id, currentTask().signal),
);
