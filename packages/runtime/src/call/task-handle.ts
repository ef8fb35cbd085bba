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

export type Outcome<T> =
	| { readonly status: "ok"; readonly value: T }
	| { readonly status: "threw"; readonly error: unknown }
	| { readonly status: "cancelled" }
	| { readonly status: "lost"; readonly mayHaveRun: boolean };

/** Aborts a task. It does not keep the task's result in memory. */
export interface AbortHandle {
	readonly id: string;
	abort(reason?: unknown): void;
	isFinished(): boolean;
}

export interface JoinHandle<T> extends PromiseLike<T>, AsyncDisposable {
	readonly id: string;
	/** Known once the task is placed. */
	readonly node: string | undefined;
	/**
	 * `pending` until a node has the task. Then `running`, even if it still waits for a thread there. At the end, how
	 * the task ended.
	 */
	readonly status: TaskStatus;
	readonly catch: Promise<T>["catch"];
	finally(onFinally?: (() => void) | null): Promise<T>;
	/**
	 * The reports of the task (`currentTask().report(…)`), in order. They end when the task ends, whatever its outcome.
	 * They can be read once. If nobody reads them, some hundred are kept, and of those that are still at the task, the
	 * last ones.
	 */
	readonly progress: AsyncIterableIterator<unknown>;
	/**
	 * What the task writes with `console` and to `process.stdout` and `stderr`, in order. The entries end when the task
	 * ends, whatever its outcome. They can be read once. Writing never waits for a reader: if nobody reads the entries,
	 * some hundred are kept, the first and the last ones, and `dropped` says how many are missing between them.
	 * @throws SKEIN_TASK_LOGS if the task was spawned without `place().withLogs()`
	 */
	readonly logs: AsyncIterableIterator<LogEntry>;
	/** Never rejects. */
	outcome(): Promise<Outcome<T>>;
	/**
	 * Asks the task to stop: its signal fires. A task that has not started never runs. Idempotent. It does nothing
	 * after the task has ended.
	 */
	abort(reason?: unknown): void;
	abortHandle(): AbortHandle;
	isFinished(): boolean;
	/**
	 * Ends the thread that runs the task, on whatever node, for a loop that ignores its signal. Other tasks in that
	 * thread are lost.
	 */
	kill(): void;
	/**
	 * Lets the task go on after whoever spawned it has ended: when the task that made it is aborted, or when this
	 * process or its link ends. Then nobody gets its result. A deadline still applies, and is measured here.
	 * Idempotent. It does nothing after the task has ended.
	 */
	detach(): void;
	/**
	 * Leaves the result where it is made. The returned value can be an argument of other calls at once: they start when it
	 * is ready, and prefer the node that has it. Only `value()` fetches it. If the call fails, its error is that of all
	 * calls that need the result. Awaiting the handle itself fetches the result, too. If the node of the result is lost,
	 * an `idempotent` function computes it again.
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
		// `await` and `then` read this property, which shows that somebody will handle the outcome of the call. It must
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
			() => failureOf(this.#call),
		);
	}

	abort(_reason?: unknown): void {
		if (this.isFinished() || this.#call.abortAsked) return;
		this.#owner.abort(this.#call);
	}

	abortHandle(): AbortHandle {
		return { id: this.id, abort: (reason) => this.abort(reason), isFinished: () => this.isFinished() };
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
			// biome-ignore lint/suspicious/noThenProperty: a handle is a promise
			Object.defineProperty(this, "then", { value: thenOf(call.kept, () => super.then()) });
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

/** How the call ended if it has no result. */
function failureOf({ status, value }: SpawnedCall): Outcome<never> {
	if (status === "cancelled") return { status };
	if (status === "lost") return { status, mayHaveRun: (value as JoinError).mayHaveRun };
	return { status: "threw", error: value };
}

/** The `then` of a handle whose result was kept. It fetches the result only for those who want it. */
const thenOf =
	(kept: KeptCall, end: () => Promise<unknown>): Promise<unknown>["then"] =>
	(onValue, onError) =>
		(typeof onValue === "function" ? kept.shared.value() : end()).then(onValue, onError);

/** Returns a function that makes such a call again and keeps its result. It does not refer to the first call. */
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
