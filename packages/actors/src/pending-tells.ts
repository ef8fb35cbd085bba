/** Follows each `tell` until its actor has it. One that never arrives is counted, and a stopping node waits for those of its threads. */
import { type Clock, wait } from "@skein/kernel";
import { callHere, findCurrentTask, type RunningTask } from "@skein/runtime/seam";
import { countDeadLetter } from "./home-calls.js";

/** For how many milliseconds a stopping node waits without any of its tells arriving. */
const FLUSH_TIMEOUT_MS = 5_000;
const POLL_MS = 10;

/** By the clocks of their nodes, because simulated nodes share a thread. */
const pending = new WeakMap<Clock, { count: number }>();

const drop = (): void => void callHere().spawnFn(countDeadLetter).outcome();

export function trackTell(sent: PromiseLike<unknown>): void {
	const clock = findCurrentTask()?.clock;
	if (clock === undefined) {
		sent.then(undefined, drop);
		return;
	}
	const here = pending.get(clock) ?? { count: 0 };
	pending.set(clock, here);
	here.count += 1;
	const onEnd = (): void => {
		here.count -= 1;
	};
	sent.then(onEnd, () => {
		onEnd();
		drop();
	});
}

/** Resolves when the tells that were sent from this thread have arrived, or after the timeout, which is logged. */
export async function flushTells(task: RunningTask): Promise<void> {
	const { clock } = task;
	const here = pending.get(clock) ?? { count: 0 };
	let [fewest, since] = [here.count, clock.now()];
	while (here.count > 0 && clock.now() - since < FLUSH_TIMEOUT_MS && !task.aborted) {
		await wait(clock, POLL_MS);
		if (here.count < fewest) [fewest, since] = [here.count, clock.now()];
	}
	if (here.count > 0)
		task.log(`node ${task.node} is shutting down, and ${here.count} of its tells may not have arrived`);
}
