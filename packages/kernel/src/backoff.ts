/** How long to wait before a retry. All times are in milliseconds. */
import type { Random } from "./contract/clock.js";

/** Exponential backoff: `initial` for retry 0, then twice as long for each further one, up to `max`. */
export const backoff = (retry: number, initial: number, max: number): number =>
	// The power becomes infinite, and 0 times that is NaN.
	initial === 0 ? 0 : Math.min(max, initial * 2 ** retry);

/** Takes up to half off a delay at random, so that clients which failed together do not retry together. */
export const withJitter = (delay: number, random: Random): number => delay * (0.5 + random.next() / 2);

/**
 * The backoff before another attempt to connect: from 50 ms up to `max`, with jitter.
 * @param failures attempts in a row that failed; 0 after a working connection
 */
export const reconnectBackoff = (failures: number, max: number, random: Random): number =>
	withJitter(backoff(failures, 50, max), random);
