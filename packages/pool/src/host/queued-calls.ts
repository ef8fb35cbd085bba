/**
 * The calls of a pool that have not been sent to a thread. There are three kinds of queues: for calls that any thread may run, for calls
 * with a key (`KeyedCalls`), and for functions with a low concurrency limit (`LimitedCalls`).
 *
 * A call that an adaptive limit holds back stays first in its queue, so that calls start in order. The wait is short unless the threads
 * are busy, and then the calls after it could not run either.
 */
import type { Clock, FailingRunners, Frame, PoolCall } from "@skein/kernel";
import type { WorkEstimate } from "../work-estimate.js";
import { AdaptiveLimits, isExempt } from "./adaptive-limits.js";
import { CallQueue, enterQueue, leaveQueue } from "./call-queue.js";
import { KeyedCalls, type SendQueued } from "./keyed-calls.js";
import { LimitedCalls } from "./limited-calls.js";
import { MemoryLimits, waitLong } from "./memory-limits.js";
import { MAX_CALLS_PER_CHANNEL, pickChannel } from "./pick-channel.js";
import { NO_QUOTA } from "./recycler.js";
import type { WorkerChannel } from "./worker-channel.js";

/** The `tasks` value of a call whose function uses much memory, or has large kept results. `MemoryLimits` decides its limit. */
const BY_MEMORY = Number.POSITIVE_INFINITY;

/** A workflow waits this long for the thread that has it in memory, before another one replays it. */
const THREAD_AFFINITY_MS = 1_000;

export interface QueuedCallsOptions {
	readonly threads: number;
	/** How many tasks may be in flight in a channel. */
	readonly tasks?: number | undefined;
	readonly adaptsLimits?: boolean;
	readonly clock: Clock;
	readonly failing: FailingRunners<WorkerChannel>;
	/** The expected microseconds of each function. */
	readonly estimate: WorkEstimate;
	/** Completes a call whose module cannot be imported now. Returns false if a thread may try it. */
	refuse(call: PoolCall): boolean;
}

export class QueuedCalls {
	readonly keyed: KeyedCalls;
	/** The channels that accept new calls. The pool mutates the list. */
	channels: readonly WorkerChannel[] = [];
	readonly limit: number;
	readonly memory: MemoryLimits;
	readonly adaptive: AdaptiveLimits | undefined;
	readonly #plain = new CallQueue();
	readonly #limited: LimitedCalls;
	readonly #options: QueuedCallsOptions;
	#isFlushing = false;

	constructor(options: QueuedCallsOptions) {
		const { threads, tasks = MAX_CALLS_PER_CHANNEL, clock } = options;
		this.memory = new MemoryLimits(options.adaptsLimits === true);
		this.adaptive = options.adaptsLimits === true ? new AdaptiveLimits(clock) : undefined;
		this.limit = tasks;
		this.keyed = new KeyedCalls(threads, clock, () => this.channels, this.#send);
		this.#limited = new LimitedCalls(clock, (call, frame) => this.#pickAmongFew(call, frame), this.#send);
		this.#options = options;
	}

	get size(): number {
		return this.#plain.size + this.keyed.queued + this.#limited.queued;
	}

	/** True if a new call without options would wait behind others. */
	get hasBacklog(): boolean {
		return this.#plain.size > 0;
	}

	/** Gives the call to a thread, or queues it until there is capacity. */
	submit(call: PoolCall, frame: Frame): void {
		const { estimate, failing, clock } = this.#options;
		call.estimate = estimate.of(call.target);
		if (call.key !== undefined) {
			this.keyed.submit(call, frame);
			return;
		}
		if (call.tasks !== undefined) {
			this.#limited.submit(call, frame);
			return;
		}
		const isFirst = this.#plain.size === 0;
		const limits = this.memory.of[call.target];
		const waitsLong = limits !== undefined && waitLong(limits);
		let channel: WorkerChannel | undefined;
		// Most calls have neither limits nor a preferred thread.
		if (isFirst && limits === undefined && call.thread === undefined)
			channel = pickChannel(this.channels, failing, this.limit);
		else if (isFirst && !waitsLong)
			channel = limits === undefined ? this.#pick(call) : this.#pickWithinLimits(call, frame);
		if (channel?.fits(frame) === true) channel.call(call, frame);
		else {
			enterQueue(call, frame, clock.now());
			this.#plain.push(call, frame);
			if (isFirst && waitsLong) this.pump();
		}
	}

	/** Called when a call that waits here completes. */
	forget(call: PoolCall): void {
		this.#queueOf(call).forget();
	}

	frameOf(call: PoolCall): Frame | undefined {
		return this.#queueOf(call).frameOf(call);
	}

	/** Sends the calls for which there is capacity now. */
	pump(): void {
		this.keyed.pump();
		this.#limited.pump();
		for (let call = this.#plain.peek(); call !== undefined; call = this.#plain.peek()) {
			if (this.#options.refuse(call)) {
				this.#plain.shift();
				continue;
			}
			const frame = this.#plain.frame();
			const limits = this.memory.of[call.target];
			if (limits !== undefined && waitLong(limits)) {
				call.tasks = BY_MEMORY;
				this.#plain.shift();
				this.#limited.take(call, frame);
				continue;
			}
			const channel = limits === undefined ? this.#pick(call) : this.#pickWithinLimits(call, frame);
			if (channel?.fits(frame) !== true) return;
			this.#plain.shift();
			this.#send(channel, call, frame);
		}
	}

	/** Sends calls regardless of adaptive limits. Tasks must start before a test skips the time for which they will sleep. */
	flush(): void {
		this.#isFlushing = true;
		this.pump();
		this.#isFlushing = false;
	}

	/** Requeues calls that a thread had not started, at the front. */
	putBack(calls: readonly PoolCall[], frames: readonly Frame[]): void {
		for (const [index, call] of calls.entries()) enterQueue(call, frames[index]!, this.#options.clock.now());
		const isPlain = calls.map(({ tasks }) => tasks === undefined);
		this.#plain.putBack(
			calls.filter((_, i) => isPlain[i]),
			frames.filter((_, i) => isPlain[i]),
		);
		// Each goes to the front, so the last one comes first.
		for (let i = calls.length - 1; i >= 0; i -= 1) {
			if (isPlain[i] === false) this.#queueOf(calls[i]!).putBack([calls[i]!], [frames[i]!]);
		}
	}

	/** Gives half of the calls that one thread has not started to another one, as far as the limits allow. */
	move(from: WorkerChannel, to: WorkerChannel): void {
		const capacity = Math.min(this.limit - to.active, to.quota === NO_QUOTA ? this.limit : to.quota);
		from.yieldHalf(to, capacity, ({ target, tasks = BY_MEMORY, pinnedUntil }, moved) => {
			if (pinnedUntil !== undefined && pinnedUntil > this.#options.clock.now()) return false;
			if (this.memory.of[target]?.isPaced === true && (moved > 0 || to.holds(target))) return false;
			// Of the functions with their own limits, one call moves at a time.
			if (tasks !== BY_MEMORY) return moved === 0 && to.activeOf(target) === 0;
			if (this.memory.hasCapacity(to, target, moved)) return this.adaptive?.admits(to, target, moved) ?? true;
			this.memory.requestLimit([to], target);
			return false;
		});
	}

	/** With the estimate from the time of its submission, a burst for a function that had never run would be sent one call at a time. */
	readonly #send: SendQueued = (channel, call, frame) => {
		const { estimate, clock } = this.#options;
		call.estimate = estimate.of(call.target);
		leaveQueue(call, frame, clock);
		channel.call(call, frame);
	};

	#pickAmongFew(call: PoolCall, frame: Frame): WorkerChannel | undefined {
		const { target, tasks } = call;
		const free = this.channels.filter((channel) => channel.activeOf(target) < tasks! && !channel.holds(target));
		if (tasks === BY_MEMORY) return this.#pickWithinLimits(call, frame, free);
		return this.#pick(call, free);
	}

	#pickWithinLimits(call: PoolCall, frame: Frame, channels = this.channels): WorkerChannel | undefined {
		const { target } = call;
		const { memory } = this;
		const { failing } = this.#options;
		const best = this.#pick(call, channels);
		if (best === undefined || this.#admits(best, target, frame)) return best;
		memory.requestLimit(this.channels, target);
		const free = channels.filter((channel) => channel !== best && this.#admits(channel, target, frame));
		return pickChannel(free, failing, this.limit);
	}

	/** The channel that the call prefers, if that has capacity. Otherwise the one with the least work. */
	#pick(call: PoolCall, channels = this.channels): WorkerChannel | undefined {
		const { failing, clock } = this.#options;
		const preferred =
			call.thread === undefined ? undefined : pickChannel(channelsOf(call.thread, channels), failing, this.limit);
		if (preferred === undefined) return pickChannel(channels, failing, this.limit);
		call.pinnedUntil = clock.now() + THREAD_AFFINITY_MS;
		return preferred;
	}

	#admits(channel: WorkerChannel, target: number, frame: Frame): boolean {
		const isWithinLoad = this.adaptive?.admits(channel, target) !== false || this.#isFlushing || isExempt(frame);
		return isWithinLoad && this.memory.hasCapacity(channel, target);
	}

	#queueOf({ key, tasks, target }: PoolCall): CallQueue {
		if (key !== undefined) return this.keyed.queueOf(key);
		return tasks === undefined ? this.#plain : this.#limited.queueOf(target);
	}
}

const channelsOf = (thread: number, channels: readonly WorkerChannel[]): WorkerChannel[] =>
	channels.filter(({ origin }) => origin === thread);
