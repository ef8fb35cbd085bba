/** Gives back the concurrency slot of a run that waits. The slot is on the node that has claimed the run, which may be another one. */
import { errorMessage, waitWatch } from "@skein/kernel";
import { findCurrentTask, type RunningTask, spawnBlocking } from "@skein/runtime/seam";
import { durableCalls } from "../durable-calls.js";
import { createAttached } from "./attached.js";
import { OwnWork } from "./own-work.js";
import { RemoteSlot } from "./remote-slot.js";
import { PARK_DELAY_MS } from "./run-wait.js";

const slots = createAttached<RunningTask, RemoteSlot>();

/** Also lets another task begin in this thread. Returns a function to call when the run continues. */
export function releaseSlot(task: RunningTask): () => void {
	const endWait = task.enter(() => waitWatch.begin?.());
	const { run } = task.fence!;
	const slot =
		slots.get(task) ??
		new RemoteSlot(task, {
			send: (isWaiting, forwards) => task.enter(() => spawnBlocking(durableCalls.setWaiting, run, isWaiting, forwards)),
			warn: (error) =>
				process.emitWarning(
					`workflows: could not update the concurrency slot of the run ${run}, so other runs may have to wait; retrying: ${errorMessage(error)}`,
					{ type: "SkeinWarning" },
				),
		});
	slots.set(task, slot);
	slot.countWaits(1);
	return () => {
		endWait?.();
		slot.countWaits(-1);
	};
}

/** Awaits an event of another run. If the caller is a run and that takes long, it gives back its slot, which the other may need. */
export async function awaitOtherRun<T>(event: PromiseLike<T>): Promise<T> {
	const task = findCurrentTask();
	if (task?.fence === undefined) return event;
	let reacquire: (() => void) | undefined;
	const timer = task.clock.schedule(PARK_DELAY_MS, () => {
		if (!task.isOver) reacquire = OwnWork.outside(() => releaseSlot(task));
	});
	try {
		return await event;
	} finally {
		timer.cancel();
		if (reacquire !== undefined) OwnWork.outside(reacquire);
	}
}
