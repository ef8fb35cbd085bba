/** Lets a consumer that starts late, such as an upload, announce itself to a source that drops data while nobody reads. */
import type { Clock } from "./contract/clock.js";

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

/** The consumers in this thread that have not begun to read. */
const starting = new Set<Promise<void>>();
const START_TIMEOUT_MS = 10_000;

/**
 * For an input that may hide such a source, as a generator does. Reading ahead would not do: if the consumer then failed to
 * start, its caller could not use the input again. Returns the function to call when it reads, or has failed.
 */
export function announceConsumer(): () => void {
	let onStarted = (): void => undefined;
	const started = new Promise<void>((resolve) => {
		onStarted = resolve;
	});
	starting.add(started);
	void started.then(() => starting.delete(started));
	return onStarted;
}

/** A source awaits this before it parts with its first chunk. Returns undefined if no consumer is starting. */
export function consumersStarted(clock: Clock): Promise<void> | undefined {
	if (starting.size === 0) return undefined;
	return new Promise((resolve) => {
		const timer = clock.schedule(START_TIMEOUT_MS, resolve);
		void Promise.all(starting).then(() => {
			timer.cancel();
			resolve();
		});
	});
}
