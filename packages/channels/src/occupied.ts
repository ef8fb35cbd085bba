/**
 * A side of a ring may admit a limited number of threads or connections. These functions enter and leave a side, and create the errors for
 * exceeding the limit.
 */
import { SkeinError } from "@skein/kernel";
import { findCurrentTask } from "@skein/runtime/seam";
import { openRing } from "./ring/create-ring.js";
import type { Gate } from "./ring/gate.js";
import type { Ring } from "./ring/ring.js";
import { enterRing, leaveRing, MAX_READERS } from "./ring/ring-memory.js";
import { RingSide } from "./ring/ring-side.js";

export function occupied(address: string, does: "writes to" | "reads from"): SkeinError {
	const one = does === "writes to" ? "producer" : "consumer";
	const message = `another thread or process already ${does} the channel ${address}, which was opened for one ${one}; the next one can start when that thread, its function or its program has ended`;
	return new SkeinError("SKEIN_CHANNEL_OCCUPIED", message);
}

export const crowded = (address: string): SkeinError =>
	new SkeinError(
		"SKEIN_CHANNEL_OCCUPIED",
		`the channel ${address} has reached its limit of ${MAX_READERS} readers; the next one can start when one of their loops has ended`,
	);

/** Frees a side of a ring for the next thread when the task that held it exclusively has ended (R6). */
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

/**
 * A side of a ring at which functions wait. A wait can outlive its task, as after a timeout. It then enters the ring again, and
 * calls `leave` when it is over.
 */
export class TaskSide extends RingSide {
	readonly #leave: (() => void) | undefined;

	/** `leave` is undefined if the side admits any number of threads. */
	constructor(gate: Gate, attempt: () => number, leave: (() => void) | undefined) {
		super(gate, attempt);
		this.#leave = leave;
	}

	override later(): Promise<number> {
		const slot = super.later();
		const task = this.#leave && findCurrentTask();
		if (task === undefined || task.isOver) return slot;
		return slot.finally(() => {
			if (task.isOver) this.#leave?.();
		});
	}
}

/** Sent to a connection that writes while another one is the exclusive producer. */
export const REFUSED = 2;

/** No thread has a negative number. */
let next = -2;

/**
 * Registers a writing connection as a separate producer, so that a single-producer ring can reject a second one. Call `leave` when the
 * connection has ended.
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
