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

interface PendingTells {
	/** The number of tells that have neither arrived nor failed. */
	count: number;
	/** The reports of dropped tells that are on their way to the node. */
	readonly reports: Set<Promise<void>>;
	/** The number of dropped tells whose reports have failed. */
	unreported: number;
}

/** By the clocks of their nodes, because simulated nodes share a thread. */
const pending = new WeakMap<Clock, PendingTells>();

const pendingOn = (clock: Clock): PendingTells =>
	pending.get(clock) ?? pending.set(clock, { count: 0, reports: new Set(), unreported: 0 }).get(clock)!;

/** A tell to an actor that has ended is ordinary, so it is only counted. */
function describeDrop({ id, entry }: RemoteActor, method: string, error: unknown): string | undefined {
	if (isSkeinError(error, "SKEIN_ACTOR_GONE")) return undefined;
	const actor = describeActor({ id, name: findFunction(entry)?.id ?? id });
	return `${actor}: ${method}: the tell was dropped: ${errorMessage(error)}`;
}

/** Makes the node count a tell that this thread has dropped as its sender or receiver, and print the line. */
export function reportDroppedTell(task: RunningTask, line?: string): void {
	const here = pendingOn(task.clock);
	// An aborted task could not report it.
	const report: Promise<void> = task
		.detached(() => callHere().spawnFn(countDeadLetter, line).outcome())
		.then(({ status }) => {
			here.reports.delete(report);
			if (status !== "ok") here.unreported += 1;
		});
	here.reports.add(report);
}

export function trackTell(sent: JoinHandle<unknown>, to: RemoteActor, method: string): void {
	const task = findCurrentTask();
	if (task === undefined) {
		sent.then(undefined, (error: unknown) =>
			callHere()
				.spawnFn(countDeadLetter, describeDrop(to, method, error))
				.outcome(),
		);
		return;
	}
	countSentTell(sent, to.id);
	recordOwnTell(to.id, sent);
	const here = pendingOn(task.clock);
	here.count += 1;
	const onEnd = (): void => {
		here.count -= 1;
	};
	sent.then(onEnd, (error: unknown) => {
		onEnd();
		// Otherwise `abandonTells` has counted it.
		if (pending.get(task.clock) === here) reportDroppedTell(task, describeDrop(to, method, error));
	});
}

/**
 * Resolves with true when the tells that were sent from this thread have arrived, or were counted. Its deadline is the end of the node's
 * grace period, at which the node counts the rest with `abandonTells`, and ends this task.
 */
export async function flushTells(task: RunningTask): Promise<boolean> {
	const here = pendingOn(task.clock);
	while (here.count + here.reports.size > 0 && !task.aborted) await wait(task.clock, POLL_MS);
	return here.count + here.reports.size + here.unreported === 0;
}

/**
 * Resolves with the number of the tells that have not arrived, and that the node has not counted. Each is reported once, because simulated
 * threads share the count. The node limits the time for this.
 */
export async function abandonTells({ clock }: RunningTask): Promise<number> {
	const here = pendingOn(clock);
	const { count } = here;
	pending.delete(clock);
	// The response is the node's last count, so it must not overtake a report.
	await Promise.all(here.reports);
	return count + here.unreported;
}
