/** When a step is retried: its options, and the errors that change that. */
import { registerErrorClass } from "@skein/codec";
import {
	backoff,
	type Duration,
	type ExactTime,
	epochMillisecondsOf,
	parseDuration,
	realDate,
	realRandom,
	temporalNameOf,
	unknownOptionCheck,
	withJitter,
} from "@skein/kernel";
import { refusal } from "./refusal.js";

/** The retry policy and timeout of a step. */
export interface StepOptions {
	/**
	 * How often `body` is retried after an error. The count and the delays are stored, and survive a restart. Default: 0.
	 */
	readonly retries?: number;
	/**
	 * The delay before a retry doubles each time, starting at `from` and ending at `to`. Jitter shortens each by up to
	 * half. Default: from 1 s to 5 minutes.
	 */
	readonly backoff?: {
		/** The first delay. */
		readonly from?: Duration;
		/** The longest delay. */
		readonly to?: Duration;
	};
	/**
	 * How long one call of `body` may take. Then its signal fires, and its result is ignored. It cannot interrupt synchronous
	 * work in its thread. Default: 0, which means no limit.
	 */
	readonly timeout?: Duration;
}

/** Times are in milliseconds. */
export interface StepPolicy {
	readonly retries: number;
	readonly from: number;
	readonly to: number;
	/** 0 for none. */
	readonly timeout: number;
}

export const DEFAULT_POLICY: StepPolicy = { retries: 0, from: 1_000, to: 300_000, timeout: 0 };

/** In milliseconds: a year. */
const MAX_DELAY_MS = 366 * 24 * 3_600_000;

/**
 * An error that ends the retries of its step, and those of its run.
 * @example if (response.status === 402) throw new NonRetryableError("card declined");
 */
export class NonRetryableError extends Error {
	/** The name of the class. */
	override name = "NonRetryableError";
	/** Marks the error for a node that does not know its class. */
	readonly isNonRetryable: true = true;
}

/**
 * An error whose retry waits for the given time instead of the backoff. It uses up a retry like any other error.
 * @example if (response.status === 429) throw new RetryAfterError("rate limit", "30s");
 */
export class RetryAfterError extends Error {
	/** The name of the class. */
	override name = "RetryAfterError";
	/** The delay in milliseconds. */
	readonly retryAfterMs: number;

	/**
	 * @param after a duration, or the time of the retry
	 * @throws SKEIN_CONFIG_INVALID
	 */
	constructor(message: string, after: Duration | Date | ExactTime, options?: ErrorOptions) {
		super(message, options);
		const at =
			temporalNameOf(after) === "Temporal.Duration" ? undefined : epochMillisecondsOf(after, "RetryAfterError");
		const delayMs = at === undefined ? (after as Duration) : Math.max(0, at - realDate());
		this.retryAfterMs = parseDuration(delayMs, "RetryAfterError");
		Object.assign(this, { isRetryAfter: true });
	}
}

registerErrorClass("skein/NonRetryableError", NonRetryableError);
registerErrorClass("skein/RetryAfterError", RetryAfterError);

const warnOfOptions = unknownOptionCheck<StepOptions>({ retries: true, backoff: true, timeout: true });
const warnOfBackoff = unknownOptionCheck<NonNullable<StepOptions["backoff"]>>({ from: true, to: true });

/**
 * Returns only what the options have set.
 * @throws SKEIN_FUNCTION_OPTIONS, SKEIN_CONFIG_INVALID
 */
export function checkStepOptions(options: StepOptions, caller: string): Partial<StepPolicy> {
	const { retries, backoff: delays, timeout } = options;
	warnOfOptions(options, caller);
	if (retries !== undefined && (!Number.isInteger(retries) || retries < 0))
		throw refusal("retries", "a whole number of 0 or more", retries, caller);
	if (delays !== undefined && (typeof delays !== "object" || delays === null || temporalNameOf(delays) !== undefined))
		throw refusal("backoff", 'an object such as { from: "1s", to: "5m" }', delays, caller);
	if (delays !== undefined) warnOfBackoff(delays, `${caller}: backoff`);
	const policy: { -readonly [K in keyof StepPolicy]?: number } = retries === undefined ? {} : { retries };
	if (timeout !== undefined) policy.timeout = parseDuration(timeout, `${caller}: timeout`);
	if (delays?.from !== undefined) policy.from = parseDuration(delays.from, `${caller}: backoff.from`);
	if (delays?.to !== undefined) policy.to = parseDuration(delays.to, `${caller}: backoff.to`);
	if (policy.from !== undefined && policy.from > (policy.to ?? Number.POSITIVE_INFINITY))
		throw refusal("backoff.to", "at least backoff.from", delays?.to, caller);
	return policy;
}

/**
 * The milliseconds until the next attempt, or undefined if there is none.
 * @param failures how many attempts have failed, including this one
 */
export function retryDelayAfter(
	error: unknown,
	failures: number,
	{ retries, from, to }: Omit<StepPolicy, "timeout">,
	random = realRandom,
): number | undefined {
	const marks = (typeof error === "object" && error !== null ? error : {}) as Readonly<Record<string, unknown>>;
	if (failures > retries || marks.isNonRetryable === true) return undefined;
	const retryAfter = marks.isRetryAfter === true ? Number(marks.retryAfterMs) : Number.NaN;
	const delayMs = retryAfter >= 0 ? retryAfter : withJitter(backoff(failures - 1, from, Math.max(from, to)), random);
	return Math.min(delayMs, MAX_DELAY_MS);
}
