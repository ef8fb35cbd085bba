/** Distinguishes functions that return a value from those that return a stream. */

/** An async iterable, or an iterator, which a plain `function*` returns. */
export type Streamed<T, R> = AsyncIterable<T, R, never> | IterableIterator<T, R, never>;

/** A function that returns a stream cannot be used with `spawnFn`. */
export type ReturnsValue<R> = [Awaited<R>] extends [never]
	? unknown
	: Awaited<R> extends Streamed<unknown, unknown>
		? { readonly "a function that gives a stream is called with spawnStream": never }
		: unknown;
