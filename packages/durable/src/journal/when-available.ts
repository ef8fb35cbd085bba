/** The state of the store is no outcome of a workflow's call, so the workflow waits until the store can be reached and has space. */
import { isSkeinError, wait } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";

const ASK_AGAIN_MS = 1_000;
const UNAVAILABLE: ReadonlySet<string> = new Set(["SKEIN_DURABLE_FULL", "SKEIN_TRANSPORT_UNREACHABLE"]);

/** Asks again as long as the task lasts. */
export async function whenAvailable<T>(task: RunningTask, ask: () => Promise<T>): Promise<T> {
	for (;;) {
		try {
			return await ask();
		} catch (error) {
			if (task.isOver || !isSkeinError(error) || !UNAVAILABLE.has(error.code)) throw error;
		}
		await wait(task.clock, ASK_AGAIN_MS);
	}
}
