/** Keeps a cancel in force whose error may only have reached listeners (T1 to T3 of `CancelTrail`). */
import { CANCEL_SIGNAL } from "../run-records.js";
import { CancelTrail } from "./cancel-trail.js";
import { OwnWork } from "./own-work.js";
import type { ReceivedSignals } from "./received-signals.js";
import { cancelledRun, isCancelOf } from "./run-facts.js";
import { awaitedSignal, failure, type JournalEntry, type Named, type NewEntry } from "./stored-journal.js";
import type { WaitHost } from "./wait-host.js";

/** Called before the open waits get the error. A function without work of its own can only continue with that. */
export function followCancel(execution: WaitHost): void {
	const { own } = execution;
	if (own?.isWorking && ![...own.waits].some((wait) => wait.leadsTo(own.result))) beginTrail(execution);
}

/** Called before a replay. Returns true if it has an unconfirmed error. */
export function followStoredCancel(execution: WaitHost, entries: readonly JournalEntry[]): boolean {
	return entries.some(({ isUnconfirmed }) => isUnconfirmed) && beginTrail(execution);
}

/** @param isInner whether it only ends a step */
export const cancelOutcome = ({ run, task, own }: WaitHost, isInner = false): Omit<NewEntry, keyof Named> => ({
	...failure(cancelledRun(run, task.function)),
	...(!isInner && { isCancel: true }),
	...(own?.trail && { isUnconfirmed: true }),
});

/** Starts a request from outside of steps that has no stored outcome, or gives it the error. */
export function guardRequest(
	execution: WaitHost & { readonly waits: { readonly signals: ReceivedSignals } },
	named: Named,
	start: () => void,
): void {
	const { own, journal, waits } = execution;
	// The function must learn what had happened before the cancel, and that has ended its children.
	const isPast = (): boolean =>
		named.group === "run" || (named.group === "signal" && waits.signals.precedes(awaitedSignal(named), CANCEL_SIGNAL));
	if (own?.trail === undefined || named.group === "send" || isPast()) start();
	else
		own.trail.checkRequester((follows) => {
			if (!journal.isLive) return;
			if (follows || own.trail === undefined) start();
			else void journal.store({ ...named, ...cancelOutcome(execution) });
		});
}

function beginTrail({ own, run }: WaitHost): boolean {
	if (own === undefined || !own.isFollowed) return false;
	own.trail = new CancelTrail({
		isCancel: (error) => isCancelOf(run, error),
		isAwaited: (promise) => promise.findTarget().leadsTo(own.result),
		outside: OwnWork.outside,
		onConfirmed: () => (own.trail = undefined),
	});
	return true;
}
