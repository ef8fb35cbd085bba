/**
 * Reports the tasks that may wait for the lock of an evicted function, but that `stall-watch.ts` cannot move: ordinary tasks, and runs
 * that are in a step or poll. Nothing distinguishes them from slow work, which must not be aborted. Their thread is not
 * replaced either: it would never end, and a pool has only a few replacements at a time.
 */
import { type Clock, waitWatch } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import { warnOfOverdueTask } from "./run-warnings.js";

const CHECK_INTERVAL_MS = 60_000;

export interface OverdueWatchOptions {
	/** The ids of the functions that were evicted. */
	readonly evicted: ReadonlySet<string>;
	/** In milliseconds. */
	deadline(): number;
	/** For each run, a number that changes when it stores something. */
	progress(): ReadonlyMap<RunningTask, number>;
}

/**
 * Called at the first eviction. In a worker thread the watch lasts as long as the thread, because the lock does. The main thread knows
 * only its runs, and a timer would slow down simulated years. So there it returns a check, which is called while there are runs.
 */
export function watchForOverdueTasks(clock: Clock, options: OverdueWatchOptions): (() => void) | undefined {
	const { openTasks } = waitWatch;
	const seen = new WeakMap<RunningTask, { readonly progress: number; readonly since: number }>();
	/** By function: the longest time that was reported. A task that is only slow must not use up the warning of one that hangs. */
	const reported = new Map<string, number>();
	const check = (): void => {
		const [now, runs] = [clock.now(), options.progress()];
		for (const task of (openTasks?.() as RunningTask[] | undefined) ?? runs.keys()) {
			// Streams are meant to stay open, such as the one that hosts a thread's actors.
			if (task.streams !== undefined || task.isOver) continue;
			const [last, progress] = [seen.get(task), runs.get(task) ?? 0];
			if (last?.progress !== progress) seen.set(task, { progress, since: now });
			else if (now - last.since >= Math.max(options.deadline(), 2 * (reported.get(task.function) ?? 0))) {
				reported.set(task.function, now - last.since);
				warnOfOverdueTask(task, Math.floor((now - last.since) / 60_000), options.evicted);
			}
		}
		if (openTasks !== undefined) clock.schedule(CHECK_INTERVAL_MS, check);
	};
	if (openTasks === undefined) return check;
	clock.schedule(CHECK_INTERVAL_MS, check);
	return undefined;
}
