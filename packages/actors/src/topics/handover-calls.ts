/** The functions by which a subscription follows its actor to the next instance. Releases before 0.4.0 have none of them. */
import { distributed } from "@skein/registry";
import { currentCaller, currentService, type NodeService } from "@skein/runtime/seam";
import { checkActor, type Position, type SubscriptionId, type TopicBatch } from "./topic-calls.js";

/** A parked subscription, the number of values that would be lost with it, and the positions up to which it has them. */
export type ParkedView = readonly [id: SubscriptionId, values: number, positions: readonly Position[]];

/** The first item of a handover. The values follow in batches. */
export interface HandoverHead {
	/** The number of values, including the dropped ones. */
	readonly count: number;
	/** The handover has the values up to these positions. */
	readonly positions: readonly Position[];
}

export type Handover = AsyncGenerator<HandoverHead | TopicBatch, void, never>;

export interface HandoverHandlers {
	/** Ends the stream of the subscription, and buffers its values from now on. Resolves when the other nodes know of that. */
	park(id: SubscriptionId): Promise<void>;
	/**
	 * Ends the subscription with its instance. Resolves with the number of values that the instance has missed.
	 * @param seen how many values it has read, or knows as dropped
	 */
	end(id: SubscriptionId, seen: number): Promise<number>;
	/** Returns to a parked subscription the values that its actor has not read. */
	unread(id: SubscriptionId, batch: TopicBatch): void;
	/** Called when that node has parked subscriptions of that actor, and perhaps of others of its class. */
	expect(node: string, actor: string): void;
	list(actor: string): readonly ParkedView[];
	/** Gives a parked subscription away, once this node has reached the positions. */
	give(id: SubscriptionId, positions: readonly Position[]): Handover;
}

const service = { module: import.meta.url, service: "actors" };
const here = (actor: string): HandoverHandlers =>
	currentService<
		NodeService & { readonly topics: { handoversOf(actor: string): HandoverHandlers } }
	>().topics.handoversOf(actor);

/** Refuses a caller that may not call the class of the actor, or use the topic. */
function hereFor(actor: string, topic?: string): HandoverHandlers {
	checkActor(actor);
	if (topic !== undefined) currentCaller().checkCall(`topic/${topic}`);
	return here(actor);
}

export const parkSubscription = distributed(
	{ id: "skein/actors/park-subscription", ...service },
	(id: SubscriptionId): Promise<void> => hereFor(id.actor, id.topic).park(id),
);

export const endSubscription = distributed(
	{ id: "skein/actors/end-subscription", ...service },
	(id: SubscriptionId, seen: number): Promise<number> => hereFor(id.actor, id.topic).end(id, seen),
);

export const returnUnread = distributed(
	{ id: "skein/actors/return-unread", ...service },
	(id: SubscriptionId, batch: TopicBatch): void => hereFor(id.actor, id.topic).unread(id, batch),
);

export const announceParked = distributed(
	{ id: "skein/actors/announce-parked", ...service },
	(node: string, actor: string): void => here(actor).expect(node, actor),
);

export const listParked = distributed(
	{ id: "skein/actors/list-parked", ...service },
	(actor: string): readonly ParkedView[] => hereFor(actor).list(actor),
);

export const TAKE_PARKED_ID = "skein/actors/take-parked";

export const takeParked = distributed(
	{ id: TAKE_PARKED_ID, ...service },
	(id: SubscriptionId, positions: readonly Position[]): Handover => hereFor(id.actor, id.topic).give(id, positions),
);
