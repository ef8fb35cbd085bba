/**
 * Calls of functions of which only a few tasks may be under way in one thread. They wait here, so calls of other
 * functions pass them.
 *
 * F1  a thread is given such a call only while fewer than `tasks` tasks of its function are under way there. Tasks that
 *     wait for something of Skein do not count. So those that wait for each other never stand still.
 * F2  while a task reads kept values for a kept result, or its large result waits for room on the node, its thread gets no
 *     other call of that function. So a queue of such calls needs the memory of one call for each thread.
 */
import type { Clock, Frame, PoolCall } from "@skein/kernel";
import { CallQueue, enterQueue, leaveQueue } from "./call-queue.js";
import type { Lane } from "./lane.js";

/** Chooses among the lanes that have a place for a task of this call's function. */
type PickLane = (call: PoolCall, frame: Frame) => Lane | undefined;

export class FewTasks {
	/** The calls that wait, by the index of their function. */
	readonly #queues = new Map<number, CallQueue>();
	readonly #clock: Clock;
	readonly #pick: PickLane;

	constructor(clock: Clock, pick: PickLane) {
		this.#clock = clock;
		this.#pick = pick;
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
		this.#send(this.queueOf(call.target));
	}

	/** Sends the calls for which there is a place now. */
	pump(): void {
		for (const queue of this.#queues.values()) this.#send(queue);
	}

	#send(queue: CallQueue): void {
		for (let call = queue.peek(); call !== undefined; call = queue.peek()) {
			const frame = queue.frame();
			const lane = this.#pick(call, frame);
			if (lane?.fits(frame) !== true) return;
			queue.shift();
			leaveQueue(call, frame, this.#clock);
			lane.call(call, frame);
		}
	}
}
