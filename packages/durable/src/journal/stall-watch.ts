/**
 * Reports runs that may wait for a lock which an evicted function still holds. Promises do not show who holds a lock, and freeing it
 * would take the `catch` and `finally` of a run that has not ended. So this watches for the symptom.
 */
import type { Clock, Timer } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import type { OwnWork } from "./own-work.js";
import type { WaitHost } from "./wait-host.js";

const CHECK_MS = 30_000;

/** The ids of the functions that a thread has evicted. By the clocks of their nodes, because simulated nodes share a thread. */
const evicted = new WeakMap<Clock, Set<string>>();

export function noteEviction({ clock, function: id }: RunningTask): void {
	evicted.set(clock, (evicted.get(clock) ?? new Set<string>()).add(id));
}

export const wasEvicted = ({ clock, function: id }: RunningTask): boolean => evicted.get(clock)?.has(id) === true;

export interface StallOptions {
	readonly own: OwnWork;
	/** Returns undefined until the function has used its journal. */
	readonly findExecution: () => WaitHost | undefined;
	readonly stalled: (seconds: number) => void;
}

/** Calls `stalled` if two checks in a row find the function at the same place, awaiting something that Skein does not know. */
export function watchForStall(clock: Clock, { own, findExecution, stalled }: StallOptions): Timer {
	const check = (before?: number): void => {
		const { journal, task } = findExecution() ?? {};
		const isExplained = task?.isSuspended || journal?.isWorking || journal?.state === "waits" || own.awaitsCall;
		const place = isExplained || !own.isWorking ? undefined : (journal?.progress.outcomes ?? 0);
		if (place !== undefined && place === before) stalled(CHECK_MS / 1_000);
		else timer = clock.schedule(CHECK_MS, () => check(place));
	};
	let timer = clock.schedule(CHECK_MS, () => check());
	return { cancel: () => timer.cancel() };
}
