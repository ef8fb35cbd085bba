/** What the gateway needs to serve keyed actors by the ids of their classes. */
export type { ActorEvent, EventBatch } from "./events/event-batches.js";
export { type Listening, type ListenOptions, listenToActor } from "./events/listen-to-actor.js";
export { openActor, type ServedActor } from "./identity/open-actor.js";
