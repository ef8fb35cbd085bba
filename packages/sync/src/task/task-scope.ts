/**
 * Tasks that end together with the block that started them.
 *
 * S1 When the block ends, normally or with an error, every task that still runs is aborted, and the scope waits until
 *    all have stopped.
 * S2 No error is lost: if nobody awaited a failed task, the scope rejects with its error, unless the block itself has
 *    thrown.
 */
import { isSkeinError, listenForAbort, SkeinError } from "@skein/kernel";
import { type Waiting, WaitQueue } from "../wait-queue.js";
import { CancellationToken } from "./cancellation-token.js";
import { LocalTask, type Work } from "./local-task.js";

/**
 * Structured concurrency: tasks that cannot outlive the block that started them. When the block ends, running tasks are
 * aborted and awaited. The error of a task that nobody awaited rejects the scope.
 */
export class TaskScope implements AsyncDisposable {
	readonly #token: CancellationToken;
	readonly #tasks = new Set<LocalTask<unknown>>();
	/** Each ends something that runs elsewhere. */
	readonly #ends = new Set<() => PromiseLike<unknown>>();
	/** Tasks that ended with an error of their own. They may still be awaited. */
	readonly #failed = new Map<LocalTask<unknown>, unknown>();
	#isOver = false;

	/** Creates a scope for `await using`. Its tasks are also aborted when `signal` fires. */
	constructor({ signal }: Waiting = {}) {
		this.#token = new CancellationToken(signal);
	}

	/** Fires when the block ends, or when the signal that was given to the scope fires. */
	get signal(): AbortSignal {
		return this.#token.signal;
	}

	/**
	 * Starts `work` in this thread. If it returns a `JoinHandle`, as `() => spawnFn(count, text)` does, that task is
	 * aborted with the scope, too, on whatever node it runs.
	 * @throws SKEIN_SYNC_CLOSED after the block has ended
	 */
	spawn<T>(work: Work<T>): LocalTask<T> {
		this.#checkOpen();
		const task = new LocalTask(work);
		const abort = (): void => task.abort(this.signal.reason);
		if (this.signal.aborted) abort();
		else listenForAbort(this.signal, abort);
		this.#tasks.add(task);
		void task.settled().then((end) => {
			this.#tasks.delete(task);
			this.signal.removeEventListener("abort", abort);
			if (end.status === "rejected" && !isSkeinError(end.reason, "SKEIN_TASK_CANCELLED"))
				this.#failed.set(task, end.reason);
		});
		return task;
	}

	/**
	 * Ties a `JoinHandle`, a process or another disposable to the scope, which disposes of it when it ends.
	 * @example const run = scope.own(spawnProcess("ffmpeg", args));
	 */
	own<T extends AsyncDisposable>(owned: T): T;
	/**
	 * Ties any resource to the scope, which calls `end` with it when it ends.
	 * @example const room = scope.own(spawnActor(Room, "lobby"), stopActor);
	 */
	own<T>(owned: T, end: (owned: T) => PromiseLike<unknown>): T;
	own<T>(owned: T, end?: (owned: T) => PromiseLike<unknown>): T {
		this.#checkOpen();
		this.#ends.add(() => (end === undefined ? (owned as AsyncDisposable)[Symbol.asyncDispose]() : end(owned)));
		return owned;
	}

	/** Waits until all tasks of the scope have stopped, including those that are started in the meantime. It aborts none. */
	async join(): Promise<void> {
		while (this.#tasks.size > 0) await Promise.all([...this.#tasks].map((task) => task.settled()));
		this.#throwUnobserved();
	}

	/** Ends the scope: aborts its tasks, ends what it owns, and waits for both. */
	async [Symbol.asyncDispose](): Promise<void> {
		this.#isOver = true;
		this.#token.cancel(new SkeinError("SKEIN_TASK_CANCELLED", "the task's scope has exited"));
		const running = [...this.#tasks].map((task) => task.settled());
		const ends = await Promise.allSettled([...this.#ends].map(async (end) => end()));
		await Promise.all(running);
		this.#throwUnobserved();
		for (const end of ends) if (end.status === "rejected") throw end.reason;
	}

	#throwUnobserved(): void {
		for (const [task, error] of this.#failed) {
			if (task.isAwaited) continue;
			this.#failed.clear();
			throw error;
		}
	}

	#checkOpen(): void {
		if (this.#isOver) throw new SkeinError("SKEIN_SYNC_CLOSED", "the scope has exited and accepts no more tasks");
	}
}

/**
 * Runs `block` with a `TaskScope`. When the block ends, tasks that are still running are aborted. Resolves with the
 * block's result once all of them have stopped.
 *
 * @example
 * const pages = await taskScope(async (scope) => {
 *   const first = scope.spawn((signal) => fetch(a, { signal }));
 *   const second = scope.spawn(() => spawnFn(render, b));
 *   return [await first, await second];
 * });
 */
export async function taskScope<T>(block: (scope: TaskScope) => T | PromiseLike<T>, waiting?: Waiting): Promise<T> {
	const scope = new TaskScope(waiting);
	let result: T;
	try {
		result = await block(scope);
	} catch (error) {
		await scope[Symbol.asyncDispose]().catch(() => undefined);
		throw error;
	}
	await scope[Symbol.asyncDispose]();
	return result;
}

/** Tracks a group of tasks, so that a graceful shutdown can wait for all of them. It retains no results. */
export class TaskTracker {
	readonly #waiting = new WaitQueue();
	#running = 0;
	#isClosed = false;

	/** Starts `work` and counts it until it has stopped. This also works after `close()`. */
	spawn<T>(work: Work<T>): LocalTask<T> {
		const task = new LocalTask(work);
		const token = this.token();
		void task.settled().then(() => token[Symbol.dispose]());
		return task;
	}

	/** Counts as a running task until it is disposed. */
	token(): Disposable {
		this.#running += 1;
		let isHeld = true;
		return {
			[Symbol.dispose]: () => {
				if (!isHeld) return;
				isHeld = false;
				this.#running -= 1;
				this.#check();
			},
		};
	}

	/** Resolves when the tracker is closed and no task runs. */
	wait(waiting?: Waiting): Promise<void> {
		return this.#isClosed && this.isEmpty() ? Promise.resolve() : this.#waiting.wait(undefined, waiting);
	}

	/** From now on `wait()` can resolve. Returns false if the tracker was closed already. */
	close(): boolean {
		const changed = !this.#isClosed;
		this.#isClosed = true;
		this.#check();
		return changed;
	}

	/** Undoes `close()`. Returns false if the tracker was already open. */
	reopen(): boolean {
		const changed = this.#isClosed;
		this.#isClosed = false;
		return changed;
	}

	/** Whether the tracker is closed. */
	isClosed(): boolean {
		return this.#isClosed;
	}

	/** The number of running tasks and held tokens. */
	len(): number {
		return this.#running;
	}

	/** Whether `len()` is 0. */
	isEmpty(): boolean {
		return this.#running === 0;
	}

	#check(): void {
		if (this.#isClosed && this.isEmpty()) this.#waiting.serveAll();
	}
}
