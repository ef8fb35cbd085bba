/** Each thread has these hooks, through which one package learns what happens in another that it may not import. */
import { globalSlot } from "./global-slots.js";

/**
 * This hook notifies the thread when a task begins to wait for something of Skein, such as a call, a channel, a lock or a
 * sleep, and when it resumes. Meanwhile it does not count as one of the tasks that may be in flight.
 */
export interface WaitWatch {
	/**
	 * Called when the current task begins to wait. The result, if there is one, is called when it resumes. Returns undefined where the
	 * number of tasks has no limit.
	 */
	begin: (() => (() => void) | undefined) | undefined;
	/** Called in place of the function of a durable run, which is `body`. */
	attempt?: (task: object, body: () => unknown) => unknown;
	/** Called when a durable run makes a call. The result, if there is one, is called when that call has ended. */
	call?: (abort: () => void) => (() => void) | undefined;
	/** Called with the id of the function when a durable run makes a call that is not idempotent. */
	effect?: (id: string) => void;
	/** The live set of open waits of the durable run whose code calls this. Undefined in a step, and outside of runs. */
	durableWaits?: () => ReadonlySet<unknown> | undefined;
	/** Lets a new thread take the next calls, while this one finishes its tasks. Absent if tasks run in the main thread. */
	replaceThread?: () => void;
	/** The tasks of this thread that await something. Absent if tasks run in the main thread. */
	openTasks?: () => object[];
}

export const waitWatch: WaitWatch = globalSlot("skein.wait-watch", () => ({ begin: undefined }));

/**
 * This hook lets `checkpoint()` notice an abort that the thread's event loop has not read yet. The code that runs
 * tasks in this thread sets `look`.
 */
export interface CheckpointWatch {
	/** Throws when the current task was aborted. Undefined where no tasks run. */
	look: (() => void) | undefined;
}

export const checkpointWatch: CheckpointWatch = globalSlot("skein.checkpoint", () => ({ look: undefined }));

/**
 * Throws if the current task was aborted or has passed its deadline, even in a synchronous loop that never yields. Call
 * it in each iteration of a long loop. It takes a few nanoseconds, and does nothing outside a task.
 *
 * @throws SKEIN_TASK_CANCELLED
 * @example for (const point of points) { checkpoint(); sum += weigh(point); }
 */
export function checkpoint(): void {
	checkpointWatch.look?.();
}

/** A call, as its caller has it. */
export interface WatchedCall {
	readonly id: string;
	readonly entry: { readonly id: string; readonly service?: string | undefined };
	readonly plan: { readonly background: boolean; readonly overrides?: { readonly fence?: unknown } | undefined };
	readonly promise: Promise<unknown> | undefined;
	readonly status: string;
	readonly value: unknown;
	readonly detached: boolean;
	awaited: boolean;
}

export interface WatchedPermit {
	readonly lost: AbortSignal | undefined;
	numPermits(): number;
}

/** A message that has arrived at an instance of an actor. */
export interface WatchedMessage {
	readonly cell: { readonly id: string; readonly name: string; readonly of: unknown; readonly timers: number };
	/** Undefined for an actor that is not keyed. */
	readonly key: string | undefined;
	readonly hasState: boolean;
	readonly method: string;
	/** Undefined if they have not all arrived yet. */
	readonly args: readonly unknown[] | undefined;
	readonly kind: "call" | "tell" | "stream";
	readonly isReentrant: boolean;
}

type Method = (...args: unknown[]) => unknown;

/** This hook lets `explore` see the calls, locks and messages of the code that it runs. In programs it stays empty. */
export const exploreWatch: {
	spawned: ((call: WatchedCall) => void) | undefined;
	/** @param lock the name of a lock of the cluster, or the semaphore itself */
	locks: ((lock: string | object, permit: Promise<WatchedPermit>) => void) | undefined;
	/** Returns what is called in place of the method when the message begins. */
	arrives: ((message: WatchedMessage, method: Method) => Method) | undefined;
	/**
	 * Set while an instance of an actor's class is created whose states are saved only in memory. It is another object
	 * for each.
	 */
	model: object | undefined;
} = { spawned: undefined, locks: undefined, arrives: undefined, model: undefined };

/** The spans of one call on the side of its caller. */
export interface CallSpan {
	readonly trace: Uint8Array;
	/** Called when a node has got the call. */
	entered(node: string, attempt: number): void;
	ended(status: string, error: string | undefined): void;
}

interface WorkSpan {
	readonly name: string;
	readonly attributes: Readonly<Record<string, string | number>>;
	readonly within: Uint8Array | undefined;
}

export interface CallTracer {
	/**
	 * The trace of the span in which calls are made now. Returns undefined if there is none. Calls are then not
	 * traced.
	 */
	current(): Uint8Array | undefined;
	/** Called when a call is made within the span of this trace. */
	spawns(id: string, within: Uint8Array): CallSpan;
	/**
	 * Called when a node runs a call. Returns a new trace of the same length, and a function that must get the
	 * outcome.
	 */
	runs(id: string, node: string, within: Uint8Array): { readonly trace: Uint8Array; ended(status: string): void };
	/** Runs `body`. The spans that it creates belong to this trace. */
	inside<T>(trace: Uint8Array, body: () => T): T;
	/** Runs work that is not a call in a span of its own. Without `within`, the span begins a new trace. */
	around<T>(span: WorkSpan, work: () => Promise<T>): Promise<T>;
}

/**
 * Connects calls with the spans of a tracer. The core packages use a tracer in a few cases. A program that traces
 * nothing only pays for reading one field.
 *
 * A *trace* is the section of a frame with the span that a call belongs to, in the format of W3C.
 */
export const callTracing: {
	tracer: CallTracer | undefined;
	/** The names of the services whose calls get no spans. */
	untraced?: Set<string>;
} = globalSlot("skein.call-tracing", () => ({
	tracer: undefined,
}));
