/** `threadLocal`: a value that each thread creates for itself. `LocalValues` owns the values. */
import { SkeinError } from "@skein/kernel";
import { findOwningValues, type LocalDefinition, type LocalValues, threadValues } from "./local-values.js";
import { currentTaskStore } from "./running-task.js";

/** A resource of which each thread has its own instance. `threadLocal` declares one. */
export interface ThreadLocal<T> extends AsyncDisposable {
	/**
	 * Returns this thread's value, and creates it at the first call. If that fails, all waiting calls reject, and the
	 * next call retries.
	 *
	 * @throws SKEIN_RUNTIME_CLOSED if the thread is ending
	 */
	get(): Promise<T>;
	/**
	 * Disposes of this thread's value, if there is one. The next `get()` creates another. Rejects with the error of
	 * `dispose`.
	 */
	close(): Promise<void>;
}

/**
 * Declares a resource of which each thread has one: a connection pool, a model, a helper process. Declare it at the top level
 * of a module.
 *
 * `create` runs outside of any task, so an abort does not end the processes that it starts, and their errors fail no task.
 * `dispose` runs when the thread or the program ends, for the newest value first. All values of a thread have 5 seconds
 * together. An error or a timeout is printed as the warning SKEIN_THREAD_LOCAL_DISPOSE. A thread that is killed disposes of nothing.
 *
 * @example
 * const db = threadLocal(() => new Pool(), (pool) => pool.end());
 * export const count = distributed(async () => (await db.get()).query("select count(*) from orders"));
 * @throws SKEIN_CONFIG_INVALID if `create` or `dispose` is not a function
 */
export function threadLocal<T>(create: () => T | PromiseLike<T>, dispose?: (value: T) => unknown): ThreadLocal<T> {
	if (typeof create !== "function" || (dispose !== undefined && typeof dispose !== "function")) {
		const message = "threadLocal(create, dispose) takes functions: threadLocal(() => new Pool(), (pool) => pool.end())";
		throw new SkeinError("SKEIN_CONFIG_INVALID", message);
	}
	const declared = {};
	Error.captureStackTrace(declared, threadLocal);
	const definition = { create, dispose, declared } as LocalDefinition;
	const close = (): Promise<void> => findLocalValues().close(definition);
	return { get: () => findLocalValues().get(definition) as Promise<T>, close, [Symbol.asyncDispose]: close };
}

/** The simulator sets this. It returns the values of the simulated machine that runs the calling code. */
export const simulatedValues: { find?: (() => LocalValues | undefined) | undefined } = {};

/** The task may come from an older copy of this package, and then has no `host`. */
const findLocalValues = (): LocalValues =>
	findOwningValues() ?? simulatedValues.find?.() ?? currentTaskStore.getStore()?.host?.localValues ?? threadValues;
