/**
 * Measures the heap of a node. Its main thread imports this with `--import`, and responds to each message of its
 * parent.
 */
import { isMainThread } from "node:worker_threads";

/** The heap and the buffers of this thread. Buffers are freed one collection late. */
export function liveBytes(): number {
	globalThis.gc!();
	globalThis.gc!();
	const { heapUsed, external } = process.memoryUsage();
	return heapUsed + external;
}

if (isMainThread) process.on("message", () => process.send!({ heap: liveBytes() }));
