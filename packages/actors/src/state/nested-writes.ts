/** Detects a write that the callback of `update` waits for. Writes of one actor run in order, so each would wait for the other. */
import { AsyncLocalStorage } from "node:async_hooks";
import { SkeinError, wait } from "@skein/kernel";
import { findCurrentTask } from "@skein/runtime/seam";

interface Change {
	/** Undefined when the callback has finished. */
	owner: object | undefined;
}

const changes = new AsyncLocalStorage<Change>();

/** Runs the callback of an update. @param owner the queue of writes that the update blocks */
export async function runChange(owner: object, callback: () => Promise<void>): Promise<void> {
	const change: Change = { owner };
	try {
		await changes.run(change, callback);
	} finally {
		change.owner = undefined;
	}
}

/**
 * Queues a write. If the callback of an update requested it, and is still running in the next turn of the event loop, the write is
 * rejected instead. So a callback that starts a write without awaiting it, and then returns, works.
 * @param onRejected is called if `write` will never run
 */
export function queueUnlessNested(
	owner: object,
	write: () => Promise<void>,
	onRejected: (() => void) | undefined,
	enqueue: (write: () => Promise<void>) => Promise<void>,
): Promise<void> {
	const change = changes.getStore();
	if (change?.owner !== owner) return enqueue(write);
	let isRejected = false;
	const written = enqueue(async () => (isRejected ? undefined : write()));
	const watch = async (): Promise<void> => {
		await wait(findCurrentTask()!.clock, 0);
		if (change.owner === undefined) return written;
		isRejected = true;
		onRejected?.();
		throw new SkeinError(
			"SKEIN_ACTOR_DEADLOCK",
			"deadlock: the callback of update() waits for another save of this actor, which cannot start until update() has finished; assign to that state's `value` instead, because update() saves all states of the actor",
		);
	};
	return Promise.race([written, watch()]);
}
