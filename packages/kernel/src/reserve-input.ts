/** Lets a consumer that starts late, such as an upload, announce itself to a source that drops data while nobody reads. */

/** The method of such a source. It applies backpressure until the reservation is released. */
export const RESERVE: unique symbol = Symbol.for("skein.reserve");

/** What the consumer reads in place of the source, and the function that ends the reservation. */
export type ReservedInput<T> = readonly [input: T, release: () => void];

/** Has no effect on other values. */
export const reserveInput = <T>(input: T): ReservedInput<T | AsyncIterable<Buffer>> =>
	(input as { [RESERVE]?(): ReservedInput<AsyncIterable<Buffer>> } | undefined)?.[RESERVE]?.() ?? [
		input,
		() => undefined,
	];
