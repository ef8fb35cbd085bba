/**
 * One piece of asynchronous work in this thread, with the same methods as a `JoinHandle`.
 *
 * L1 The work starts in a later microtask, so a task that is aborted in the turn in which it was created never runs.
 * L2 A task is finished only when its work has stopped. JavaScript cannot stop a function from outside: abort() fires
 *    the signal that the work got.
 * L3 If the work returns a value in spite of an abort, the task has that value.
 */
import { isSkeinError, JoinError } from "@skein/kernel";
import { startWork } from "../wait-queue.js";

/** Cancellable work: a function that gets an `AbortSignal`. A promise alone cannot be cancelled. */
export type Work<T> = (signal: AbortSignal) => T | PromiseLike<T>;

/** Anything that can be asked to stop, such as a `JoinHandle`. */
interface Stoppable {
	abort(reason?: unknown): void;
}

const isStoppable = (value: unknown): value is Stoppable =>
	typeof value === "object" && value !== null && "abort" in value && typeof value.abort === "function";

let lastId = 0;

/**
 * Asynchronous work in this thread that can be awaited and aborted, like a `JoinHandle`. Aborting is cooperative: it
 * fires the work's signal, and the task finishes only when the work has stopped.
 */
export class LocalTask<T> implements PromiseLike<T>, AsyncDisposable {
	/** Identifies the task within this thread. */
	readonly id: string;
	readonly #controller = new AbortController();
	readonly #done: Promise<T>;
	#inner: Stoppable | undefined;
	#isFinished = false;
	/** Whether some code has asked for the outcome, and will therefore handle an error. */
	isAwaited = false;

	/** Starts `work` in a later microtask. A task that is aborted before then never runs. */
	constructor(work: Work<T>) {
		if (typeof work !== "function")
			throw new TypeError("the work must be a function that takes an AbortSignal, not a promise");
		lastId += 1;
		this.id = `local-${lastId}`;
		this.#done = this.#run(work);
		// Whoever awaits the task gets its error. For tasks that nobody awaited, their set or scope reports it.
		this.#done.catch(() => undefined);
	}

	async #run(work: Work<T>): Promise<T> {
		const { signal } = this.#controller;
		try {
			await undefined;
			if (signal.aborted) throw this.#cancelled();
			const result = startWork(signal, work);
			if (isStoppable(result)) this.#inner = result;
			return await result;
		} catch (error) {
			throw signal.aborted && isOfAbort(error, signal) ? this.#cancelled() : error;
		} finally {
			this.#isFinished = true;
		}
	}

	#cancelled(): JoinError {
		const { reason } = this.#controller.signal;
		return new JoinError("SKEIN_TASK_CANCELLED", "the task was aborted", { taskId: this.id, cause: reason });
	}

	/** Fires the signal of the work. It does nothing after the task has finished. */
	abort(reason?: unknown): void {
		if (this.#isFinished || this.#controller.signal.aborted) return;
		this.#controller.abort(reason);
		this.#inner?.abort(reason);
	}

	/** Whether the work has stopped. */
	isFinished(): boolean {
		return this.#isFinished;
	}

	/** Awaits the result of the work, as with a promise. */
	// biome-ignore lint/suspicious/noThenProperty: a task is awaited like the handle of a distributed one.
	then<A = T, B = never>(
		onFulfilled?: ((value: T) => A | PromiseLike<A>) | null,
		onRejected?: ((error: unknown) => B | PromiseLike<B>) | null,
	): Promise<A | B> {
		this.isAwaited = true;
		return this.#done.then(onFulfilled, onRejected);
	}

	/** How the work ended, for code that manages the task and does not take its outcome. */
	async settled(): Promise<PromiseSettledResult<T>> {
		const [end] = await Promise.allSettled([this.#done]);
		return end;
	}

	/** Aborts the task and waits until it has stopped. */
	async [Symbol.asyncDispose](): Promise<void> {
		this.abort();
		await this.settled();
	}
}

/** Whether the work ended because of the signal, and not with an error of its own. */
const isOfAbort = (error: unknown, signal: AbortSignal): boolean =>
	error === signal.reason ||
	(error instanceof Error && error.name === "AbortError") ||
	isSkeinError(error, "SKEIN_TASK_CANCELLED");
