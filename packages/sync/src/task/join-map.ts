/** A `JoinSet` with a key for each task. */
import { LinkedQueue, type QueueNode } from "@skein/kernel";
import { type Waiting, WaitQueue, within } from "../wait-queue.js";
import { rememberUndo } from "./branch.js";
import { LocalTask, type Work } from "./local-task.js";

interface Finished<K, T> {
	readonly key: K;
	readonly task: LocalTask<T>;
	readonly end: PromiseSettledResult<T>;
}

/** A `JoinSet` with a key for each task. Disposing of it aborts the tasks that are still running. */
export class JoinMap<K, T> implements AsyncDisposable {
	/** Running tasks, and finished ones whose results were not taken. */
	readonly #tasks = new Map<K, LocalTask<T>>();
	readonly #finished = new LinkedQueue<Finished<K, T>>();
	readonly #places = new Map<K, QueueNode<Finished<K, T>>>();
	readonly #waiting = new WaitQueue();

	/** Starts `work`. If another task has the key, that task is aborted and its result is dropped. */
	spawn(key: K, work: Work<T>): LocalTask<T> {
		this.#forget(key);
		const task = new LocalTask(work);
		this.#tasks.set(key, task);
		void task.settled().then((end) => {
			if (this.#tasks.get(key) !== task) return;
			this.#places.set(key, this.#finished.push({ key, task, end }));
			this.#waiting.serve();
		});
		return task;
	}

	/**
	 * The key and the outcome of the next task that finishes. The result is undefined if the map is empty. It does not
	 * reject, because the key would then be lost.
	 */
	joinNext(options?: Waiting): Promise<[key: K, end: PromiseSettledResult<T>] | undefined> {
		const waiting = within(options);
		let taken: Finished<K, T> | undefined;
		const next = this.#next(waiting).then((finished) => {
			taken = finished;
			return finished && ([finished.key, finished.end] as [K, PromiseSettledResult<T>]);
		});
		if (waiting?.signal === undefined) return next;
		return rememberUndo(next, waiting.signal, () => {
			if (taken === undefined || this.#tasks.has(taken.key)) return;
			this.#tasks.set(taken.key, taken.task);
			this.#places.set(taken.key, this.#finished.unshift(taken));
		});
	}

	async #next(waiting?: Waiting): Promise<Finished<K, T> | undefined> {
		while (this.#finished.size === 0) {
			if (this.#tasks.size === 0) return undefined;
			await this.#waiting.wait(undefined, waiting);
		}
		const finished = this.#finished.shift()!;
		this.#tasks.delete(finished.key);
		this.#places.delete(finished.key);
		if (this.#tasks.size === 0) this.#waiting.serveAll();
		return finished;
	}

	/** Aborts the task with this key. Returns false if there is none. */
	abort(key: K): boolean {
		const task = this.#tasks.get(key);
		task?.abort();
		return task !== undefined;
	}

	/** Aborts the tasks for whose keys `fits` returns true. */
	abortMatching(fits: (key: K) => boolean): void {
		for (const [key, task] of this.#tasks) if (fits(key)) task.abort();
	}

	/** Aborts all running tasks. `joinNext` still returns their outcomes. */
	abortAll(): void {
		for (const task of this.#tasks.values()) task.abort();
	}

	/** Whether the map has a task with this key. */
	containsKey(key: K): boolean {
		return this.#tasks.has(key);
	}

	/** The keys of the tasks in the map. */
	keys(): IterableIterator<K> {
		return this.#tasks.keys();
	}

	/** The number of running tasks and of outcomes that were not taken. */
	len(): number {
		return this.#tasks.size;
	}

	/** Whether `len()` is 0. */
	isEmpty(): boolean {
		return this.#tasks.size === 0;
	}

	/** Aborts the running tasks, waits until they have stopped, and empties the map. */
	async shutdown(): Promise<void> {
		const tasks = [...this.#tasks.values()];
		this.abortAll();
		await Promise.all(tasks.map((task) => task.settled()));
		this.#tasks.clear();
		this.#finished.clear();
		this.#places.clear();
		this.#waiting.serveAll();
	}

	/** Calls `shutdown()`. */
	[Symbol.asyncDispose](): Promise<void> {
		return this.shutdown();
	}

	#forget(key: K): void {
		const before = this.#tasks.get(key);
		if (before === undefined) return;
		before.abort();
		const place = this.#places.get(key);
		if (place !== undefined) this.#finished.remove(place);
		this.#places.delete(key);
	}
}
