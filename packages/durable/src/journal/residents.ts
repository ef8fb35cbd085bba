/** The suspended functions that a thread keeps in memory, so that their runs continue without a replay. Losing one loses nothing. */
import type { Clock, Timer } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";

/** For each thread. The one that has waited longest is evicted. */
const MAX_RESIDENTS = 1_000;

export interface Resident {
	/** Returns undefined if the task is not the next attempt after the suspension. Otherwise it is the result of its call. */
	resume(task: RunningTask): Promise<unknown> | undefined;
	/** @param isNeeded whether its run still sleeps there, as far as this thread knows */
	evict(isNeeded?: boolean): void;
}

/** By the clocks of their nodes, because simulated nodes share a thread. */
const byClock = new WeakMap<Clock, Map<string, { readonly resident: Resident; readonly timer: Timer }>>();

const keyOf = ({ node, fence }: RunningTask): string => `${node} ${fence!.run}`;

/** @param idle in milliseconds */
export function keepResident(task: RunningTask, resident: Resident, idle: number): void {
	const { clock } = task;
	const all = byClock.get(clock) ?? new Map();
	byClock.set(clock, all);
	const key = keyOf(task);
	take(clock, key)?.evict();
	if (all.size >= MAX_RESIDENTS) take(clock, all.keys().next().value!)?.evict(true);
	all.set(key, { resident, timer: clock.schedule(idle, () => take(clock, key)?.evict(true)) });
}

/** Removes and returns the function that the run of this task has left here. */
export const takeResident = (task: RunningTask): Resident | undefined =>
	byClock.get(task.clock)?.size ? take(task.clock, keyOf(task)) : undefined;

function take(clock: Clock, key: string): Resident | undefined {
	const all = byClock.get(clock)!;
	const kept = all.get(key);
	all.delete(key);
	kept?.timer.cancel();
	return kept?.resident;
}
