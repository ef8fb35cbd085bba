/** The caller's end of a task that streams. It gives the task's values in order, and then its outcome. */
import type { Explanation } from "@skein/kernel";
import type { LogEntry } from "@skein/pool/thread";
import type { AbortHandle, JoinHandle, Outcome, TaskStatus } from "../call/task-handle.js";
import type { StreamedCall } from "./streamed-call.js";

/**
 * An async iterator over the values that the task yields, to be read with `for await`. It can be read once: a second
 * loop continues where the first one ended. Values arrive in the order in which they were yielded. After them comes the
 * end or the error: the task's own error, or a `JoinError` if the task was aborted, ran out of time or was lost. A
 * stream never ends early without an error.
 *
 * Leaving a loop early (`break`, `return`, a throw) aborts the task and waits until it has stopped, including its
 * `finally` blocks.
 */
export interface StreamHandle<T, R = unknown> extends AsyncIterableIterator<T, R, undefined>, AsyncDisposable {
	/** The id of the task. */
	readonly id: string;
	/** The name of the task's node. Undefined until the task is placed. */
	readonly node: string | undefined;
	/** The status of the task, as with a `JoinHandle`. */
	readonly status: TaskStatus;
	/** Returns this handle, which is its own iterator. */
	[Symbol.asyncIterator](): StreamHandle<T, R>;
	/** Aborts the task and waits until it has stopped. Values that were not read are lost. */
	return(value?: R): Promise<IteratorResult<T, R>>;
	/** Like `return`, but then rejects with `error`. */
	throw(error?: unknown): Promise<IteratorResult<T, R>>;
	/** The reports of the task, as with a `JoinHandle`. */
	readonly progress: AsyncIterableIterator<unknown>;
	/** The logs of the task, as with a `JoinHandle`. */
	readonly logs: AsyncIterableIterator<LogEntry>;
	/** Resolves with how the task ended. It never rejects. Values that have arrived can still be read. */
	outcome(): Promise<Outcome<R>>;
	/**
	 * Asks the task to stop: its signal fires, and its generator's `return` is called. Values that have arrived can
	 * still be read, and then comes a `JoinError`.
	 */
	abort(reason?: unknown): void;
	/** Returns a handle that can only abort the task. */
	abortHandle(): AbortHandle;
	/** Whether the task has ended. There may still be values to read. */
	isFinished(): boolean;
	/** Ends the thread that runs the task, for a loop that ignores its signal. Other tasks in that thread are lost. */
	kill(): void;
	/** Says why the task runs on its node, or why it waits. */
	explain(): Explanation;
	/** Like `return`. */
	[Symbol.asyncDispose](): Promise<void>;
}

class TaskStream<T, R> implements StreamHandle<T, R> {
	readonly #call: StreamedCall;
	readonly #handle: JoinHandle<R>;

	constructor(call: StreamedCall, handle: JoinHandle<R>) {
		this.#call = call;
		this.#handle = handle;
	}

	get id(): string {
		return this.#call.id;
	}

	get node(): string | undefined {
		return this.#call.node;
	}

	get status(): TaskStatus {
		return this.#call.status;
	}

	[Symbol.asyncIterator](): this {
		return this;
	}

	next(): Promise<IteratorResult<T, R>> {
		return this.#call.inbox!.next() as Promise<IteratorResult<T, R>>;
	}

	return(value?: R): Promise<IteratorResult<T, R>> {
		return this.#call.inbox!.return(value) as Promise<IteratorResult<T, R>>;
	}

	throw(error?: unknown): Promise<IteratorResult<T, R>> {
		return this.#call.inbox!.throw(error) as Promise<IteratorResult<T, R>>;
	}

	get progress(): AsyncIterableIterator<unknown> {
		return this.#handle.progress;
	}

	get logs(): AsyncIterableIterator<LogEntry> {
		return this.#handle.logs;
	}

	outcome(): Promise<Outcome<R>> {
		return this.#handle.outcome();
	}

	abort(reason?: unknown): void {
		this.#handle.abort(reason);
	}

	abortHandle(): AbortHandle {
		return this.#handle.abortHandle();
	}

	isFinished(): boolean {
		return this.#handle.isFinished();
	}

	kill(): void {
		this.#handle.kill();
	}

	explain(): Explanation {
		return this.#handle.explain();
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.return();
	}
}

export const createStreamHandle = <T, R>(call: StreamedCall, handle: JoinHandle<R>): StreamHandle<T, R> =>
	new TaskStream<T, R>(call, handle);
