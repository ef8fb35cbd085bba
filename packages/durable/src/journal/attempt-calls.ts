/** Retries a workflow's requests while the store is unavailable, so that an outage is never recorded as an outcome. */
import { isSkeinError, wait } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";

export const STORE_RETRY_DELAY_MS = 1_000;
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

/** Retries until the store is reachable and has space. */
export async function whenAvailable<T>(task: RunningTask, request: () => Promise<T>): Promise<T> {
	for (;;) {
		try {
			return await request();
		} catch (error) {
			if (task.isOver || !isUnavailable(error)) throw error;
		}
		await wait(task.clock, STORE_RETRY_DELAY_MS);
	}
}
