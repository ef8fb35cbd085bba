/**
 * Runs work that waits for data, and repeats it while the source is in trouble. It ends when no data has arrived for too
 * long, whatever the source does then.
 */
import { type Clock, KeepAlive, type Patience, realRandom, reconnectBackoff, type Timer, wait } from "@skein/kernel";
import { fileError, passingOf } from "./file-error.js";

export interface WaitLimit {
	readonly clock: Clock;
	/** In milliseconds without data. */
	readonly timeout: number;
	/** What the work waits for. Errors name it. */
	readonly address: string;
	/** Whether the source has answered before. Then it is waited for while nobody is there, too. Default: false. */
	readonly isKnown?: boolean;
	/** Whether the process may end while the source is in trouble. Default: false. */
	readonly inBackground?: boolean;
	/** Fires when nobody wants the data any more. */
	readonly signal?: AbortSignal | undefined;
}

/** Milliseconds between two attempts, at most. */
const MAX_DELAY_MS = 5_000;

/** @throws the last error of the source, or ETIMEDOUT if it has said nothing */
export async function withinLimit<T>(limit: WaitLimit, work: (patience: Patience) => Promise<T>): Promise<T> {
	const { clock, timeout, address, signal } = limit;
	const stop = new AbortController();
	let timer: Timer | undefined;
	let expire: (error: Error) => void = () => undefined;
	let trouble: Error | undefined;
	const expired = new Promise<never>((_, reject) => {
		expire = reject;
	});
	const end = (error: Error): void => {
		expire(error);
		stop.abort(error);
	};
	const heard = (): void => {
		timer?.cancel();
		timer = clock.schedule(timeout, () =>
			end(trouble ?? fileError("ETIMEDOUT", `${address} sent no data for ${timeout / 1000} s`)),
		);
	};
	const close = (): void => end(fileError("EIO", `${address} was closed`));
	signal?.addEventListener("abort", close, { once: true });
	heard();
	const onTrouble = (error: Error): void => {
		trouble = error;
	};
	try {
		return await Promise.race([persist(limit, { signal: stop.signal, heard }, work, onTrouble), expired]);
	} finally {
		timer?.cancel();
		signal?.removeEventListener("abort", close);
	}
}

/** Repeats the work with growing pauses. Data of an attempt that fails does not make the whole time longer. */
async function persist<T>(
	{ clock, timeout, isKnown = false, inBackground = false }: WaitLimit,
	patience: Patience,
	work: (patience: Patience) => Promise<T>,
	onTrouble: (error: Error) => void,
): Promise<T> {
	let since: number | undefined;
	for (let failures = 1; ; failures += 1) {
		try {
			return await work(patience);
		} catch (error) {
			const passing = passingOf(error);
			if (passing === undefined || (passing.isAway === true && !isKnown) || patience.signal.aborted) throw error;
			onTrouble(error as Error);
			since ??= clock.now();
			const pause = Math.max(passing.retryIn, reconnectBackoff(failures, MAX_DELAY_MS, realRandom));
			if (clock.now() + pause - since >= timeout) throw error;
			const alive = new KeepAlive();
			if (!inBackground) alive.hold();
			await wait(clock, pause);
			alive.close();
			if (patience.signal.aborted) throw error;
		}
	}
}
