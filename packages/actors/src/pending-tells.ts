/** Tracks each `tell` until its actor has it. One that never arrives is counted, and a stopping node waits for those of its threads. */
import { atTurnEnd, errorMessage, isSkeinError, wait } from "@skein/kernel";
import { findFunction } from "@skein/registry";
import type { JoinHandle } from "@skein/runtime";
import { callHere, findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import type { MessageHead } from "./actor-call.js";
import type { RemoteActor } from "./actor-refs.js";
import { describeActor } from "./cell-errors.js";
import { countDeadLetter } from "./home-calls.js";
import { recordOwnTell } from "./identity/early-crashes.js";
import { countSentTell, countsSentTells } from "./identity/sent-tells.js";

const POLL_MS = 10;

class PendingTells {
	/** The number of tells that have neither arrived nor failed. */
	count = 0;
	/** The reports of dropped tells that are in flight to the node. */
	readonly reports = new Set<Promise<void>>();
	/** The number of dropped tells whose reports have failed. */
	unreported = 0;

	readonly onArrived = (): void => {
		this.count -= 1;
	};

	onDropped(task: RunningTask, line: string | undefined): void {
		this.count -= 1;
		reportDroppedTell(task, line);
	}
}

const pending = new WeakMap<object, PendingTells>();

/** In tests, several runtimes share the main thread. Each channel has its own table of callers, which its direct tasks have too. */
function pendingOf({ host }: RunningTask): PendingTells {
	const channel = host.callers ?? host;
	return pending.get(channel) ?? pending.set(channel, new PendingTells()).get(channel)!;
}

/** A tell to an actor that has ended is ordinary, so it is only counted. */
function describeDrop({ id, entry }: RemoteActor, method: string, error: unknown): string | undefined {
	if (isSkeinError(error, "SKEIN_ACTOR_GONE")) return undefined;
	const actor = describeActor({ id, name: findFunction(entry)?.id ?? id });
	return `${actor}: ${method}: the tell was dropped: ${errorMessage(error)}`;
}

/** Makes the node count a tell that this thread has dropped as its sender or receiver, and print the line. */
export function reportDroppedTell(task: RunningTask, line?: string): void {
	const here = pendingOf(task);
	// An aborted task could not report it.
	const report: Promise<void> = task
		.detached(() => callHere().spawnFn(countDeadLetter, line).outcome())
		.then(({ status }) => {
			here.reports.delete(report);
			if (status !== "ok") here.unreported += 1;
		});
	here.reports.add(report);
}

/** @param message the head, and then the arguments of the method */
export function sendTell(to: RemoteActor, message: [MessageHead, ...unknown[]], arePrimitives: boolean): void {
	const task = findCurrentTask();
	const method = message[0][2];
	const { tells } = to.senderFor(method);
	if (!arePrimitives || tells.send === undefined || task === undefined || countsSentTells(task))
		return void trackTell(tells.spawnFn(to.entry, ...message), to, method, tells.countsTells);
	const here = pendingOf(task);
	const onError = (error: unknown): void => atTurnEnd(() => here.onDropped(task, describeDrop(to, method, error)));
	tells.send(to.entry, message, { onValue: here.onArrived, onError });
	here.count += 1;
}

/** @param isCounted true for a reference of the program, which a task of the main thread may use, too */
function trackTell(sent: JoinHandle<unknown>, to: RemoteActor, method: string, isCounted = false): void {
	const task = findCurrentTask();
	countSentTell(sent, to.id);
	recordOwnTell(to.id, sent);
	if (task === undefined || isCounted) {
		sent.then(undefined, (error: unknown) =>
			callHere(to.caller)
				.spawnFn(countDeadLetter, describeDrop(to, method, error))
				.outcome(),
		);
		return;
	}
	const here = pendingOf(task);
	here.count += 1;
	sent.then(here.onArrived, (error: unknown) => here.onDropped(task, describeDrop(to, method, error)));
}

/**
 * Resolves with true when the tells that were sent from this thread have arrived, or were counted. By default its deadline is the end of the node's
 * grace period, at which the node counts the rest, and ends this task.
 */
export async function flushTells(task: RunningTask, deadline = Number.POSITIVE_INFINITY): Promise<boolean> {
	const here = pendingOf(task);
	while (here.count + here.reports.size > 0 && !task.aborted && task.clock.now() < deadline)
		await wait(task.clock, POLL_MS);
	return here.count + here.reports.size + here.unreported === 0;
}

/**
 * Resolves with the number of dropped tells that the node has not counted. Each is reported once, because several sessions may share
 * the thread. The node limits the time for this.
 */
export async function takeUnreportedTells(task: RunningTask): Promise<number> {
	const here = pendingOf(task);
	// The response is the node's last count, so it must not overtake a report.
	await Promise.all(here.reports);
	const { unreported } = here;
	here.unreported = 0;
	return unreported;
}
