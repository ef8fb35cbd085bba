/** The node's side of the count of each thread's tells (`TellCounter`). */
import type { UpcallOrigin } from "@skein/kernel";
import { TellCounter } from "../ring/tell-counter.js";
import { WorkerChannel } from "./worker-channel.js";

/** Called before the node notifies a thread that one of its tells has arrived. Only the threads of a pool count that. */
export function confirmTell(origin: UpcallOrigin): void {
	if (origin instanceof WorkerChannel) new TellCounter(origin.ring.memory).confirm();
}

export const countUnconfirmedTells = (channels: readonly WorkerChannel[]): number =>
	channels.reduce((sum, { ring }) => sum + new TellCounter(ring.memory).unconfirmed, 0);
