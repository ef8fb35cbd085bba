/**
 * Whether all nodes leave the runs alone, because people have drained the queue. A record on the server says so, and
 * each connection of a node knows what it says.
 */

import type { Runtime } from "@skein/runtime";
import type { QueueServer } from "./queue-server.js";
import type { RunQueue } from "./run-queue.js";
import { readRecord, writeRecord } from "./stored-record.js";

/** The groups of runs with a limit have hashes as names. */
const ALL_RUNS = "all";

interface DrainHead {
	readonly isDrained: boolean;
}

export const queueDrain = {
	/** Resolves when the queue knows what holds now. It also learns each later change. */
	async follow(queue: RunQueue): Promise<void> {
		const read = async (): Promise<void> => {
			const stored = await queue.find("limits", ALL_RUNS);
			queue.isDrained = stored !== undefined && readRecord<DrainHead>(stored.bytes).head.isDrained;
		};
		// If the connection ends, the next one reads it.
		queue.onTold("drained", () => void read().catch(() => undefined));
		await read();
	},

	async set(queue: RunQueue, isDrained: boolean): Promise<void> {
		await queue.put("limits", ALL_RUNS, writeRecord({ isDrained }, new Uint8Array()));
		queue.tell("drained", ALL_RUNS);
	},
};

interface Options {
	readonly runtime: Runtime;
	readonly server: QueueServer;
}

/**
 * Says whether a node must take no runs. A node with a taint, such as a program's own node beside others, leaves the work to the others.
 */
export function isKeptFree({ runtime, server }: Options): boolean {
	const [own] = runtime.nodes();
	if (own === undefined || own.draining || server.isDrained) return true;
	return own.taints.some(({ effect }) => effect !== "PreferNoSchedule");
}
