/** A set of tasks whose results are taken in the order in which the tasks finish. */
import { LinkedQueue, SkeinError } from "@skein/kernel";
import { type Waiting, WaitQueue, within } from "../wait-queue.js";
import { rememberUndo } from "./branch.js";
import { LocalTask, type Work } from "./local-task.js";

interface End<T> {
	readonly id: string;
	readonly end: PromiseSettledResult<T>;
}

/**
 * A set of tasks whose results are taken in the order in which they finish. Disposing of it aborts the tasks that are
 * still running.
 */
export class JoinSet<T> implements AsyncDisposable, AsyncIterable<T> {
	readonly #running = new Set<LocalTask<T>>();
	readonly #finished = new LinkedQueue<End<T>>();
	readonly #waiting = new WaitQueue();

	/** Starts `work`. The returned task can be aborted, but its result belongs to the set. */
	spawn(work: Work<T>): LocalTask<T> {
		const task = new LocalTask(work);
		this.#running.add(task);
		void task.settled().then((end) => {
			if (!this.#running.delete(task)) return;
			this.#finished.push({ id: task.id, end });
			if (this.#running.size === 0) this.#waiting.serveAll();
			else this.#waiting.serve();
		});
		return task;
	}

	/**
	 * The result of the next task that finishes. The result is undefined if the set is empty. It rejects with the error
	 * of a task that failed.
	 */
	joinNext(waiting?: Waiting): Promise<T | undefined> {
		return this.#next(waiting, (next) => next?.[1]);
	}

	/** Like `joinNext`, with the id of the task. */
	joinNextWithId(waiting?: Waiting): Promise<[id: string, value: T] | undefined> {
		return this.#next(waiting, (next) => next);
	}

	#next<R>(options: Waiting | undefined, take: (next: [id: string, value: T] | undefined) => R): Promise<R> {
		const waiting = within(options);
		const taken: { end?: End<T> | undefined } = {};
		const next = this.#wait(waiting, taken).then(take);
		if (waiting?.signal === undefined) return next;
		return rememberUndo(next, waiting.signal, () => {
			if (taken.end !== undefined) this.#finished.unshift(taken.end);
		});
	}

	async #wait(waiting: Waiting | undefined, taken: { end?: End<T> | undefined }) {
		while (this.#finished.size === 0) {
			if (this.#running.size === 0) return undefined;
			await this.#waiting.wait(undefined, waiting);
		}
		taken.end = this.#finished.first;
		return this.#take();
	}

	/** A result that is available now. The result is undefined if no task has finished. */
	tryJoinNext(): T | undefined {
		return this.#finished.size === 0 ? undefined : this.#take()[1];
	}

	/**
	 * All results in the order in which the tasks finished. After the first error the other tasks are aborted, and the
	 * error is thrown when they have stopped.
	 */
	async joinAll(): Promise<T[]> {
		const values: T[] = [];
		try {
			for await (const value of this) values.push(value);
			return values;
		} catch (error) {
			await this.shutdown();
			throw error;
		}
	}

	/** The number of running tasks and of results that were not taken. */
	len(): number {
		return this.#running.size + this.#finished.size;
	}

	/** Whether `len()` is 0. */
	isEmpty(): boolean {
		return this.len() === 0;
	}

	/** Aborts the running tasks. Each of them still has a result, which is an error unless the task had finished first. */
	abortAll(): void {
		for (const task of this.#running)
			task.abort(new SkeinError("SKEIN_TASK_CANCELLED", "all tasks of the set were aborted"));
	}

	/** Empties the set without aborting its tasks. */
	detachAll(): void {
		this.#running.clear();
		this.#finished.clear();
		this.#waiting.serveAll();
	}

	/** Aborts the running tasks, waits until they have stopped, and empties the set. */
	async shutdown(): Promise<void> {
		this.abortAll();
		await Promise.all([...this.#running].map((task) => task.settled()));
		this.detachAll();
	}

	/** Yields the results as the tasks finish, until the set is empty. It throws the error of a failed task. */
	async *[Symbol.asyncIterator](): AsyncGenerator<T, void, undefined> {
		for (let next = await this.joinNextWithId(); next !== undefined; next = await this.joinNextWithId()) yield next[1];
	}

	/** Calls `shutdown()`. */
	[Symbol.asyncDispose](): Promise<void> {
		return this.shutdown();
	}

	#take(): [string, T] {
		const { id, end } = this.#finished.shift()!;
		if (end.status === "rejected") throw end.reason;
		return [id, end.value];
	}
}
