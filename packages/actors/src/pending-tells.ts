/** Tracks each `tell` until its actor has it. One that never arrives is counted, and a stopping node waits for those of its threads. */
import { type Clock, errorMessage, isSkeinError, wait } from "@skein/kernel";
import { findFunction } from "@skein/registry";
import type { JoinHandle } from "@skein/runtime";
import { callHere, findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import type { RemoteActor } from "./actor-refs.js";
import { describeActor } from "./cell-errors.js";
import { countDeadLetter } from "./home-calls.js";
import { recordOwnTell } from "./identity/early-crashes.js";
import { countSentTell } from "./identity/sent-tells.js";

const POLL_MS = 10;

/** By the clocks of their nodes, because simulated nodes share a thread. `dropped` are those whose count is on its way to the node. */
const pending = new WeakMap<Clock, { count: number; dropped: number }>();

/** A tell to an actor that has ended is ordinary, so it is only counted. */
function drop({ id, entry }: RemoteActor, method: string, error: unknown): Promise<unknown> {
	const actor = describeActor({ id, name: findFunction(entry)?.id ?? id });
	const line = `${actor}: ${method}: the tell was dropped: ${errorMessage(error)}`;
	return callHere()
		.spawnFn(countDeadLetter, isSkeinError(error, "SKEIN_ACTOR_GONE") ? undefined : line)
		.outcome();
}

export function trackTell(sent: JoinHandle<unknown>, to: RemoteActor, method: string): void {
	const task = findCurrentTask();
	if (task === undefined) {
		sent.then(undefined, (error: unknown) => drop(to, method, error));
		return;
	}
	countSentTell(sent, to.id);
	recordOwnTell(to.id, sent);
	const here = pending.get(task.clock) ?? pending.set(task.clock, { count: 0, dropped: 0 }).get(task.clock)!;
	here.count += 1;
	const onEnd = (): void => {
		here.count -= 1;
	};
	sent.then(onEnd, async (error: unknown) => {
		onEnd();
		// `abandonTells` has counted it.
		if (pending.get(task.clock) !== here) return;
		here.dropped += 1;
		// An aborted task could not report it.
		await task.detached(() => drop(to, method, error));
		here.dropped -= 1;
	});
}

/**
 * Resolves with true when the tells that were sent from this thread have arrived. Its deadline is the end of the node's grace period, at
 * which the node counts the rest with `abandonTells`, and ends this task.
 */
export async function flushTells(task: RunningTask): Promise<boolean> {
	const { clock } = task;
	const here = pending.get(clock) ?? { count: 0, dropped: 0 };
	while (here.count + here.dropped > 0 && !task.aborted) await wait(clock, POLL_MS);
	return here.count === 0;
}

/** Returns the number of the tells that have not arrived. Each is reported once, because simulated threads share the count. */
export function abandonTells({ clock }: RunningTask): number {
	const count = pending.get(clock)?.count ?? 0;
	pending.delete(clock);
	return count;
}
