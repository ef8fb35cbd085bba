/** `eventsOf()`: the events of a keyed actor, in any program, task or actor. */
import { type ActorRef, remoteOf } from "../actor-refs.js";
import { identityOf } from "../identity/identity.js";
import type { Subscription } from "../topics/topic.js";
import { TopicReader } from "../topics/topic-reader.js";
import { notKeyed } from "./broadcast.js";
import { subscribeEvents } from "./event-calls.js";

/**
 * Subscribes to what a keyed actor sends with `currentActor().broadcast`. The events that it broadcasts after `ready` has
 * resolved arrive in order and at most once, also when the actor moves or is deactivated. Listening does not activate the
 * actor or keep it active.
 *
 * `dropped` counts missed events. After a crash their number is unknown, and it rises by at least 1. It also rises if a network
 * partition or a frozen node has left two activations of the key, whose events can arrive out of order or twice.
 *
 * @typeParam E the type of the events, which is not checked
 * @throws SKEIN_ACTOR_EVENTS for an actor from `spawnActor`
 * @example
 * const events = eventsOf<Line>(actorOf(Room, "lobby"));
 * await events.ready;
 * for await (const line of events) console.log(line.text);
 */
export function eventsOf<E = unknown>(ref: ActorRef<unknown>): Subscription<E> {
	const { id } = remoteOf(ref);
	if (identityOf(id) === undefined) throw notKeyed();
	return new TopicReader<E>((here) => here.spawnStream(subscribeEvents, id));
}
