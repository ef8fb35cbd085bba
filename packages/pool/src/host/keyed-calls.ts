/**
 * Routes calls that have a key. They share the pool's threads with all other calls, but the calls of one key run in one thread, in order.
 * They never move, because the thread holds state for them.
 *
 * Y1  keys are divided into as many shards as the pool has threads. A shard gets its thread with its first call.
 * Y2  when a thread exits, all calls of its shards fail as lost, started or not, because the state of their keys is lost too. The reply
 *     says whether a call had started. Later calls run in another thread.
 * Y3  calls with a key and calls without one do not count against each other's limits. They may wait for each other, and would deadlock
 *     otherwise.
 */
import type { Clock, Frame, PoolCall } from "@skein/kernel";
import { CallQueue, enterQueue, leaveQueue } from "./call-queue.js";
import type { Lane } from "./lane.js";
import { BACKLOG } from "./pick-lane.js";

interface Shard {
	lane: Lane | undefined;
	/** Calls for which the lane has no capacity yet. */
	readonly queue: CallQueue;
}

export class KeyedCalls {
	readonly #shards: Shard[] = [];
	readonly #count: number;
	readonly #clock: Clock;
	readonly #lanes: () => readonly Lane[];

	/** @param lanes those that take new calls */
	constructor(threads: number, clock: Clock, lanes: () => readonly Lane[]) {
		this.#count = Math.max(1, threads);
		this.#clock = clock;
		this.#lanes = lanes;
	}

	/** How many calls wait for capacity. */
	get queued(): number {
		return this.#shards.reduce((sum, { queue }) => sum + queue.size, 0);
	}

	/** The queue of a call with this key. */
	queueOf(key: number): CallQueue {
		return this.#seat(key).queue;
	}

	submit(call: PoolCall, frame: Frame): void {
		const shard = this.#seat(call.key!);
		shard.lane ??= this.#chooseLane(call.key!);
		if (shard.queue.size === 0 && hasCapacity(shard, frame)) shard.lane!.call(call, frame);
		else {
			enterQueue(call, frame, this.#clock.now());
			shard.queue.push(call, frame);
		}
	}

	/** Sends the calls for which there is capacity now. */
	pump(): void {
		for (const shard of this.#shards) {
			for (let call = shard?.queue.peek(); call !== undefined; call = shard.queue.peek()) {
				shard.lane ??= this.#chooseLane(call.key!);
				const frame = shard.queue.frame();
				if (!hasCapacity(shard, frame)) break;
				shard.queue.shift();
				leaveQueue(call, frame, this.#clock);
				shard.lane!.call(call, frame);
			}
		}
	}

	/** Whether the thread holds the state of any key. */
	has(lane: Lane): boolean {
		return this.#shards.some((shard) => shard?.lane === lane);
	}

	/** Whether calls wait for capacity in the thread. */
	hasQueued(lane: Lane): boolean {
		return this.#shards.some((shard) => shard?.lane === lane && shard.queue.size > 0);
	}

	/** Whether the call belongs to the thread. */
	isIn(lane: Lane, { key }: PoolCall): boolean {
		return key !== undefined && this.#seat(key).lane === lane;
	}

	/** From now on, other threads get the calls of this thread's keys. */
	leave(lane: Lane): void {
		for (const shard of this.#shards) if (shard?.lane === lane) shard.lane = undefined;
	}

	#seat(key: number): Shard {
		const at = key % this.#count;
		this.#shards[at] ??= { lane: undefined, queue: new CallQueue() };
		return this.#shards[at];
	}

	/** The last threads are chosen first, because a pool that is not busy gives other calls to the first ones. */
	#chooseLane(key: number): Lane | undefined {
		const lanes = this.#lanes();
		return lanes[lanes.length - 1 - ((key % this.#count) % Math.max(1, lanes.length))];
	}
}

const hasCapacity = ({ lane }: Shard, frame: Frame): boolean =>
	lane !== undefined && lane.backlog < BACKLOG && lane.fits(frame);
