/**
 * A side of a ring may take only so many threads or connections. These functions enter and leave it, and make the
 * errors for one too many.
 */
import { SkeinError } from "@skein/kernel";
import { findCurrentTask } from "@skein/runtime/seam";
import { openRing } from "./ring/create-ring.js";
import type { Ring } from "./ring/ring.js";
import { enterRing, leaveRing, MOST_READERS } from "./ring/ring-memory.js";

export function occupied(address: string, does: "writes to" | "reads from"): SkeinError {
	const one = does === "writes to" ? "producer" : "consumer";
	const message = `another thread or process already ${does} the channel ${address}, which was opened for one ${one}; the next one can start when that thread, its function or its program has ended`;
	return new SkeinError("SKEIN_CHANNEL_OCCUPIED", message);
}

export const crowded = (address: string): SkeinError =>
	new SkeinError(
		"SKEIN_CHANNEL_OCCUPIED",
		`the channel ${address} has reached its limit of ${MOST_READERS} readers; the next one can start when one of their loops has ended`,
	);

/** Lets the next thread have a side of a ring when the task that had it for itself has ended (R6). */
export function leaveWithTask(ring: Ring): void {
	const task = findCurrentTask();
	if (task === undefined || task.isOver) return;
	const { streams } = task;
	task.streams = {
		receive: (frame) => streams?.receive(frame),
		abort: () => streams?.abort(),
		close() {
			ring.vacate();
			streams?.close();
		},
	};
}

/** This is sent to a connection that writes although another one has the ring for itself. */
export const REFUSED = 2;

/** No thread has a negative number. */
let next = -2;

/**
 * Makes a connection that writes a producer of its own, so that a ring for one producer can refuse a second one.
 * It must be left when the connection has ended.
 */
export function enterWriter(shared: Ring): { readonly ring: Ring; leave(): void } {
	const { memory } = shared;
	if (!memory.hasOneProducer) return { ring: shared, leave: () => undefined };
	const peer = enterRing(memory, next--);
	const ring = openRing(memory, peer);
	return {
		ring,
		leave() {
			ring.vacate();
			leaveRing(memory, peer);
		},
	};
}
