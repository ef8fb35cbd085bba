/**
 * The tasks of one thread. It starts them, runs asynchronous ones at the same time, and sends their outcomes.
 *
 * K1  the call of an aborted task completes as cancelled, once it has stopped, or when its node abandons it.
 * K2  a reply does not wait for a task that may take long (`ReplyHold`).
 * K3  a durable run gets no result that a shutdown may have cut short. Such a call completes as cancelled.
 */
import { genericCodec } from "@skein/codec/typed";
import {
	callTakesContents,
	type Frame,
	FrameKind,
	findFence,
	findPayload,
	frameAttempt,
	frameCall,
	frameOrigin,
	frameRemaining,
	frameSections,
	frameSequence,
	frameTyped,
	InFlight,
	isThenable,
	readClaim,
	readDevices,
	SkeinError,
	SUSPENDED,
} from "@skein/kernel";
import type { RegisteredFunction } from "@skein/registry";
import { WorkEstimate } from "../work-estimate.js";
import { createInvoker, invoke, invokeWithExtras, promiseWithin, type StreamEnd } from "./invoke.js";
import { discardsPartialResult } from "./partial-result.js";
import { type ReplyHold, UNKNOWN_WORK_US } from "./reply-hold.js";
import { KeptResults, type ReplyCodec, type ReplySender, ReplyWriter, TAKEN } from "./reply-writer.js";
import { currentTaskStore, RunningTask } from "./running-task.js";
import type { DirectOrigin, TaskHost } from "./task-host.js";
import { type MeasuredTasks, TaskMemory } from "./task-memory.js";
import { endOf, reportWaits } from "./task-waits.js";
import { TasksBySlot } from "./tasks-by-slot.js";
import type { PlainCall, TasksOptions } from "./tasks-options.js";

/** Half of the default limit. Further tasks report their waits, or parents could take all slots from the calls that they wait for. */
const MAX_UNREPORTED_TASKS = 2_048;

export class Tasks {
	/** When the last task started or reached its first await, by this thread's clock. */
	now = 0;
	/** Asynchronous tasks that were aborted and have not stopped. */
	readonly aborting = new Set<RunningTask>();
	/** The id of the function whose task has started last. */
	#lastStarted = "";
	readonly #tasks: number | undefined;
	readonly #functions: NonNullable<TasksOptions["functions"]>;
	readonly kept = new KeptResults();
	readonly memory = new TaskMemory();
	readonly #host: TaskHost<RunningTask>;
	/** Whether calls that read some arguments must be made as the task, because they would come from another node. */
	readonly #readsInside: boolean;
	readonly #streamEnd: StreamEnd;
	readonly #sender: ReplySender;
	readonly #hold: ReplyHold;
	readonly #replies: ReplyWriter;
	readonly #running: InFlight<RunningTask> | TasksBySlot;
	readonly #invokePlain: typeof invoke;
	readonly #estimate = new WorkEstimate(UNKNOWN_WORK_US);

	constructor({ node, streams, clock, sender, hold, owner, asksAtOnce = false, ...rest }: TasksOptions) {
		this.#tasks = rest.tasks;
		this.#functions = rest.functions ?? {};
		// Each frame of a stream wakes its reader, because the task may take long afterwards.
		const send = (frame: Frame): void => {
			sender.send(frame);
			sender.flush();
		};
		const actions = { send, fail: this.#fail.bind(this), suspend: this.#suspend.bind(this) };
		const { localValues, origin, callers, isDirect, onLeft: countLeft = () => undefined } = rest;
		this.#host = { node, origin, clock, owner, asksAtOnce, isDirect, localValues, callers, countLeft, ...actions };
		this.#readsInside = owner !== undefined || rest.isOwnThread === true;
		this.#streamEnd = { window: streams, clock, send };
		this.#running = isDirect ? new TasksBySlot() : new InFlight();
		this.#invokePlain = createInvoker(isDirect === true && !this.#readsInside);
		this.#sender = sender;
		this.#hold = hold;
		this.#replies = new ReplyWriter(sender);
	}

	/** Runs one call up to its first await. */
	start(fn: RegisteredFunction | SkeinError, target: number, frame: Frame, direct?: DirectOrigin<RunningTask>): void {
		const { view, start } = frame;
		const call = frameCall(view, start);
		if (fn instanceof SkeinError) {
			this.#replies.refused(call, fn);
			return;
		}
		this.#lastStarted = fn.id;
		const before = this.now;
		if (this.#hold.starts(this.#estimate.of(target), before)) this.#flush();
		const task = new RunningTask(this.#host, {
			call,
			function: fn.id,
			origin: frameOrigin(view, start),
			sequence: frameSequence(view, start),
			attempt: frameAttempt(view, start),
			remaining: frameRemaining(view, start),
			since: before,
		});
		if (direct !== undefined) task.direct = direct;
		if (frameSections(view, start) !== 0) {
			task.gpus = readDevices(frame);
			task.fence = findFence(frame);
			if (this.#host.owner !== undefined) task.amounts = readClaim(frame)?.amounts ?? task.amounts;
		}
		const typed = frameTyped(view, start);
		// A caller that uses the encoding of the contract gets the result in it, too.
		let codec: ReplyCodec = typed ? fn.codec : genericCodec;
		if (typed && !callTakesContents(view, start)) codec = { ...codec, needsAddresses: true };
		let result: unknown;
		try {
			if (frameSections(view, start) !== 0) result = invokeWithExtras(task, fn, frame, this.#streamEnd);
			else if (this.#readsInside)
				result = task.enter(() => invoke(task, fn, fn.codec.decodeArguments(findPayload(frame), typed)));
			else result = currentTaskStore.run(task, invoke, task, fn, fn.codec.decodeArguments(findPayload(frame), typed));
			// The `then` of a query builder starts the work, so it belongs to the task. It may also throw.
			if (isThenable(result) && !(result instanceof Promise)) result = promiseWithin(task, result);
		} catch (error) {
			this.#threw(task, error, before);
			// Otherwise each error of a burst would wake the node.
			return void this.#estimate.learn(target, (this.now - before) * 1000);
		}
		const microseconds = this.#elapsed(before);
		if (this.#returned(task, fn, result, codec, microseconds)) this.#estimate.learn(target, microseconds);
		this.#ended();
	}

	/** Like `start`. */
	startPlain(fn: RegisteredFunction, call: number, plain: PlainCall, direct: DirectOrigin<RunningTask>): void {
		const { args, origin, sequence, remaining } = plain;
		const since = this.now;
		const task = new RunningTask(this.#host, { call, function: fn.id, origin, sequence, attempt: 0, remaining, since });
		task.direct = direct;
		let result: unknown;
		try {
			result = this.#invokePlain(task, fn, args);
			if (isThenable(result) && !(result instanceof Promise)) result = promiseWithin(task, result);
		} catch (error) {
			return void this.#threw(task, error, since);
		}
		this.#returned(task, fn, result, fn.codec, this.#elapsed(since));
	}

	#threw(task: RunningTask, error: unknown, since: number): void {
		task.end();
		this.#replies.threw(task.call, error, this.#elapsed(since));
		this.#ended();
	}

	/** Returns true if the call has already completed. */
	#returned(
		task: RunningTask,
		fn: RegisteredFunction,
		result: unknown,
		codec: ReplyCodec,
		microseconds: number,
	): boolean {
		let reply: PromiseLike<unknown> | undefined;
		if (result instanceof Promise) reply = task.fence ? endOf(task, fn, result) : result;
		else if (typeof result === "object" || typeof result === "string") reply = this.kept.keep(task, result);
		if (reply === undefined) {
			task.end();
			this.#replies.ok(task.call, result, codec, microseconds);
			return true;
		}
		this.#await(task, reply, codec, microseconds);
		if (this.#host.isDirect !== true && this.#isLimited(fn)) reportWaits(task, this.#sender);
		return false;
	}

	/** Called with each frame from a caller that belongs to a stream of a call. */
	receive(frame: Frame): void {
		this.#running.get(frameCall(frame.view, frame.start))?.receive(frame);
	}

	/** The tasks that await something. */
	readonly open = (): RunningTask[] => this.#running.values();

	/** The tasks of the function that await something. */
	of(id: string): MeasuredTasks {
		const find = (): RunningTask[] => this.open().filter((task) => task.function === id);
		return { find, isShared: () => this.#lastStarted !== id || find().length < this.#running.size };
	}

	/** Returns false if the call does not run. */
	abort(call: number): boolean {
		const running = this.#running.get(call);
		if (running === undefined) return false;
		this.aborting.add(running);
		running.abort();
		return true;
	}

	/** Fires the signal of a task because its node is about to end. What the task then returns counts, except for K3. */
	hurry(call: number): void {
		this.#running.get(call)?.hurry();
	}

	/**
	 * Abandons a task that does not stop, and completes its call. The function keeps running, but nothing waits for it.
	 */
	giveUp(call: number): void {
		const running = this.#running.get(call);
		if (running === undefined) return void this.#replies.cancelWaiting(call);
		running.abort();
		this.#leave(running);
		this.#flush();
	}

	/** Called when all calls that have arrived were started, here or in other threads. */
	rest(): void {
		if (this.#running.size === 0) this.kept.clear();
	}

	/** Called when a call was withdrawn before it started. */
	withdrawn(call: number): void {
		this.kept.forget(call);
		this.#replies.bare(FrameKind.cancelled, call, 0);
	}

	/** Called when the call that was started last has something to report. */
	#ended(): void {
		if (this.#hold.ends(this.now)) this.#flush();
	}

	/** In microseconds, at least 1. */
	#elapsed(before: number): number {
		this.now = this.#host.clock.now();
		return Math.max(1, (this.now - before) * 1000);
	}

	#flush(): void {
		this.#hold.onNodeWoken(this.now);
		this.#sender.flush();
	}

	#isLimited({ id, options }: RegisteredFunction): boolean {
		if (this.#running.size > MAX_UNREPORTED_TASKS && this.#host.owner === undefined) return true;
		return this.#tasks !== undefined || options.tasks !== undefined || this.#functions[id]?.tasks !== undefined;
	}

	#await(task: RunningTask, result: PromiseLike<unknown>, codec: ReplyCodec, microseconds: number): void {
		if (this.#running.size === 0 && !this.#readsInside && !this.#host.isDirect) this.memory.begins();
		this.#running.set(task.call, task);
		if (task.reading !== undefined) this.kept.reads(task);
		if (!this.#host.isDirect) this.#replies.bare(FrameKind.started, task.call, microseconds);
		this.#settle(task, result, codec, microseconds);
	}

	#settle(task: RunningTask, result: PromiseLike<unknown>, codec: ReplyCodec, microseconds: number): void {
		result.then(
			(value) => {
				const mayBePartial = task.hasInterruptedCall || (task.isSignalTaken && discardsPartialResult(task));
				const reply = mayBePartial || task.isOver || task.aborted ? undefined : this.kept.keep(task, value);
				if (reply !== undefined) this.#settle(task, reply, codec, microseconds);
				else if (!this.#finish(task, microseconds)) return;
				else if (value === TAKEN) this.#replies.taken(task.call, microseconds);
				else if (mayBePartial) this.#replies.bare(FrameKind.cancelled, task.call, microseconds);
				else this.#replies.ok(task.call, value, codec, microseconds);
			},
			(error: unknown) => {
				if (!this.#finish(task, microseconds)) return;
				if (!task.hasInterruptedCall && !task.wasHurried(error)) this.#replies.threw(task.call, error, microseconds);
				else this.#replies.bare(FrameKind.cancelled, task.call, microseconds);
			},
		);
	}

	/**
	 * Completes the call at once, because the function may be waiting for the very thing that has failed. Whatever still
	 * runs of the task sees its signal.
	 */
	#fail(task: RunningTask, error: unknown): void {
		if (this.#leave(task)) this.#replies.threw(task.call, error, 0);
		this.#flush();
		task.abort();
	}

	#suspend(task: RunningTask, reason: unknown): void {
		if (this.#finish(task, 0)) this.#replies.threw(task.call, reason, 0, SUSPENDED);
		this.#flush();
	}

	/** Ends the task before its function has ended. Returns false if the call needs no other reply. */
	#leave(task: RunningTask): boolean {
		const needsResponse = this.#finish(task, 0);
		task.leftAt = this.#host.clock.now();
		this.#host.countLeft(1);
		return needsResponse;
	}

	/**
	 * Called when the function has ended, or does not matter any longer. Returns false if the call needs no other reply:
	 * the task was aborted and is completed here, or it was completed before.
	 */
	#finish(task: RunningTask, microseconds: number): boolean {
		if (task.isOver) {
			if (task.isSuspended !== true) this.#host.countLeft(-1);
			return false;
		}
		this.#running.delete(task.call);
		this.kept.forget(task.call);
		task.end();
		this.aborting.delete(task);
		if (task.aborted) this.#replies.bare(FrameKind.cancelled, task.call, microseconds);
		return !task.aborted;
	}
}
