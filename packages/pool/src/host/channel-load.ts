/** Tracks the load of one thread, so that the pool can choose among threads. */
import { AbortMode, bareFrame, type Frame, FrameKind, type PoolCall, TaskEvent } from "@skein/kernel";
import type { MemoryLimits } from "./memory-limits.js";
import { NO_QUOTA } from "./recycler.js";

/** The backlog that stands for the nested calls which stay in a thread. */
const NESTED_WORK_US = 2_000;

export class ChannelLoad {
	/** Estimated work that waits in the thread, in microseconds (L2). */
	backlog = 0;
	/** The number of calls without a key in the thread. */
	inFlight = 0;
	/** How many of these hold a concurrency slot, or will as soon as the thread starts them. */
	active = 0;
	/** The number of calls with a key. */
	keyed = 0;
	/** The number of calls that were sent and that the thread was not seen to start. */
	waiting = 0;
	/** How many of these may move to another thread. */
	movable = 0;
	/** How many more calls without a key the thread takes before it is recycled. */
	quota: number = NO_QUOTA;
	/** True if the thread was last seen with nested calls that have stayed in it. */
	hasNestedWork = false;
	/** Tasks that wait for a Skein operation. They have released their concurrency slots. */
	readonly #waitingTasks = new Set<PoolCall>();
	/** The same as `active`, by the index of the function. */
	readonly #ofFunction: number[] = [];
	protected readonly memory: MemoryLimits;
	/** Tasks that hold large values now, and calls of such functions that have not started. */
	readonly #holding = new Set<PoolCall>();

	constructor(memory: MemoryLimits) {
		this.memory = memory;
	}

	get isIdle(): boolean {
		return this.waiting === 0 && !this.hasNestedWork;
	}

	setNestedWork(hasWork: boolean): void {
		if (hasWork !== this.hasNestedWork) this.backlog += hasWork ? NESTED_WORK_US : -NESTED_WORK_US;
		this.hasNestedWork = hasWork;
	}

	/** How many tasks of the function hold a concurrency slot, or will. */
	activeOf(target: number): number {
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
			this.active += 1;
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

	/** Called when the task has started and awaits something. */
	protected suspended(call: PoolCall): void {
		this.begun(call);
		call.phase = "started";
		call.onSuspended?.();
	}

	protected gone(call: PoolCall): void {
		call.channel = undefined;
		if (call.phase === "sent") this.begun(call);
		if (call.key !== undefined) {
			this.keyed -= 1;
			return;
		}
		this.inFlight -= 1;
		if (this.#holding.size > 0) this.#holding.delete(call);
		if (this.#waitingTasks.size > 0 && this.#waitingTasks.delete(call)) return;
		this.active -= 1;
		this.#ofFunction[call.target]! -= 1;
	}

	/** Called with each status update of a started task. */
	protected onTaskUpdate(call: PoolCall, event: number): void {
		if (call.key !== undefined) return;
		if (event === TaskEvent.holds) {
			call.hasHeld = true;
			this.memory.pace(call.target, true);
			this.#holding.add(call);
		} else if (event === TaskEvent.releases) this.#holding.delete(call);
		else this.#setWaiting(call, event === TaskEvent.waits);
	}

	/** Called when a task starts to wait for a Skein operation, and when it resumes. */
	#setWaiting(call: PoolCall, isWaiting: boolean): void {
		if (isWaiting === this.#waitingTasks.has(call)) return;
		if (isWaiting) this.#waitingTasks.add(call);
		else this.#waitingTasks.delete(call);
		this.active += isWaiting ? -1 : 1;
		this.#ofFunction[call.target]! += isWaiting ? -1 : 1;
	}
}

/** Encodes the request to keep the result of a call on this node. */
export const encodeKeepRequest = ({ id }: PoolCall): Frame => bareFrame(FrameKind.abort, id, AbortMode.keep);
