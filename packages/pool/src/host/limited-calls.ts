/**
 * Queues the calls of functions that have a low concurrency limit per thread, so that calls of other functions can overtake them.
 *
 * F1  a thread gets such a call only while fewer than `tasks` tasks of its function are in flight there. Tasks that wait for a Skein
 *     operation do not count, so tasks that wait for each other never deadlock.
 * F2  while a task reads kept values for a kept result, or its large result waits for memory on the node, its thread gets no other call of
 *     that function. So a queue of such calls needs the memory of one call per thread.
 */
import type { Clock, Frame, PoolCall } from "@skein/kernel";
import { CallQueue, enterQueue } from "./call-queue.js";
import type { SendQueued } from "./keyed-calls.js";
import type { WorkerChannel } from "./worker-channel.js";

/** Chooses among the channels that have a free slot for a task of this call's function. */
type PickChannel = (call: PoolCall, frame: Frame) => WorkerChannel | undefined;

export class LimitedCalls {
	/** The calls that wait, by the index of their function. */
	readonly #queues = new Map<number, CallQueue>();
	readonly #clock: Clock;
	readonly #pick: PickChannel;
	readonly #send: SendQueued;

	constructor(clock: Clock, pick: PickChannel, send: SendQueued) {
		this.#clock = clock;
		this.#pick = pick;
		this.#send = send;
	}

	get queued(): number {
		let sum = 0;
		for (const queue of this.#queues.values()) sum += queue.size;
		return sum;
	}

	queueOf(target: number): CallQueue {
		let queue = this.#queues.get(target);
		if (queue === undefined) {
			queue = new CallQueue();
			this.#queues.set(target, queue);
		}
		return queue;
	}

	submit(call: PoolCall, frame: Frame): void {
		enterQueue(call, frame, this.#clock.now());
		this.take(call, frame);
	}

	/** Takes a call that has waited in another queue. */
	take(call: PoolCall, frame: Frame): void {
		this.queueOf(call.target).push(call, frame);
		this.#drain(this.queueOf(call.target));
	}

	/** Sends the calls for which there is a free slot now. */
	pump(): void {
		for (const queue of this.#queues.values()) this.#drain(queue);
	}

	#drain(queue: CallQueue): void {
		for (let call = queue.peek(); call !== undefined; call = queue.peek()) {
			const frame = queue.frame();
			const channel = this.#pick(call, frame);
			if (channel?.fits(frame) !== true) return;
			queue.shift();
			this.#send(channel, call, frame);
		}
	}
}
