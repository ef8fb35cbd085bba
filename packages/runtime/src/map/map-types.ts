/** What users give to `spawnMap`, and what they get. */
import type { AbortHandle, TaskStatus } from "../call/task-handle.js";
import type { ReturnsValue } from "../place/returns-value.js";
import type { Received } from "../place/stand-in.js";

/** The input of a map: an array, or any other iterable or async iterable except a string. */
export type MapInput<T> = (Iterable<T> | AsyncIterable<T>) & object;

/** A function that `spawnMap` can call with items of type `T`. Shared values among them arrive as their contents. */
export type Mappable<T, R> = ((item: NoInfer<Received<T>>) => R) & ReturnsValue<R>;

/** The options of `spawnMap`: concurrency, chunk size, order and progress. */
export interface MapOptions {
	/**
	 * The maximum number of items that are in flight at once. Default: enough to keep all threads busy, and up to 1,024 items that are
	 * waiting for something, such as the network.
	 */
	readonly concurrency?: number | undefined;
	/**
	 * How many items are sent to a thread together. A chunk is smaller if its items are large, wait for something, or take
	 * more than 100 ms together. 1 makes one call for each item. Default: as many as take about a millisecond.
	 */
	readonly chunk?: number | undefined;
	/**
	 * With `false`, `for await` and `outcomes()` deliver each result as soon as it is there. The array that `await` gives is
	 * always in the order of the items. Default `true`.
	 */
	readonly ordered?: boolean | undefined;
	/** Shows the progress on stderr: a bar on a terminal, and a few lines otherwise. Default `false`. */
	readonly progress?: boolean | undefined;
}

/** How one item of a map has ended. `index` is its position in the input, from 0. */
export type MapOutcome<T, R> = {
	/** The position of the item in the input, from 0. */
	readonly index: number;
	/** The item itself. */
	readonly item: T;
} & (
	| {
			/** The function returned. */
			readonly status: "ok";
			/** Its result. */
			readonly value: R;
			/** Absent. */
			readonly error?: undefined;
	  }
	| {
			/** The function threw, or the item was aborted or passed its deadline. */
			readonly status: "threw" | "cancelled";
			/** Absent. */
			readonly value?: undefined;
			/** The function's own error, or a `SkeinError`. */
			readonly error: unknown;
	  }
	| {
			/** The item's thread or node ended. */
			readonly status: "lost";
			/** Absent. */
			readonly value?: undefined;
			/** A `JoinError` with the code SKEIN_TASK_LOST. */
			readonly error: unknown;
			/** False only if the item certainly never started. */
			readonly mayHaveRun: boolean;
	  }
);

/**
 * A running map. Read it in one of three ways: `await` gives an array, `for await` the results one by one, and
 * `outcomes()` results and errors. Mixing them, or starting a second loop, fails with SKEIN_MAP_INVALID.
 *
 * With the first two, the first error aborts the other items and is thrown. Its message names the item, and its
 * `itemIndex` is the index. Leaving a loop early aborts the map, closes its input, and waits until its tasks have stopped.
 */
export interface MapHandle<T, R> extends PromiseLike<R[]>, AsyncIterable<R>, AbortHandle, AsyncDisposable {
	/** `ok` when every item has an outcome, even if `outcomes()` has delivered errors. */
	readonly status: Extract<TaskStatus, "running" | "ok" | "threw" | "cancelled">;
	/** Reads the results as an array and handles a rejection, as with a promise. */
	readonly catch: Promise<R[]>["catch"];
	/** Reads the results as an array and runs a callback when the map settles, as with a promise. */
	finally(onFinally?: (() => void) | null): Promise<R[]>;
	/**
	 * The outcome of each item. The map continues after errors. The loop throws only if items are left without an outcome:
	 * when the input throws, or when the map is aborted before its input was read to the end.
	 */
	outcomes(): AsyncIterableIterator<MapOutcome<T, R>>;
	/** Aborts the items in flight, starts no further ones, and closes the input. Readers get SKEIN_TASK_CANCELLED. Idempotent. */
	abort(reason?: unknown): void;
	/** Aborts the map and waits until its tasks have stopped. */
	[Symbol.asyncDispose](): Promise<void>;
}
