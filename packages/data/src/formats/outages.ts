/** Lets a dataset outlast a restart of a store or node. Opening a file does not retry, because its address may be wrong. */
import { backoff, type Clock, isSkeinError, keepAliveUntil, realClock, untilAborted, wait } from "@skein/kernel";

const MAX_RETRIES = 5;

interface OutageOptions {
	readonly signal: AbortSignal;
	readonly clock?: Clock;
	/** Whether the source has responded before. Default: true. */
	readonly isKnown?: () => boolean;
}

/** Retries with exponential backoff, for 31 s in all. A damaged file has the same code, but no `retryIn`. */
export async function retryOutages<T>(
	work: () => Promise<T>,
	{ signal, clock = realClock, isKnown = () => true }: OutageOptions,
): Promise<T> {
	for (let retries = 0; ; retries += 1) {
		try {
			return await work();
		} catch (error) {
			const isOutage = isSkeinError(error, "SKEIN_FILES_SOURCE") && error.details.retryIn !== undefined;
			if (!isOutage || !isKnown() || retries === MAX_RETRIES || signal.aborted) throw error;
			await keepAliveUntil(Promise.race([wait(clock, backoff(retries, 1_000, 16_000)), untilAborted(signal)]));
		}
	}
}
