/**
 * A thread starts many calls from one callback. So what a task puts into an `AsyncLocalStorage` with `enterWith`, before its first
 * await, would stay there for the next calls: they would run as another user, or in another call's transaction.
 *
 * A scope of its own for each call would slow down all calls, so the instances that were entered are reset instead.
 */
import { AsyncLocalStorage, type AsyncResource } from "node:async_hooks";
import { currentTaskStore } from "./running-task.js";

/** The instances that were entered since the last reset. */
export const enteredStores = new Set<AsyncLocalStorage<unknown>>();

const { enterWith } = AsyncLocalStorage.prototype;
let outsideTasks: ReturnType<typeof AsyncLocalStorage.snapshot>;

/** Call this once in a worker thread, before its first task. */
export function watchEnteredStores(): void {
	outsideTasks = AsyncLocalStorage.snapshot();
	// `run` calls `enterWith`, and the store of tasks needs no reset.
	currentTaskStore.enterWith = enterWith;
	AsyncLocalStorage.prototype.enterWith = function (value) {
		enteredStores.add(this);
		enterWith.call(this, value);
	};
}

/** Call this when a task's code has returned to the thread's loop. The task's own continuations keep their values. */
export function resetEnteredStores(): void {
	for (const store of enteredStores) {
		// An instance may have a `defaultValue`.
		const initial = outsideTasks(() => store.getStore());
		if (store.getStore() !== initial) enterWith.call(store, initial);
	}
	enteredStores.clear();
}

/** Call this when an item of a chunk has returned. The next item gets the values of `start`, which include the context of the call. */
export function restoreEnteredStores(start: AsyncResource): void {
	for (const store of enteredStores) {
		const initial = start.runInAsyncScope(store.getStore, store);
		if (store.getStore() !== initial) enterWith.call(store, initial);
	}
}
