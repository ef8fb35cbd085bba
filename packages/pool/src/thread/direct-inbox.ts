/**
 * The queue of the messages that reach the actors of a thread without the node: from this thread, and from the rings of other threads.
 *
 * I1  messages start in order, and only when no microtask is left, as if each batch had come from the event loop.
 * I2  a call from the node starts after all messages that were sent here before it. So a sender may change from this path to that one.
 * I3  after TIME_SLICE_MS the event loop gets a turn.
 */
import { afterMicrotasks, nextTurn } from "@skein/kernel";
import type { BusyFlag } from "../ring/busy-flag.js";
import type { DirectTasks } from "./direct-tasks.js";
import { endThread } from "./outlive-errors.js";

export const TIME_SLICE_MS = 5;
/** A simulated clock stands still, so a slice also ends after this many messages. */
const MAX_PER_SLICE = 8_192;
/** Between two batches, asynchronous methods continue, so that a burst does not fill their mailboxes. */
const MAX_PER_BATCH = 64;

export interface Delivery {
	/** The next one in the queue. */
	behind: Delivery | undefined;
	deliver(): void;
}

/** An end of a ring between this thread and another. */
export interface InboxSource {
	/** Reads the messages, or the acknowledgements, that have arrived. */
	poll(): void;
}

export class DirectInbox {
	readonly sources: Set<InboxSource> = new Set();
	readonly #direct: DirectTasks;
	readonly #busy: BusyFlag;
	readonly #beforeBatch: () => void;
	#first: Delivery | undefined;
	#last: Delivery | undefined;
	#size = 0;
	/** The number of queued messages that calls from the node wait for. */
	ahead = 0;
	#isScheduled = false;
	/** Undefined if no message has started in this turn of the event loop. */
	#sliceEnd: number | undefined;
	#leftInSlice = 0;

	constructor(direct: DirectTasks, busy: BusyFlag, beforeBatch: () => void) {
		this.#busy = busy;
		this.#direct = direct;
		this.#beforeBatch = beforeBatch;
	}

	/** Makes calls from the node wait for the messages that have been sent by now (I2). */
	mark(): void {
		this.poll();
		this.ahead = this.#size;
	}

	push(delivery: Delivery): void {
		if (this.#last === undefined) this.#first = delivery;
		else this.#last.behind = delivery;
		this.#last = delivery;
		this.#size += 1;
		if (this.#isScheduled) return;
		this.#isScheduled = true;
		this.#busy.hold();
		afterMicrotasks(this.#run);
	}

	poll(): void {
		if (this.sources.size > 0) for (const source of this.sources) source.poll();
	}

	readonly #run = (): void => {
		try {
			this.#direct.outside(this.#runBatch);
		} catch (error) {
			endThread(error);
		}
	};

	readonly #runBatch = (): void => {
		const { tasks } = this.#direct;
		if (this.#sliceEnd === undefined) {
			this.#sliceEnd = tasks.now + TIME_SLICE_MS;
			this.#leftInSlice = MAX_PER_SLICE;
			nextTurn(this.#endSlice);
		}
		this.#beforeBatch();
		for (let left = Math.min(this.#size, MAX_PER_BATCH); left > 0; left -= 1) {
			if (tasks.now > this.#sliceEnd || this.#leftInSlice === 0) return;
			this.#leftInSlice -= 1;
			this.#shift().deliver();
		}
		this.poll();
		if (this.#size > 0) return void afterMicrotasks(this.#run);
		this.#isScheduled = false;
		this.#busy.release();
	};

	readonly #endSlice = (): void => {
		this.#sliceEnd = undefined;
		if (this.#isScheduled) this.#run();
	};

	#shift(): Delivery {
		const first = this.#first!;
		this.#first = first.behind;
		first.behind = undefined;
		if (this.#first === undefined) this.#last = undefined;
		this.#size -= 1;
		if (this.ahead > 0) this.ahead -= 1;
		return first;
	}
}
