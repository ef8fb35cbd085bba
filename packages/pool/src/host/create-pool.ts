/**
 * The pool gives each call to the channel with the least work, and keeps the other calls in a queue.
 *
 * A channel gets about ten milliseconds of estimated work in advance (P1). So short calls are sent in large batches, and
 * threads have work while this thread is busy. Calls that wait in one channel while another is idle move there (P3). The
 * threads start with the first call.
 *
 * This file connects the parts: `OpenCalls`, `QueuedCalls`, `ChannelBalancer`, `CallStealer`, `ChannelSupervisor` and `OverdueTasks`.
 *
 * P1  a channel is given a call only while its backlog is under MAX_BACKLOG_US and fewer than MAX_CALLS_PER_CHANNEL calls run
 *     in it. An asynchronous function also has an adaptive limit in each channel (`AdaptiveLimits`).
 * P2  every submitted call completes exactly once.
 * P3  a call that no thread has started is never delayed by a busy thread while another one is idle: the idle thread
 *     gets half of the calls that the busy one has not started, as far as it has concurrency slots for their tasks.
 * P4  a call that no thread has started is not lost with its thread but goes to another one. The exceptions are a call
 *     that more than MAX_REQUEUES threads have lost in this way, and frames that were posted outside the ring.
 * P5  if a thread could not import a module, the next call imports it again in another thread. The first thread ends
 *     when the calls that it runs have ended. A thread that ends while it imports a module counts as not able to import
 *     it.
 * P6  a thread in which calls fail that work in others gets fewer calls, not more (`FailingRunners`).
 * P7  the call of a task that ignores a request to stop completes at the end of its grace period, and its thread is
 *     replaced if the task blocks it (`OverdueTasks`).
 * P8  the calls of a thread that was ended complete within EXIT_TIMEOUT_MS, even if native code still holds it.
 */
import { failureFrame } from "@skein/codec";
import {
	AbortMode,
	bareFrame,
	type Clock,
	drawOrigin,
	type Frame,
	FrameKind,
	frameKind,
	frameRemaining,
	type Pool,
	type PoolCall,
	type PoolOwner,
	type PoolStats,
	type Random,
	SkeinError,
	type ThreadState,
} from "@skein/kernel";
import { WorkEstimate } from "../work-estimate.js";
import { type AskThreads, askThreads } from "./ask-threads.js";
import { CallStealer } from "./call-stealer.js";
import { ChannelBalancer } from "./channel-balancer.js";
import { ChannelFailures } from "./channel-failures.js";
import { ChannelSupervisor, type SupervisorOptions } from "./channel-supervisor.js";
import { poolOfKey } from "./keyed-calls.js";
import { OpenCalls } from "./open-calls.js";
import { type OverdueOwner, OverdueTasks } from "./overdue-tasks.js";
import { MAX_BACKLOG_US } from "./pick-channel.js";
import { QueuedCalls } from "./queued-calls.js";
import { countUnconfirmedTells, readIdleStamp } from "./thread-tells.js";
import { WorkerChannel } from "./worker-channel.js";

export interface PoolOptions extends SupervisorOptions {
	/** The clock of `runTimeout`. Default: `clock`. */
	readonly callClock?: Clock;
	readonly random: Random;
	/** Whether load and memory decide how many tasks a thread starts, where no number is set (`AdaptiveLimits`, `MemoryLimits`). */
	readonly adaptsLimits?: boolean;
	/** The setting `pool.replaceBlocked`. */
	readonly replaceBlocked?: boolean | undefined;
	/** @internal Asks blocked threads which task they run. The default leaves out those that respond late. */
	readonly askThreads?: AskThreads;
	/** Called after each batch of replies from a thread, before the promises that they settled run their callbacks. */
	readonly afterReplies?: () => void;
}

export interface WorkerPool extends Pool {
	/** A view of the pool for the calls with this key. They run in one thread, in order (`KeyedCalls`). */
	of(key: number): Pool;
	/** @internal The thread that runs the calls of each key below the number of threads. */
	threadsByKey(): readonly (ThreadState | undefined)[];
	/** @internal Keys without calls leave a thread that they share, if another one is free. */
	separateKeys(): void;
	/** @internal The number of tells of its threads that have neither arrived nor failed. Blocked threads count, too. */
	countUnconfirmedTells(): number;
	/** @internal Two readings are equal only if no thread had a direct call, a tell or an unread frame in between. */
	readIdleStamp(): number;
	/** All pending calls, including those with a key. */
	open(): readonly PoolCall[];
	/** Closes the channels and sends no replies, as if the process was killed. Only simulated nodes need this. */
	abandon(): void;
}

export function createPool(options: PoolOptions, owner: PoolOwner): WorkerPool {
	return new ThreadPool(options, owner);
}

/** The pool caches the result of `of` for keys below this one. */
const MAX_CACHED_KEYS = 256;

class ThreadPool implements WorkerPool {
	readonly #options: PoolOptions;
	readonly #owner: PoolOwner;
	readonly #calls: OpenCalls;
	readonly #queued: QueuedCalls;
	readonly #estimate = new WorkEstimate(MAX_BACKLOG_US);
	readonly #failures: ChannelFailures<WorkerChannel>;
	readonly #stealer: CallStealer;
	readonly #balancer: ChannelBalancer;
	readonly #channels: ChannelSupervisor;
	readonly #overdue: OverdueTasks<WorkerChannel>;
	readonly #keyed: Pool[] = [];
	#completed = 0;
	#closed: SkeinError | undefined;

	constructor(options: PoolOptions, owner: PoolOwner) {
		const { clock } = options;
		this.#options = options;
		this.#owner = owner;
		const failures = new ChannelFailures<WorkerChannel>(clock);
		const refuse = (call: PoolCall): boolean => failures.imports.size > 0 && this.#refuse(call);
		const queued = new QueuedCalls({ ...options, failing: failures.channels, estimate: this.#estimate, refuse });
		const calls = new OpenCalls(
			{ dequeue: (call) => queued.forget(call), onStopped: (call) => this.#overdue.onResponse(call) },
			options.callClock ?? clock,
		);
		this.#failures = failures;
		this.#queued = queued;
		this.#calls = calls;
		const isBusy = (): boolean => calls.table.size > 0;
		this.#stealer = new CallStealer({ owner, queued, clock: options.callClock ?? clock, isBusy });
		this.#channels = new ChannelSupervisor(options, {
			owner,
			calls,
			queued,
			failures,
			createChannel: () => this.#createChannel(),
			completed: () => this.#completed,
			pumpSoon: () => this.#balancer.pumpSoon(),
		});
		this.#balancer = new ChannelBalancer({
			stealer: this.#stealer,
			queued,
			failing: failures.channels,
			clock,
			replaced: this.#channels.leaving.channels,
			isBusy,
			recycle: () => this.#channels.recycler?.check(),
		});
		const overdue: OverdueOwner<WorkerChannel> = {
			channels: () => this.#channels.all(),
			release: (call) => calls.release(call),
			calls: () => calls.table.values(),
			end: (channel, call) => this.#channels.terminate(channel, call, "blocked it past the grace period"),
			replaceBlocked: options.replaceBlocked,
		};
		this.#overdue = new OverdueTasks(overdue, clock, options.askThreads ?? askThreads);
	}

	submit(call: PoolCall, frame: Frame): void {
		call.id = this.#calls.table.add(call);
		if (this.#closed !== undefined) {
			this.#calls.respond(call, failureFrame(FrameKind.refused, this.#closed, call.id));
			return;
		}
		if (this.#failures.imports.size > 0 && this.#refuse(call)) return;
		if (this.#channels.host === undefined) this.#channels.start();
		// On the main thread, nothing can be read while a call runs.
		if (this.#options.openHere === undefined) this.#balancer.watch.start();
		this.#queued.submit(call, frame);
	}

	takeBack(call: PoolCall): boolean {
		const wasSent = call.phase === "sent";
		if (!this.#calls.cancel(call)) return false;
		// Queued calls may be waiting for the capacity that is now free, and no reply may arrive that would start them.
		if (wasSent) this.#balancer.pumpSoon();
		return true;
	}

	frameOf(call: PoolCall): Frame | undefined {
		if (call.phase === "queued") return this.#queued.frameOf(call);
		return (call.channel as WorkerChannel | undefined)?.unstarted.frameOf(call);
	}

	abort(call: PoolCall, grace: number = Number.POSITIVE_INFINITY): void {
		call.aborted = true;
		if (this.takeBack(call)) return;
		if (call.phase !== "sent" && call.phase !== "started") return;
		(call.channel as WorkerChannel).send(bareFrame(FrameKind.abort, call.id));
		this.#overdue.onAbortRequested(call, grace);
	}

	hurry(call: PoolCall): void {
		call.channel?.send(bareFrame(FrameKind.abort, call.id, AbortMode.hurry));
	}

	kill(call: PoolCall): void {
		call.aborted = true;
		// The main thread cannot be terminated, so its task is abandoned.
		if (this.#options.openHere !== undefined) this.abort(call, 0);
		else if (!this.takeBack(call) && call.channel !== undefined)
			this.#channels.terminate(call.channel as WorkerChannel, call, "was killed");
	}

	async warmUp(targets: readonly number[]): Promise<void> {
		if (this.#closed !== undefined) throw this.#closed;
		if (this.#options.threads === 0) return;
		if (this.#channels.host === undefined) this.#channels.start();
		await this.#channels.warmUp.add(targets);
	}

	calls(): readonly PoolCall[] {
		return this.#calls.table.values().filter(({ key, isReleased }) => key === undefined && isReleased !== true);
	}

	of(key: number): Pool {
		// Many calls have the same few keys.
		if (key >= MAX_CACHED_KEYS) return poolOfKey(this, key);
		this.#keyed[key] ??= poolOfKey(this, key);
		return this.#keyed[key];
	}

	reviewNested(): void {
		this.#stealer.check();
	}

	threadsByKey(): readonly (ThreadState | undefined)[] {
		return this.#queued.keyed.channels();
	}

	separateKeys(): void {
		this.#queued.keyed.separate(() => this.open());
	}

	countUnconfirmedTells(): number {
		return countUnconfirmedTells(this.#channels.all());
	}

	readIdleStamp(): number {
		return readIdleStamp(this.#channels.all());
	}

	stats(): PoolStats {
		const queued = this.#queued.size;
		return {
			threads: this.#options.threads,
			queued,
			running: this.#calls.table.size - queued,
			completed: this.#completed,
			threadsLost: this.#channels.threadsLost,
			messages: this.#channels.messages,
		};
	}

	async close(): Promise<void> {
		if (this.#closed !== undefined) return;
		this.#closed = new SkeinError("SKEIN_RUNTIME_CLOSED", "the thread pool was closed before the call finished");
		this.#balancer.watch.stop();
		this.#overdue.stop();
		await this.#channels.close(this.#closed);
	}

	open(): readonly PoolCall[] {
		return this.#calls.table.values();
	}

	abandon(): void {
		this.#balancer.watch.stop();
		this.#overdue.stop();
		this.#channels.abandon();
	}

	#createChannel(): WorkerChannel {
		const { table, runTimeouts } = this.#calls;
		return new WorkerChannel(drawOrigin(this.#options.random), this.#options.openHere !== undefined, {
			memory: this.#queued.memory,
			adaptive: this.#queued.adaptive,
			runTimeouts,
			function: (index) => this.#owner.function(index),
			classModules: this.#owner.classModules ?? new Set(),
			find: (id) => table.get(id),
			take: (id) => table.delete(id),
			onResponse: (channel, call, reply) => this.#onResponse(channel, call, reply),
			channels: () => this.#channels.all(),
			onUpcall: (origin, frame) => this.#stealer.onUpcall(origin, frame),
			onPreloaded: (channel, reply) => this.#channels.onPreloaded(channel, reply),
			onSpent: (channel, isStale) => this.#channels.onSpent(channel, isStale),
			onTurn: (channel) => this.#onTurn(channel),
			beforeSkip: () => this.#queued.flush(),
		});
	}

	#onTurn(channel: WorkerChannel): void {
		this.#options.afterReplies?.();
		const { leaving } = this.#channels;
		if (leaving.channels.size > 0) leaving.check(channel);
		if (channel.ring.left > 0 || channel.ring.watchAfter > 0) this.#overdue.watch();
		this.#balancer.onTurn(channel);
	}

	#onResponse(channel: WorkerChannel, call: PoolCall, reply: Frame): void {
		call.phase = "done";
		this.#completed += 1;
		if (call.aborted === true) this.#overdue.onResponse(call);
		if (this.#calls.runTimeouts.timers.size > 0) this.#calls.runTimeouts.clear(call);
		const { memory } = this.#queued;
		const isPaced = memory.of[call.target]?.isPaced === true;
		if (isPaced && call.hasHeld !== true && frameKind(reply.view, reply.start) === FrameKind.ok)
			memory.pace(call.target, false);
		const microseconds = frameRemaining(reply.view, reply.start);
		if (microseconds > 0) this.#estimate.learn(call.target, microseconds);
		if (!this.#failures.note(channel, call.target, reply)) return;
		// Actors have a call with a key as long as they live, and their messages must continue to reach them.
		if (call.key !== undefined && channel.keyed === 0) this.#queued.keyed.leave(channel);
		this.#channels.replace(channel);
		channel.redefine(call.target);
	}

	/** Returns false if a thread may try to import the module of the call's function. */
	#refuse(call: PoolCall): boolean {
		const failure = this.#failures.imports.findReply(call.target);
		if (failure !== undefined) this.#calls.respond(call, failure);
		return failure !== undefined;
	}
}
