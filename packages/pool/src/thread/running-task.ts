/**
 * One call while it runs in a thread, as the task itself sees it.
 *
 * The current task is stored in AsyncLocalStorage, so it follows the task across awaits. The AbortController is created
 * only when the task reads its signal. Most tasks never do, and creating one would cost more than the call itself.
 */
import {
	bareFrame,
	CHUNK_STREAM,
	type Clock,
	type Fence,
	type Frame,
	FrameKind,
	formatTaskId,
	frameRemaining,
	frameTarget,
	globalSlot,
	isReportOrLog,
	KEPT_STREAM,
	NO_CALL,
	type ResourceAmounts,
	SkeinError,
	TaskEvent,
} from "@skein/kernel";
import { itemsFrame } from "../stream/lossy-sender.js";
import { type Output, TaskReporter } from "../stream/task-logs.js";
import { hasContext, inContext } from "./call-context.js";
import { followExitCodeReset, reportExitCode, reportedExitCode } from "./program-state.js";
import type { RunTimer } from "./run-timer.js";
import type { DirectOrigin, TaskHost, TaskIdentity } from "./task-host.js";
import { createOutput, type OutputMemory } from "./task-outputs.js";
import type { TaskPrograms } from "./task-programs.js";
import type { CurrentTask, OutputType, RunningStreams, TaskOwner } from "./task-roles.js";
import { TaskStore } from "./task-store.js";
import type { TaskWaits, WorkTime } from "./task-waits.js";

/** The global is a getter, which each task would call. */
const { process } = globalThis;
const NONE: readonly number[] = Object.freeze([]);
const NOTHING: ResourceAmounts = Object.freeze({});

export class RunningTask implements CurrentTask {
	#identity: TaskIdentity;
	readonly #host: TaskHost<RunningTask>;
	aborted = false;
	gpus = NONE;
	/** Undefined if the call is not an attempt at a durable run. */
	fence: Fence | undefined = undefined;
	/** Set only for an attempt with a time limit. */
	declare workTime: WorkTime | undefined;
	/** The promise of the function. This and the next five are set only for attempts. */
	declare result: PromiseLike<unknown> | undefined;
	declare isSuspended: true | undefined;
	/** The task that has begun the function which this one continues. */
	declare first: RunningTask | undefined;
	/** The latest task that has continued the function of this one. The function's code belongs to it. */
	declare next: RunningTask | undefined;
	/** Called when the signal fires. */
	declare interrupted: (() => void) | undefined;
	/** Returns the signal of the running step, if that has one of its own. */
	declare stepSignal: (() => AbortSignal | undefined) | undefined;
	/** Set if a durable run needs the whole result of this call. */
	declare isForRun: true | undefined;
	/** Set if a shutdown has interrupted such a call of this task. Then its own outcome does not count either. */
	declare hasInterruptedCall: true | undefined;
	/** Called in the async context that has made that call. Returns true if the code there must not get the error. */
	declare hidesInterruption: (() => boolean) | undefined;
	/** Set when the function has read `signal`. */
	declare isSignalTaken: true | undefined;
	/** Set only if the call has a `runTimeout`. */
	declare runTimer: RunTimer | undefined;
	/** Set once the task has an array from `output`. @internal */
	declare outputs: OutputMemory[] | undefined;
	/** @internal Set if its call names one. */
	declare tenant: string | undefined;
	/** Set only for a chunk of a map with several items. Returns what `currentTask()` is for the running item. */
	declare chunk: { itemTask(): CurrentTask } | undefined;
	/** Set only for a chunk of a map: how often its item was attempted in earlier calls. */
	declare earlierAttempts: number | undefined;
	/** Called when the task is over. Set only for an attempt, and for a chunk. */
	declare ended: (() => void) | undefined;
	/** Set for clean-up on a stopping node that has no other: why calls that need the scheduler fail. Successors have it, too. */
	declare unschedulable: string | undefined;
	/** Set while the task of a direct call runs. */
	direct: DirectOrigin<RunningTask> | undefined = undefined;
	/** Its calls in flight that the node would not abort with it. */
	children: { position: number; abort(): void }[] | undefined = undefined;
	/** The resources of the node that the call holds. Set only for calls to services, because nothing else needs it. */
	amounts: ResourceAmounts = NOTHING;
	/** Gets errors that the task causes after it has ended. Undefined if nobody wants them. */
	heir: TaskOwner | undefined = undefined;
	/** Called when the function has ended, before its call completes. What it throws is the error of the call. */
	ending: ((hasFailed: boolean, error: unknown) => Promise<void>) | undefined = undefined;
	/**
	 * Called with each response of the caller to `tellOfKept`, to a chunk, or to a message in a ring. The frame is valid only until this returns.
	 */
	answered: ((frame: Frame) => void) | undefined = undefined;
	/** Settles when the arguments were read. Undefined if they were there at once, and after the task has started. */
	reading: Promise<unknown> | undefined = undefined;
	/** Undefined if no stream belongs to the call. */
	streams: RunningStreams | undefined = undefined;
	/** The trace that the frame of the call named. Undefined if the call is not traced. */
	trace: Uint8Array | undefined = undefined;
	/** What the caller had in the program's `AsyncLocalStorage` instances. Undefined if it had nothing there. */
	context: readonly unknown[] | undefined = undefined;
	#reporter: TaskReporter | undefined = undefined;
	#isHolding = false;
	#controller: AbortController | undefined;
	/** The reason of the signal, after the node has announced that it is about to end. */
	#hurried: SkeinError | undefined = undefined;
	/** The child processes that the task has started. Undefined if there are none. */
	programs: TaskPrograms | undefined = undefined;
	/** Undefined if the task has never waited for a Skein operation. */
	waits: TaskWaits | undefined = undefined;
	/** When this is true, another task may already have the same id. */
	isOver = false;
	/** When the task was abandoned (its call settled while its function still ran), by the thread's clock. Otherwise undefined. */
	leftAt: number | undefined = undefined;

	constructor(host: TaskHost<RunningTask>, identity: TaskIdentity) {
		this.#identity = identity;
		this.#host = host;
		if (reportedExitCode !== 0) followExitCodeReset();
	}

	get node(): string {
		return this.#host.node;
	}

	get id(): string {
		return formatTaskId(this.#identity.origin, this.#identity.sequence);
	}

	get attempt(): number {
		return this.fence?.attempt ?? this.#identity.attempt + (this.earlierAttempts ?? 0);
	}

	get fencingToken(): number | undefined {
		return this.fence?.token;
	}

	get deadline(): number | undefined {
		return this.#identity.remaining === 0 ? undefined : this.#identity.remaining;
	}

	/** The milliseconds that are left at `now`. Infinity without a deadline. */
	left(now: number): number {
		return (this.#identity.remaining || Number.POSITIVE_INFINITY) - (now - this.#identity.since);
	}

	get call(): number {
		return this.#identity.call;
	}

	/** The id under which the node knows this task, or the nearest one with which it is aborted. NO_CALL if there is none. */
	get root(): number {
		let task: RunningTask | undefined = this;
		while (task?.direct !== undefined) task = task.direct.parent;
		return task === undefined || task.#host.isDirect || (task !== this && task.isOver) ? NO_CALL : task.call;
	}

	get function(): string {
		return this.#identity.function;
	}

	/** The owner of the task, if it does not run in a worker thread of a node. */
	get owner(): unknown {
		return this.#host.owner;
	}

	/** @internal It is not a field, because programs log their task. */
	get host(): TaskHost<RunningTask> {
		return this.#host;
	}

	/** @internal The origin of the thread that has made the call. */
	get callerOrigin(): number {
		return this.#identity.origin;
	}

	get signal(): AbortSignal {
		this.isSignalTaken = true;
		return this.stepSignal?.() ?? this.ownSignal;
	}

	get ownSignal(): AbortSignal {
		this.#controller ??= new AbortController();
		if (this.aborted || this.#hurried !== undefined) this.#controller.abort(this.#hurried ?? reason());
		return this.#controller.signal;
	}

	/** Whether the signal has fired, or would have. */
	get isInterrupted(): boolean {
		return this.aborted || this.#hurried !== undefined;
	}

	get thread(): number | undefined {
		return this.#host.origin;
	}

	/** The clock of its thread. */
	get clock(): Clock {
		return this.#host.clock;
	}

	report(progress: unknown): void {
		if (!(this.next ?? this).isOver) (this.next ?? this).#openReporter().report(progress);
	}

	log(...data: unknown[]): void {
		this.enter(() => console.log(...data));
	}

	output<T extends ArrayBufferView>(Type: OutputType<T>, length: number, options?: { readonly zeroed?: boolean }): T {
		// Tasks with their own local values run in a test, where no real I/O may start.
		const isLent = !this.isOver && this.#host.localValues === undefined;
		if (isLent) this.outputs ??= [];
		// A message does not name the tenant of its actor.
		const tenant = options?.zeroed === false && this.heir === undefined ? (this.tenant ?? "") : undefined;
		return createOutput(Type, length, isLent ? this.outputs : undefined, tenant);
	}

	/** Reports to the caller where the result is, or that a kept result among the arguments is lost. */
	tellOfKept(message: Uint8Array): void {
		this.#host.send(itemsFrame(this.call, KEPT_STREAM, [message]));
	}

	/**
	 * Reports to the node whether the task holds large values. While it does, its thread gets no other call of the
	 * function.
	 */
	holds(isHolding: boolean): void {
		if (isHolding === this.#isHolding) return;
		this.#isHolding = isHolding;
		const event = isHolding ? TaskEvent.holds : TaskEvent.releases;
		if (!this.isOver) this.#host.send(bareFrame(FrameKind.started, this.call, event));
	}

	/** For work that starts later than the end of this task: it has no deadline, and is not a call. */
	successor(): RunningTask {
		const task = new RunningTask(this.#host, this.deadline ? { ...this.#identity, remaining: 0 } : this.#identity);
		task.isOver = true;
		task.context = this.context;
		if (this.unschedulable !== undefined) task.unschedulable = this.unschedulable;
		return task;
	}

	/**
	 * Runs `body` in a successor, so that its calls have no deadline and are not aborted with this task. They keep the trace and the context.
	 * @param isSynchronous true if nothing that `body` starts makes calls later, which saves an async context
	 */
	detached<T>(body: () => T, isSynchronous = false): T {
		const task = this.successor();
		task.heir = this.heir;
		task.trace = this.trace;
		return isSynchronous ? currentTaskStore.runAtOnce(task, body) : currentTaskStore.run(task, body);
	}

	/**
	 * Declares that work without a call continues for at most `limit` milliseconds. If it blocks its thread after that, the node ends the thread, as for
	 * a function whose call has settled. Call the returned function when the work is done.
	 */
	goesOn(limit: number): () => void {
		this.leftAt = this.clock.now() + limit;
		// The time in queues does not count for this work, nor for the calls that it makes.
		if (this.left(this.leftAt) < 0) this.#identity = { ...this.#identity, remaining: limit, since: this.clock.now() };
		this.#host.countLeft(1);
		return () => this.#host.countLeft(-1);
	}

	/** Runs `body` as a part of the task. */
	enter<T>(body: () => T): T {
		if (this.#host.asksAtOnce) return currentTaskStore.runAtOnce(this, body);
		// The code that calls this may belong to another task.
		return currentTaskStore.run(this, hasContext() ? () => inContext(this.context, body) : body);
	}

	/** Called with an error of the task that nobody caught. Returns false if the task has ended. */
	fail(error: unknown): boolean {
		if (this.isOver) return false;
		this.#host.fail(this, error);
		return true;
	}

	/** Ends the call of a durable run with `reason`. Its function stays in memory, and its signal does not fire. */
	suspend(reason: unknown): void {
		if (this.isOver) return;
		this.isSuspended = true;
		this.ending = undefined;
		this.workTime?.close();
		this.#host.suspend(this, reason);
	}

	/** Takes over the function of a suspended task, with its signal and its fencing token. */
	resume(last: RunningTask): void {
		const first = last.first ?? last;
		first.#controller ??= new AbortController();
		this.#controller = first.#controller;
		this.fence = first.fence;
		this.programs = last.programs;
		this.first = first;
		first.next = this;
	}

	/** From now on the caller gets what the task writes. */
	openLogs(): void {
		this.#openReporter().openLogs(this.#identity.since);
	}

	/** Called with output of the task. Returns false if the caller does not want it. */
	write(output: Output, chunk: string | Uint8Array): boolean {
		return this.#reporter?.write(output, chunk) ?? false;
	}

	/** Called with each frame from the caller that belongs to a stream of the call. */
	receive(frame: Frame): void {
		const stream = frameTarget(frame.view, frame.start);
		if (stream === KEPT_STREAM || stream === CHUNK_STREAM) this.answered?.(frame);
		else if (isReportOrLog(stream)) this.#reporter?.grant(stream, frameRemaining(frame.view, frame.start));
		else this.streams?.receive(frame);
	}

	/** Called when the task has ended, before its call completes. */
	end(): void {
		if (process.exitCode !== undefined) reportExitCode(this.function);
		this.isOver = true;
		this.ended?.();
		if (this.outputs !== undefined) for (const memory of this.outputs.splice(0)) memory.release();
		this.#reporter?.end();
		this.streams?.close();
		this.programs?.onTaskEnd(this.aborted, this.direct !== undefined);
		this.direct = undefined;
	}

	#openReporter(): TaskReporter {
		this.#reporter ??= new TaskReporter(this.call, this.#host.clock, this.#host.send);
		return this.#reporter;
	}

	/** Fires the signal. The task may still finish what it does. */
	hurry(): void {
		this.#hurried ??= new SkeinError("SKEIN_TASK_CANCELLED", "the task's node is shutting down");
		this.#controller?.abort(this.#hurried);
		this.interrupted?.();
	}

	/**
	 * Whether the task failed with this error only because its node was about to end. `fetch` throws the reason of a signal itself.
	 * Timers, files and streams of Node throw an `AbortError`, and other code gives the reason as the cause.
	 */
	wasHurried(error: unknown): boolean {
		if (this.#hurried === undefined || !(error instanceof Error)) return false;
		return error === this.#hurried || error.cause === this.#hurried || error.name === "AbortError";
	}

	abort(): void {
		if (this.aborted) return;
		this.aborted = true;
		this.#controller?.abort(reason());
		this.interrupted?.();
		this.streams?.abort();
		if (!this.isOver) for (const child of this.children?.slice() ?? []) child.abort();
		this.heir?.stopping?.();
		this.programs?.stop();
		if (this.isOver) this.programs?.kill();
	}
}

const reason = (): SkeinError => new SkeinError("SKEIN_TASK_CANCELLED", "the task was aborted by its caller");

/** All copies of this package share this store. */
export const currentTaskStore: TaskStore<RunningTask> = globalSlot("skein.current-task", () => new TaskStore());
