/** Chooses the thread for a call: the one with the least work. */
import type { FailingRunners } from "@skein/kernel";

/**
 * How much work a channel gets in advance. It lasts as long as the event loop may be delayed while it
 * waits for a processor or collects garbage.
 */
export const MAX_BACKLOG_US = 10_000;
/** How many calls one thread may run at the same time, including asynchronous ones. */
export const MAX_CALLS_PER_CHANNEL = 4_096;

export interface PickedChannel {
	/** In microseconds. */
	readonly backlog: number;
	readonly inFlight: number;
	/** Calls that wait for a Skein operation do not count here. */
	readonly active: number;
	/** 0 if the thread takes no more calls, because it is about to be recycled. */
	readonly quota?: number;
}

/**
 * Undefined if no channel has capacity. A channel where calls fail that work elsewhere gets nothing for a while, unless this is
 * so in all channels.
 * @param limit how many tasks may be in flight in a channel
 */
export function pickChannel<L extends PickedChannel>(
	channels: readonly L[],
	failing: FailingRunners<L>,
	limit: number = MAX_CALLS_PER_CHANNEL,
): L | undefined {
	const paused = failing.any ? failing.paused() : undefined;
	const skips =
		paused !== undefined && paused.size > 0 && channels.some((channel) => !paused.has(channel) && channel.quota !== 0);
	let best: L | undefined;
	for (const channel of channels) {
		if (
			channel.backlog >= MAX_BACKLOG_US ||
			channel.active >= limit ||
			channel.quota === 0 ||
			(skips && paused!.has(channel))
		)
			continue;
		if (
			best === undefined ||
			channel.backlog < best.backlog ||
			(channel.backlog === best.backlog && channel.inFlight < best.inFlight)
		) {
			best = channel;
		}
	}
	if (failing.any && best !== undefined) failing.tries(best);
	return best;
}
