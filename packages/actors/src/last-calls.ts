/**
 * Keeps the actors of the last node while the tasks and messages that it had at its stop may call them. No other node could take them.
 *
 * W1  work that arrives later is not waited for, so a steady load does not prolong the stop.
 * W2  the wait takes at most half of the grace period, because a task may itself wait for the end of an actor.
 * W3  actors save their changes meanwhile, so the wait takes no time from those saves.
 */
import { type Clock, wait, waitAtMost } from "@skein/kernel";
import type { NodeStop } from "@skein/runtime/seam";
import { FIRST_MESSAGES_MS, MAX_CONCURRENT_MOVES } from "./actor-call.js";
import type { HostedSessions } from "./host-actor.js";

const GRACE_SHARE = 0.5;
const POLL_MS = 20;

/**
 * Resolves with how long the actors that have started meanwhile may still wait for their first messages.
 * @param savesStates whether actors save their changes when this node stops
 */
export async function awaitLastCalls(
	hosted: HostedSessions,
	{ grace, hasTasks }: NodeStop,
	clock: Clock,
	savesStates: boolean,
): Promise<number> {
	const deadline = clock.now() + GRACE_SHARE * grace;
	// If a request fails, the thread has ended, and its session reports that.
	const handled = Promise.allSettled(Array.from(hosted, ([name, session]) => session.ask(["handled", name])));
	const areHandled = handled.then(() => true);
	let hasSaved = !savesStates;
	while (clock.now() < deadline) {
		if (hasTasks()) await wait(clock, POLL_MS);
		else if (await waitAtMost(clock, POLL_MS, areHandled)) break;
		if (hasSaved) continue;
		hasSaved = true;
		const concurrency = Math.ceil(MAX_CONCURRENT_MOVES / hosted.size);
		void Promise.allSettled(Array.from(hosted, ([name, session]) => session.ask(["save", name, concurrency])));
	}
	return Math.min(FIRST_MESSAGES_MS, deadline - clock.now());
}
