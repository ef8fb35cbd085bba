/** Chooses the thread for a call: the one with the least work. */
import type { FailingRunners } from "@skein/kernel";

/**
 * How much work a lane gets in advance, in microseconds. It lasts as long as the event loop may be delayed while it
 * waits for a processor or collects garbage.
 */
export const BACKLOG = 10_000;
/** How many calls one thread may run at the same time, including asynchronous ones. */
export const LANE_LIMIT = 4_096;

export interface PickedLane {
	/** In microseconds. */
	readonly backlog: number;
	readonly inFlight: number;
	/** Calls that wait for a Skein operation do not count here. */
	readonly active: number;
	/** 0 if the thread takes no more calls, because it is about to be recycled. */
	readonly quota?: number;
}

/**
 * Undefined if no lane has capacity. A lane where calls fail that work elsewhere gets nothing for a while, unless this is
 * so in all lanes.
 * @param limit how many tasks may be in flight in a lane
 */
export function pickLane<L extends PickedLane>(
	lanes: readonly L[],
	failing: FailingRunners<L>,
	limit: number = LANE_LIMIT,
): L | undefined {
	const paused = failing.any ? failing.paused() : undefined;
	const skips = paused !== undefined && paused.size > 0 && lanes.some((lane) => !paused.has(lane) && lane.quota !== 0);
	let best: L | undefined;
	for (const lane of lanes) {
		if (lane.backlog >= BACKLOG || lane.active >= limit || lane.quota === 0 || (skips && paused!.has(lane))) continue;
		if (
			best === undefined ||
			lane.backlog < best.backlog ||
			(lane.backlog === best.backlog && lane.inFlight < best.inFlight)
		) {
			best = lane;
		}
	}
	if (failing.any && best !== undefined) failing.tries(best);
	return best;
}
