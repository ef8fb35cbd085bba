/** The node's side of each thread's `TellCounter` and `BusyFlag`. */
import type { UpcallOrigin } from "@skein/kernel";
import { readBusyFlag } from "../ring/busy-flag.js";
import { TellCounter } from "../ring/tell-counter.js";
import { WorkerChannel } from "./worker-channel.js";

/** Called before the node notifies a thread that one of its tells has arrived. Only the threads of a pool count that. */
export function confirmTell(origin: UpcallOrigin): void {
	if (origin instanceof WorkerChannel) new TellCounter(origin.ring.memory).confirm();
}

export const countUnconfirmedTells = (channels: readonly WorkerChannel[]): number =>
	channels.reduce((sum, { ring }) => sum + new TellCounter(ring.memory).unconfirmed, 0);

/** Returns NaN unless the threads are idle. The flags are read first, because a thread clears its flag after it has sent everything else. */
export function readIdleStamp(channels: readonly WorkerChannel[]): number {
	const stamp = channels.reduce((sum, { ring }) => sum + readBusyFlag(ring.memory), 0);
	const isIdle = countUnconfirmedTells(channels) === 0 && !channels.some(({ hasUnreadFrames }) => hasUnreadFrames);
	return isIdle ? stamp : Number.NaN;
}
