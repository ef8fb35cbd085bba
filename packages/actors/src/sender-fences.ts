/**
 * Prevents a message from overtaking an earlier one that this thread has refused, when the next instance starts here meanwhile.
 *
 * After a refusal the thread refuses all messages of that sender for that actor, until the sender asks whether the thread `holds` the actor.
 * It asks that after its last message in flight, and then sends the refused ones again in order. A fence that the sender does not know of, for
 * example after an aborted call, only makes it send one message twice. A call that a stopping actor waits for passes the fence.
 */
import type { Clock } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import { ByClock } from "./by-clock.js";

/** A sender that has crashed never lifts its fences. No message is in flight for this long. */
const FENCE_TIMEOUT_MS = 60_000;

/** When each fence was last needed. By the clocks of their nodes, because simulated nodes share a thread. */
const fences = new ByClock<Map<string, number>>();

/** The first half of a task's id names the thread that has made the call. */
const keyOf = ({ id }: RunningTask, actor: string): string => `${id.slice(0, id.indexOf("-"))} ${actor}`;

/** @param message the task of the message that is refused */
export function fenceSender(message: RunningTask, actor: string): void {
	const { clock } = message;
	const here = fences.get(clock) ?? start(clock);
	here.set(keyOf(message, actor), clock.now());
}

export const isFenced = (message: RunningTask, actor: string): boolean => {
	const here = fences.get(message.clock);
	return here !== undefined && here.size > 0 && here.has(keyOf(message, actor));
};

export function liftFence(request: RunningTask, actor: string): void {
	fences.get(request.clock)?.delete(keyOf(request, actor));
}

function start(clock: Clock): Map<string, number> {
	const here = new Map<string, number>();
	const sweep = (): void => {
		for (const [key, at] of here) if (clock.now() - at >= FENCE_TIMEOUT_MS) here.delete(key);
		if (here.size > 0) clock.schedule(FENCE_TIMEOUT_MS, sweep);
		else fences.delete(clock);
	};
	fences.set(clock, here);
	clock.schedule(FENCE_TIMEOUT_MS, sweep);
	return here;
}
