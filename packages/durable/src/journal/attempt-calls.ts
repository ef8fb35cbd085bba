/** Keeps the state of its store out of the outcomes of a workflow's requests. */
import { isSkeinError, wait } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";

export const ASK_AGAIN_MS = 1_000;
const UNAVAILABLE: ReadonlySet<string> = new Set([
	"SKEIN_DURABLE_FULL",
	"SKEIN_DURABLE_KEY_LOCKED",
	"SKEIN_TRANSPORT_UNREACHABLE",
]);
const UNUSABLE: ReadonlySet<string> = new Set([
	"SKEIN_CONFIG_INVALID",
	"SKEIN_DURABLE_FORMAT",
	"SKEIN_TRANSPORT_DENIED",
]);

/** Whether the store cannot be reached, is full, or has locked the key. The request is repeated then. */
export const isUnavailable = (error: unknown): boolean => isSkeinError(error) && UNAVAILABLE.has(error.code);

/** Whether the store has refused this node, for example its password. That may last, so it fails the attempt. */
export const isUnusable = (error: unknown): boolean => isSkeinError(error) && UNUSABLE.has(error.code);

/** Asks again until the store can be reached and has space, because its state is no outcome of a workflow's call. */
export async function whenAvailable<T>(task: RunningTask, ask: () => Promise<T>): Promise<T> {
	for (;;) {
		try {
			return await ask();
		} catch (error) {
			if (task.isOver || !isUnavailable(error)) throw error;
		}
		await wait(task.clock, ASK_AGAIN_MS);
	}
}
