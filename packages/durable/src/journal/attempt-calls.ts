/** Repeats the requests of a workflow while its store is unavailable. */
import { isSkeinError, wait } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";

const ASK_AGAIN_MS = 1_000;
const UNAVAILABLE: ReadonlySet<string> = new Set(["SKEIN_DURABLE_FULL", "SKEIN_TRANSPORT_UNREACHABLE"]);

/** Asks again until the store can be reached and has space, because its state is no outcome of a workflow's call. */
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
