/**
 * Runs a request to a source with an idle timeout, and retries it after transient errors. It fails when no data has
 * arrived for too long, even if the source ignores the abort.
 */
import {
	type Clock,
	type IdleTimer,
	KeepAlive,
	listenForAbort,
	realRandom,
	reconnectBackoff,
	scheduleResponseTimeout,
	type Timer,
	untilAborted,
	wait,
} from "@skein/kernel";
import { fileError, transientOf } from "./file-error.js";

export interface WaitLimit {
	readonly clock: Clock;
	/** The idle timeout in milliseconds. */
	readonly timeout: number;
	/** Names the source in errors. */
	readonly address: string;
	/** Whether the source has responded before. If so, it is retried even while it is unreachable. Default: false. */
	readonly isKnown?: boolean;
	/** Whether the process may exit during a backoff. Default: false. */
	readonly inBackground?: boolean;
	/** Aborts when the data is no longer needed. */
	readonly signal?: AbortSignal | undefined;
	/** How many milliseconds a request in flight may still take after the abort. Default: 0. */
	readonly grace?: number;
}

/** The upper bound of the backoff. */
const MAX_DELAY_MS = 5_000;

/** @throws the source's last error, or ETIMEDOUT if there was none */
export async function withRetries<T>(limit: WaitLimit, work: (idleTimer: IdleTimer) => Promise<T>): Promise<T> {
	const { clock, timeout, address, signal, grace = 0 } = limit;
	const closed = (): Error => fileError("EIO", `${address} was closed`, undefined, { isCancelled: true });
	if (signal?.aborted) throw closed();
	const stop = new AbortController();
	let timer: Timer | undefined;
	let expire: (error: Error) => void = () => undefined;
	let lastError: Error | undefined;
	const expired = new Promise<never>((_, reject) => {
		expire = reject;
	});
	const end = (error: Error): void => {
		expire(error);
		stop.abort(error);
	};
	const timeOut = (): void =>
		end(lastError ?? fileError("ETIMEDOUT", `${address} sent no data for ${timeout / 1000} s`));
	const resetTimer = (): void => {
		timer?.cancel();
		timer = scheduleResponseTimeout(clock, timeout, timeOut);
	};
	let graceTimer: Timer | undefined;
	const close = (): void => {
		if (grace === 0) end(closed());
		else graceTimer = clock.schedule(grace, () => end(closed()));
	};
	listenForAbort(signal, close);
	resetTimer();
	const onRetry = (error: Error): void => {
		lastError = error;
	};
	try {
		return await Promise.race([retry(limit, { signal: stop.signal, heard: resetTimer }, work, onRetry), expired]);
	} finally {
		timer?.cancel();
		graceTimer?.cancel();
		signal?.removeEventListener("abort", close);
	}
}

/** Retries with exponential backoff. Data from a failed attempt does not extend the total time for retries. */
export async function retry<T>(
	{ clock, timeout, isKnown = false, inBackground = false }: WaitLimit,
	idleTimer: IdleTimer,
	work: (idleTimer: IdleTimer) => Promise<T>,
	onRetry?: (error: Error) => void,
): Promise<T> {
	let firstFailureAt: number | undefined;
	for (let failures = 1; ; failures += 1) {
		try {
			return await work(idleTimer);
		} catch (error) {
			const transient = transientOf(error);
			if (transient === undefined || (transient.isAway === true && !isKnown) || idleTimer.signal.aborted) throw error;
			onRetry?.(error as Error);
			firstFailureAt ??= clock.now();
			const backoff = Math.max(transient.retryIn, reconnectBackoff(failures, MAX_DELAY_MS, realRandom));
			if (clock.now() + backoff - firstFailureAt >= timeout) throw error;
			const alive = new KeepAlive();
			if (!inBackground) alive.hold();
			await Promise.race([wait(clock, backoff), untilAborted(idleTimer.signal)]);
			alive.close();
			if (idleTimer.signal.aborted) throw error;
		}
	}
}
