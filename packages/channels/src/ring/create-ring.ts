/** Creates a ring in new memory, or opens one that exists. */
import { threadId } from "node:worker_threads";
import { BroadcastRing } from "./broadcast-ring.js";
import { Ring } from "./ring.js";
import { allocateRing, enterRing, type NewRing, openMemory, type RingMemory } from "./ring-memory.js";

export function createRing(shape: NewRing): Ring {
	const memory = openMemory(allocateRing(shape), shape);
	return openRing(memory, enterRing(memory, threadId));
}

/** `peer` is the result of `enterRing`, or 0 for an observer. */
export const openRing = (memory: RingMemory, peer: number): Ring =>
	memory.readers === 0 ? new Ring(memory, peer) : new BroadcastRing(memory, peer);
