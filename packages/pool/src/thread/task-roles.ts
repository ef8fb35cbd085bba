/** A running task as its function sees it, and what others attach to it. */
import type { Frame } from "@skein/kernel";

/** The context of a running task. `currentTask()` returns it. */
export interface CurrentTask {
	/** The id of the task. The handle of the call has the same one. */
	readonly id: string;
	/** The name of the node that runs the task. */
	readonly node: string;
	/**
	 * Fires when the task is aborted, and shortly before its node shuts down. In a shutdown, a returned value still counts as the
	 * result, so stop with `signal.throwIfAborted()`.
	 */
	readonly signal: AbortSignal;
	/** How many milliseconds were left when the task arrived. Undefined without a deadline. */
	readonly deadline: number | undefined;
	/** 0 for the first attempt. */
	readonly attempt: number;
	/**
	 * Of two attempts at one durable run, the later one has the greater token. A database that refuses a smaller token
	 * than it has seen is therefore protected from an earlier attempt that was believed lost. Undefined for other
	 * calls.
	 */
	readonly fencingToken: number | undefined;
	/** Indexes of the GPUs that the task holds; empty when it asked for none. */
	readonly gpus: readonly number[];
	/**
	 * Reports progress to the caller, who reads it from `handle.progress`. The report may be any sendable value of at
	 * most 4 KiB. This never waits, and reports that nobody reads may be dropped.
	 *
	 * @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT
	 */
	report(progress: unknown): void;
	/**
	 * Works like `console.log`, but the output always belongs to this task. Use it in code that cannot know which task
	 * it runs for, such as a listener that several tasks share. If the task was spawned with `place().withLogs()`, the
	 * output goes to the caller's `handle.logs`. Otherwise it is printed here.
	 */
	log(...data: unknown[]): void;
	/**
	 * Returns a zero-filled typed array for a large result. If the function returns it and the caller uses `keep()`, it
	 * becomes the kept result without a copy, and its memory is reused after that result is freed. This needs Linux, the
	 * package `koffi` and more than 1 MiB. Otherwise the array has ordinary memory.
	 *
	 * Writes after the task has ended change no result. The array may be a part of a larger `SharedArrayBuffer`, so mind its
	 * `byteOffset`.
	 *
	 * @param length the number of elements
	 * @param options `zeroed: false` is faster, for a function that writes every element. The array may then start with the
	 * contents of an earlier such array of the same tenant. Default: true.
	 * @throws SKEIN_CONFIG_INVALID if `Type` is not a typed array class, or `length` is not an integer of at least 0
	 * @example const out = currentTask().output(Float64Array, values.length);
	 */
	output<T extends ArrayBufferView>(Type: OutputType<T>, length: number, options?: { readonly zeroed?: boolean }): T;
}

/** A typed array class, such as `Float64Array`. */
export interface OutputType<T> {
	/** The size of one element. */
	readonly BYTES_PER_ELEMENT: number;
	/** Creates a view of `length` elements. */
	new (buffer: ArrayBuffer, byteOffset: number, length: number): T;
}

/** Something that a task works for and that outlives the task, for example an actor. */
export interface TaskOwner {
	/** @internal False once it has ended. */
	readonly isAlive: boolean;
	/** Called with an error that the task caused after it had ended, and that nobody caught. */
	inherit(error: unknown): void;
	/** Called when the task was asked to stop. */
	stopping?(): void;
	/** @internal Called when the task, or code that it has left behind, makes a call. */
	onCall?(): void;
	/** @internal True for a keyed actor. */
	readonly isKeyed?: boolean;
}

/** The streams of a task. */
export interface RunningStreams {
	/** Called with each frame from the caller. */
	receive(frame: Frame): void;
	abort(): void;
	/** Called when the task has ended. */
	close(): void;
}
