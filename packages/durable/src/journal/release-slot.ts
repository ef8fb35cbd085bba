/** Gives back the concurrency slot of a run that waits. The slot is on the node that has claimed the run, which may be another one. */
import { waitWatch } from "@skein/kernel";
import { findCurrentTask, type RunningTask, spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import { OwnWork } from "./own-work.js";
import { QUIET } from "./run-wait.js";

/** Most runs are suspended before this time is over, so few have to look for their slots on all nodes. */
const FORWARD_AFTER_MS = 2 * QUIET;

/** Also lets another task begin in this thread. Returns a function to call when the run goes on. */
export function releaseSlot(task: RunningTask): () => void {
	const goesOn = task.enter(() => waitWatch.begin?.());
	let forwards = false;
	const tell = (rests: boolean): void => {
		if (task.isOver) return;
		// If nobody hears it, the run only keeps its slot.
		task.enter(() => spawnBlocking(durableCalls.rest, task.fence!.run, rests, forwards)).catch(() => undefined);
	};
	tell(true);
	const timer = task.clock.schedule(FORWARD_AFTER_MS, () => {
		forwards = true;
		tell(true);
	});
	return () => {
		timer.cancel();
		goesOn?.();
		tell(false);
	};
}

/** Awaits news of another run. If the caller is a run and that takes long, it gives back its slot, which the other may need. */
export async function awaitOtherRun<T>(news: PromiseLike<T>): Promise<T> {
	const task = findCurrentTask();
	if (task?.fence === undefined) return news;
	let goOn: (() => void) | undefined;
	const timer = task.clock.schedule(QUIET, () => {
		if (!task.isOver) goOn = OwnWork.outside(() => releaseSlot(task));
	});
	try {
		return await news;
	} finally {
		timer.cancel();
		if (goOn !== undefined) OwnWork.outside(goOn);
	}
}
