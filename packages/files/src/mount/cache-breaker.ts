/**
 * A circuit breaker for the disk cache of a mount. The cache needs libuv's pool, whose threads may all be waiting for this
 * mount if the program reads there itself.
 *
 * B1  if no operation finishes for the timeout, all waits end: blocks count as missing, and come from the source.
 * B2  the cache is then bypassed until those operations have finished, so that their blocks do not pile up in memory, and for
 *     `BYPASS_MS` more, so that the next reads do not stall at once.
 */
import { type Clock, scheduleResponseTimeout, type Timer } from "@skein/kernel";
import type { BlockDirectory } from "../cache/disk-cache.js";

const MAX_STALL_MS = 3_000;
const BYPASS_MS = 30_000;

export interface CacheBreakerOptions {
	readonly clock: Clock;
	/** The mount's timeout in milliseconds. */
	readonly timeout: number;
	readonly log: (message: string) => void;
}

export function withBreaker(disk: BlockDirectory, { clock, timeout, log }: CacheBreakerOptions): BlockDirectory {
	const stallMs = Math.min(timeout, MAX_STALL_MS);
	/** Each ends the wait for an operation in flight. */
	const waits = new Set<(missing: undefined) => void>();
	let timer: Timer | undefined;
	let isBypassed = false;
	const bypass = (): void => {
		isBypassed = true;
		for (const end of waits) end(undefined);
		log(
			`the disk cache has not responded for ${stallMs / 1000} s, so reads bypass it for at least ${BYPASS_MS / 1000} s. ` +
				"Its disk is slow, or Node's thread pool is full, for example with this program's own calls in the mount; " +
				"make fewer at once, or raise UV_THREADPOOL_SIZE",
		);
	};
	const resume = (): void => {
		isBypassed = false;
	};
	const resetTimer = (): void => {
		timer?.cancel();
		if (isBypassed && waits.size === 0) timer = clock.schedule(BYPASS_MS, resume);
		if (!isBypassed && waits.size > 0) timer = scheduleResponseTimeout(clock, stallMs, bypass);
	};
	const use = <T>(work: () => Promise<T>): Promise<T | undefined> =>
		new Promise((resolve, reject) => {
			const onSettled = (): void => {
				waits.delete(resolve);
				resetTimer();
			};
			work().finally(onSettled).then(resolve, reject);
			if (waits.add(resolve).size === 1) resetTimer();
		});
	const has = (key: string): boolean => !isBypassed && disk.has(key);
	return {
		limit: disk.limit,
		has,
		// A miss needs no thread of the pool, so it must not count as progress.
		find: async (key) => (has(key) ? use(() => disk.find(key)) : undefined),
		put: async (key, block) => (isBypassed ? undefined : use(() => disk.put(key, block))),
	};
}
