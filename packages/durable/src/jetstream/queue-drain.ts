/**
 * Whether an operator has drained the queue, so that no node takes runs. A record on the server says so, and
 * each connection of a node knows what it says.
 */

import { readRecord, writeRecord } from "../stored-record.js";
import type { RunQueue } from "./run-queue.js";

/** The groups of runs with a limit have hashes as names. */
const ALL_RUNS = "all";

interface DrainHead {
	readonly isDrained: boolean;
}

export const queueDrain = {
	/** Resolves when the queue knows what holds now. It also learns each later change. */
	async follow(queue: RunQueue): Promise<void> {
		const read = (): Promise<boolean> => queueDrain.read(queue);
		// If the connection ends, the next one reads it.
		queue.onEvent("drained", () => void read().catch(() => undefined));
		await read();
	},

	async read(queue: RunQueue): Promise<boolean> {
		const stored = await queue.find("limits", ALL_RUNS);
		const isDrained = stored !== undefined && readRecord<DrainHead>(stored.bytes).head.isDrained;
		if (isDrained === queue.isDrained) return isDrained;
		queue.isDrained = isDrained;
		queue.onDrainChange?.();
		return isDrained;
	},

	async set(queue: RunQueue, isDrained: boolean): Promise<void> {
		await queue.put("limits", ALL_RUNS, writeRecord({ isDrained }, new Uint8Array()));
		queue.emit("drained", ALL_RUNS);
		await queueDrain.read(queue);
	},
};
