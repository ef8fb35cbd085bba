/**
 * The caller's end of one task, with the names that tokio uses. It is a promise, so that `await` costs no more than
 * anywhere else.
 */
import type { Explanation, JoinError } from "@skein/kernel";
import type { LogEntry } from "@skein/pool/thread";
import { KeptCall } from "../kept/kept-call.js";
import type { Shared } from "../kept/object-store.js";
import type { SharedValue } from "../kept/shared-value.js";
import type { HandleOwner } from "./outgoing-call.js";
import { SpawnedCall, type TaskStatus } from "./spawned-call.js";

export type { TaskStatus } from "./spawned-call.js";

/** How a call ended. `handle.outcome()` resolves with it instead of rejecting. */
export type Outcome<T> =
	| {
			/** The function returned. */
			readonly status: "ok";
			/** Its result. */
			readonly value: T;
	  }
	| {
			/** The function threw, the call could not be placed or sent, or its kept result could not be fetched. */
			readonly status: "threw";
			/** The function's own error, or a `SkeinError`. */
			readonly error: unknown;
	  }
	| {
			/** The call was aborted, it passed its deadline, or the runtime was shut down. */
			readonly status: "cancelled";
	  }
	| {
			/** The task's thread or node ended. */
			readonly status: "lost";
			/** False only if the task certainly never started. */
			readonly mayHaveRun: boolean;
	  };

/** Aborts a task without retaining its result in memory. `handle.abortHandle()` returns it. */
export interface AbortHandle {
	/** The id of the task. */
	readonly id: string;
	/** Asks the task to stop, like `JoinHandle.abort`. */
	abort(reason?: unknown): void;
	/** Whether the task has ended. */
	isFinished(): boolean;
}

/**
 * The handle of a spawned call. Await it for the result, or use it to abort, inspect and follow the task. Dropping a
 * handle does not stop the task.
 *
 * It settles exactly once. It rejects with the function's own error, with a `SkeinError` if the call could not be
 * placed, or with a `JoinError`: SKEIN_TASK_CANCELLED after an abort, SKEIN_TASK_DEADLINE after a timeout, and
 * SKEIN_TASK_LOST if the thread or node ended.
 *
 * @example
 * ```ts
 * import { currentTask, distributed, spawnFn } from "skein";
 * import { sleep } from "skein/sync";
 *
 * export const slow = distributed(() => sleep("1h", { signal: currentTask().signal }));
 *
 * const handle = spawnFn(slow);
 * handle.abort();
 * console.log((await handle.outcome()).status); // prints cancelled
 * ```
 */
export interface JoinHandle<T> extends PromiseLike<T>, AsyncDisposable {
	/** The id of the task, which `currentTask().id` has, too. */
	readonly id: string;
	/** The name of the task's node. Undefined until the task is placed. */
	readonly node: string | undefined;
	/**
	 * `pending` until a node has the task. Then `running`, even if it still waits for a thread there. At the end, how
	 * the task ended.
	 */
	readonly status: TaskStatus;
	/** Handles a rejection, as with a promise. */
	readonly catch: Promise<T>["catch"];
	/** Runs a callback when the handle settles, as with a promise. */
	finally(onFinally?: (() => void) | null): Promise<T>;
	/**
	 * The task's reports (`currentTask().report(…)`), in order. They can be read once, and end with the task. If nobody
	 * reads them, the first 256 and the last 64 are retained.
	 */
	readonly progress: AsyncIterableIterator<unknown>;
	/**
	 * What the task writes with `console` and to `process.stdout` and `stderr`, in order. The entries can be read once,
	 * and end with the task. Writing never waits for a reader: if nobody reads, a few hundred of the first and last
	 * entries are retained, and `dropped` counts the gap.
	 *
	 * @throws SKEIN_TASK_LOGS if the task was spawned without `place().withLogs()`
	 */
	readonly logs: AsyncIterableIterator<LogEntry>;
	/** Resolves with how the call ended. It never rejects. */
	outcome(): Promise<Outcome<T>>;
	/**
	 * Asks the task to stop: its signal fires. A task that has not started never runs. Idempotent. It does nothing
	 * after the task has ended.
	 */
	abort(reason?: unknown): void;
	/** Returns a handle that can only abort the task. */
	abortHandle(): AbortHandle;
	/** Whether the call has an outcome. */
	isFinished(): boolean;
	/**
	 * Terminates the thread that runs the task, on any node. Use it for a loop that ignores its signal. Other tasks in
	 * that thread are lost.
	 */
	kill(): void;
	/**
	 * Lets the task outlive its caller: it continues when its parent task is aborted, or when this process or its link
	 * ends. Its result is then discarded. A deadline applies as long as this process runs. Idempotent.
	 */
	detach(): void;
	/**
	 * Leaves the result on the node that computes it, and returns a reference immediately. Calls that get the reference
	 * as an argument start when the result is ready, and prefer its node. If this call fails, they fail with its error.
	 *
	 * `value()`, or awaiting this handle, fetches the result. If its node is lost, an `idempotent` function computes it
	 * again.
	 *
	 * @example const clean = spawnFn(load, "jan.csv").keep(); const rows = await spawnFn(count, clean);
	 */
	keep(): Shared<T>;
	/** Says why the task runs on its node, or why it waits. */
	explain(): Explanation;
	/** Aborts the task and waits until it has stopped. */
	[Symbol.asyncDispose](): Promise<void>;
}

/**
 * The two functions of the promise that is being created. All handles use the same executor, because a closure for each
 * one would cost more.
 */
const nothing = (): void => undefined;
let resolveNew: (value: never) => void = nothing;
let rejectNew: (error: unknown) => void = nothing;
const keepEnds = (resolve: (value: never) => void, reject: (error: unknown) => void): void => {
	resolveNew = resolve;
	rejectNew = reject;
};

class TaskHandle<T> extends Promise<T> implements JoinHandle<T> {
	static {
		// `await` and `then` read this property, which shows that the caller will handle the outcome of the call. It must
		// be the constructor of a plain promise, so that the handle is awaited directly.
		Object.defineProperty(TaskHandle.prototype, "constructor", {
			get(this: object) {
				if (!(#call in this)) return Promise;
				this.#call.awaited = true;
				// With another constructor, `await` calls `then`, which fetches the result.
				return this.#call.kept === undefined ? Promise : undefined;
			},
		});
	}

	readonly #owner: HandleOwner;
	readonly #call: SpawnedCall;

	constructor(owner: HandleOwner, call: SpawnedCall) {
		super(keepEnds);
		this.#owner = owner;
		this.#call = call;
		call.promise = this;
		call.resolve = resolveNew as (value: unknown) => void;
		call.reject = rejectNew;
		// They refer to the promise, and so to its value.
		resolveNew = rejectNew = nothing;
	}

	get id(): string {
		return this.#call.id;
	}

	get node(): string | undefined {
		return this.#call.node;
	}

	get status(): TaskStatus {
		const { status, isRunning } = this.#call;
		return status === "pending" && isRunning ? "running" : status;
	}

	get progress(): AsyncIterableIterator<unknown> {
		return this.#call.progress();
	}

	get logs(): AsyncIterableIterator<LogEntry> {
		return this.#call.logs() as AsyncIterableIterator<unknown> as AsyncIterableIterator<LogEntry>;
	}

	outcome(): Promise<Outcome<T>> {
		return this.then(
			(value): Outcome<T> => ({ status: "ok", value }),
			(error: unknown) => failureOf(this.#call, error),
		);
	}

	abort(_reason?: unknown): void {
		if (this.isFinished() || this.#call.abortAsked) return;
		this.#owner.abort(this.#call);
	}

	abortHandle(): AbortHandle {
		let handle: JoinHandle<T> | undefined = this;
		// The handle refers to the result. So the functions below must not use `this`.
		void this.#call.ended(() => {
			handle = undefined;
		});
		return { id: this.id, abort: (reason) => handle?.abort(reason), isFinished: () => handle?.isFinished() ?? true };
	}

	kill(): void {
		if (!this.isFinished()) this.#owner.kill(this.#call);
	}

	detach(): void {
		if (this.isFinished() || this.#call.extras.detached) return;
		this.#owner.detach(this.#call);
	}

	isFinished(): boolean {
		return this.#call.state === "done";
	}

	keep(): Shared<T> {
		const call = this.#call;
		if (call.kept === undefined) {
			call.kept = new KeptCall(call, this.#owner, () => spawnLike(this.#owner, call));
			const { shared } = call.kept;
			const fetch = (): Promise<unknown> => shared.value();
			fetchOnDemand(this, fetch, () => super.then());
		}
		return call.kept.shared as unknown as Shared<T>;
	}

	explain(): Explanation {
		return this.#owner.explain(this.#call);
	}

	async [Symbol.asyncDispose](): Promise<void> {
		this.abort();
		if (this.#call.kept === undefined) await this.outcome();
		else await this.#call.ended();
	}
}

/** How the call ended if it has no result, or why its kept result cannot be fetched. */
function failureOf({ status, value }: SpawnedCall, error: unknown): Outcome<never> {
	if (status === "cancelled") return { status };
	if (status === "lost") return { status, mayHaveRun: (value as JoinError).mayHaveRun };
	return { status: "threw", error: status === "ok" ? error : value };
}

/**
 * Makes a promise fetch a kept result lazily, when the value is needed. The promise that its `catch` returns does the same.
 * @param end settles with the promise, without the result
 */
function fetchOnDemand(promise: Promise<unknown>, fetch: () => Promise<unknown>, end: () => Promise<unknown>): void {
	const then = (onValue?: (value: unknown) => unknown, onError?: (error: unknown) => unknown): Promise<unknown> => {
		if (typeof onValue === "function") return fetch().then(onValue, onError);
		const caught = end().catch(onError);
		const endCaught = (): Promise<unknown> => Promise.prototype.then.call(caught);
		let fetched: Promise<unknown> | undefined;
		fetchOnDemand(caught, () => (fetched ??= end().then(() => fetch().catch(onError), endCaught)), endCaught);
		// With another constructor, `await` calls `then`.
		return Object.defineProperty(caught, "constructor", { value: undefined });
	};
	// biome-ignore lint/suspicious/noThenProperty: it is a promise
	Object.defineProperty(promise, "then", { value: then });
}

/** Returns a function that repeats such a call and keeps its result. It does not refer to the first call. */
function spawnLike(
	owner: HandleOwner,
	{ entry, plan, extras: { context } }: SpawnedCall,
): (args: readonly unknown[]) => SharedValue {
	return (args) => {
		const call = new SpawnedCall(entry, plan, owner, undefined);
		call.ownExtras().context = context;
		const result = new TaskHandle(owner, call).keep();
		owner.begin!(call as never, args);
		return result as unknown as SharedValue;
	};
}

export const createHandle = <T>(owner: HandleOwner, call: SpawnedCall): JoinHandle<T> => new TaskHandle<T>(owner, call);
