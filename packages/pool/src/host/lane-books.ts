/** Counts the calls that one thread has, so that the pool can choose among threads. */
import { AbortMode, bareFrame, type Frame, FrameKind, type PoolCall, TaskNews } from "@skein/kernel";
import type { MemoryLimits } from "./memory-limits.js";
import { NO_QUOTA } from "./recycler.js";

export class LaneBooks {
	/** Estimated work that waits in the thread, in microseconds (L2). */
	backlog = 0;
	/** How many calls without a key the thread has. */
	inFlight = 0;
	/** How many of these tasks are under way, or will be as soon as the thread gets to them. */
	underWay = 0;
	/** How many calls with a key it has. */
	keyed = 0;
	/** The number of calls that were sent and that the thread was not seen to start. */
	waiting = 0;
	/** How many of these may move to another thread. */
	movable = 0;
	/** How many more calls without a key the thread takes before it is recycled. */
	quota: number = NO_QUOTA;
	/** Tasks that wait for something of Skein. They have given their places back. */
	readonly #resting = new Set<PoolCall>();
	/** The same as `underWay`, by the index of the function. */
	readonly #ofFunction: number[] = [];
	protected readonly memory: MemoryLimits;
	/** Tasks that hold large values now, and calls of such functions that have not begun. */
	readonly #holding = new Set<PoolCall>();

	constructor(memory: MemoryLimits) {
		this.memory = memory;
	}

	/** How many tasks of the function are under way, or will be. */
	underWayOf(target: number): number {
		return this.#ofFunction[target] ?? 0;
	}

	/** Whether a call of the function holds large values, or is about to. */
	holds(target: number): boolean {
		if (this.#holding.size > 0) for (const call of this.#holding) if (call.target === target) return true;
		return false;
	}

	protected sent(call: PoolCall): void {
		call.phase = "sent";
		this.backlog += call.estimate;
		this.waiting += 1;
		if (call.key === undefined) {
			if (this.quota > 0) this.quota -= 1;
			this.inFlight += 1;
			this.underWay += 1;
			this.movable += 1;
			this.#ofFunction[call.target] = (this.#ofFunction[call.target] ?? 0) + 1;
			if (this.memory.of[call.target]?.isPaced === true) this.#holding.add(call);
		} else this.keyed += 1;
	}

	/** Only calls that run here count towards recycling. Otherwise a call that moves between starting threads would use them up. */
	protected movedAway(call: PoolCall): PoolCall {
		if (this.quota !== NO_QUOTA) this.quota += 1;
		return call;
	}

	protected begun(call: PoolCall): void {
		this.backlog -= call.estimate;
		this.waiting -= 1;
		if (call.key === undefined) this.movable -= 1;
		if (this.#holding.size > 0 && call.hasHeld !== true) this.#holding.delete(call);
	}

	/** Called when the task has begun and awaits something. */
	protected suspended(call: PoolCall): void {
		this.begun(call);
		call.phase = "started";
		call.onSuspended?.();
	}

	protected gone(call: PoolCall): void {
		call.lane = undefined;
		if (call.phase === "sent") this.begun(call);
		if (call.key !== undefined) {
			this.keyed -= 1;
			return;
		}
		this.inFlight -= 1;
		if (this.#holding.size > 0) this.#holding.delete(call);
		if (this.#resting.size > 0 && this.#resting.delete(call)) return;
		this.underWay -= 1;
		this.#ofFunction[call.target]! -= 1;
	}

	/** Called with what a task tells of itself after it has begun. */
	protected hears(call: PoolCall, news: number): void {
		if (call.key !== undefined) return;
		if (news === TaskNews.holds) {
			call.hasHeld = true;
			this.memory.pace(call.target, true);
			this.#holding.add(call);
		} else if (news === TaskNews.releases) this.#holding.delete(call);
		else this.#rests(call, news === TaskNews.rests);
	}

	/** Called when a task begins to wait for something of Skein, and when it goes on. */
	#rests(call: PoolCall, rests: boolean): void {
		if (rests === this.#resting.has(call)) return;
		if (rests) this.#resting.add(call);
		else this.#resting.delete(call);
		this.underWay += rests ? -1 : 1;
		this.#ofFunction[call.target]! += rests ? -1 : 1;
	}
}

/** Tells a thread that the result of a call is to stay on this node. */
export const wishToKeep = ({ id }: PoolCall): Frame => bareFrame(FrameKind.abort, id, AbortMode.keep);
