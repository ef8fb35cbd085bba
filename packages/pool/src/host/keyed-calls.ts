/**
 * The calls of a pool that belong together by a key. They run in the same threads as all others, but those of one key
 * run in one thread, in order, and never move to another one, because the thread keeps state for them.
 *
 * Y1  the keys are divided among as many seats as the pool has threads. A seat gets its thread with its first call.
 * Y2  when a thread ends, every call of its seats is answered as lost, whether it had started or not, because the state
 *     behind the keys is lost too. The answer tells the two apart. Later calls run in another thread.
 * Y3  however many of these calls a thread runs, they take no room from others, and others none from them. They may wait
 *     for each other, and would wait for ever otherwise.
 */
import type { Clock, Frame, PoolCall } from "@skein/kernel";
import { CallQueue, enterQueue, leaveQueue } from "./call-queue.js";
import type { Lane } from "./lane.js";
import { BACKLOG } from "./pick-lane.js";

interface Seat {
	lane: Lane | undefined;
	/** Calls for which the lane has no room yet. */
	readonly queue: CallQueue;
}

export class KeyedCalls {
	readonly #seats: Seat[] = [];
	readonly #count: number;
	readonly #clock: Clock;
	readonly #lanes: () => readonly Lane[];

	/** @param lanes those that take new calls */
	constructor(threads: number, clock: Clock, lanes: () => readonly Lane[]) {
		this.#count = Math.max(1, threads);
		this.#clock = clock;
		this.#lanes = lanes;
	}

	/** How many calls wait for room. */
	get queued(): number {
		return this.#seats.reduce((sum, { queue }) => sum + queue.size, 0);
	}

	/** The queue of a call with this key. */
	queueOf(key: number): CallQueue {
		return this.#seat(key).queue;
	}

	submit(call: PoolCall, frame: Frame): void {
		const seat = this.#seat(call.key!);
		seat.lane ??= this.#chooseLane(call.key!);
		if (seat.queue.size === 0 && hasRoom(seat, frame)) seat.lane!.call(call, frame);
		else {
			enterQueue(call, frame, this.#clock.now());
			seat.queue.push(call, frame);
		}
	}

	/** Sends the calls for which there is room now. */
	pump(): void {
		for (const seat of this.#seats) {
			for (let call = seat?.queue.peek(); call !== undefined; call = seat.queue.peek()) {
				seat.lane ??= this.#chooseLane(call.key!);
				const frame = seat.queue.frame();
				if (!hasRoom(seat, frame)) break;
				seat.queue.shift();
				leaveQueue(call, frame, this.#clock);
				seat.lane!.call(call, frame);
			}
		}
	}

	/** Whether the thread keeps the state of any key. */
	has(lane: Lane): boolean {
		return this.#seats.some((seat) => seat?.lane === lane);
	}

	/** Whether calls wait for room in the thread. */
	hasQueued(lane: Lane): boolean {
		return this.#seats.some((seat) => seat?.lane === lane && seat.queue.size > 0);
	}

	/** Whether the call belongs to the thread. */
	isIn(lane: Lane, { key }: PoolCall): boolean {
		return key !== undefined && this.#seat(key).lane === lane;
	}

	/** From now on, other threads get the calls of this thread's keys. */
	leave(lane: Lane): void {
		for (const seat of this.#seats) if (seat?.lane === lane) seat.lane = undefined;
	}

	#seat(key: number): Seat {
		const at = key % this.#count;
		this.#seats[at] ??= { lane: undefined, queue: new CallQueue() };
		return this.#seats[at];
	}

	/** The last threads are chosen first, because a pool that is not busy gives other calls to the first ones. */
	#chooseLane(key: number): Lane | undefined {
		const lanes = this.#lanes();
		return lanes[lanes.length - 1 - ((key % this.#count) % Math.max(1, lanes.length))];
	}
}

const hasRoom = ({ lane }: Seat, frame: Frame): boolean =>
	lane !== undefined && lane.backlog < BACKLOG && lane.fits(frame);
