/** How long the calls last that an attempt makes to its store. */
import { isSkeinError, wait } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";

const ASK_AGAIN_MS = 1_000;
const UNAVAILABLE: ReadonlySet<string> = new Set(["SKEIN_DURABLE_FULL", "SKEIN_TRANSPORT_UNREACHABLE"]);

const openReads = new WeakMap<object, Set<{ abort(): void }>>();

/** Awaits a read that `abortReads` ends. A call outlives its task, and would keep the process alive for a suspended run. */
export async function awaitRead<T>(task: RunningTask, read: PromiseLike<T> & { abort(): void }): Promise<T> {
	const reads = openReads.get(task) ?? new Set();
	openReads.set(task, reads.add(read));
	if (task.isOver) read.abort();
	try {
		return await read;
	} finally {
		reads.delete(read);
	}
}

export function abortReads(task: object): void {
	for (const read of openReads.get(task) ?? []) read.abort();
}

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
