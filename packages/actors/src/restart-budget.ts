/** Counts the restarts of an actor or a supervisor. It allows exactly `limit` of them within any `within` milliseconds. */
import { backoff, type Duration, parseDuration, SkeinError, unknownOptionCheck } from "@skein/kernel";
import type { ActorEnd } from "./actor-call.js";

/** The end of an instance that has left a stopping or drained node. It is planned, so its restart does not count against the limit. */
export const DRAINED: ActorEnd = { reason: "lost", error: new Error("its node is shutting down") };

/** Limits restarts, like the restart intensity of an OTP supervisor: at most `limit` within any period of `within`. */
export interface RestartRule {
	/** How many restarts are allowed within the period. The next crash is final. 0 allows none. */
	readonly limit: number;
	/** The length of the period. */
	readonly within: Duration;
}

const warnOfRule = unknownOptionCheck<RestartRule>({ limit: true, within: true });

/** @throws SKEIN_CONFIG_INVALID */
export class RestartBudget {
	readonly #limit: number;
	readonly #windowMs: number;
	#restartTimes: number[] = [];

	constructor(rule: RestartRule, of: string) {
		warnOfRule(rule, `${of}: restart`);
		const { limit, within } = rule;
		this.#limit = limit;
		this.#windowMs = parseDuration(within, `${of}: restart.within`);
		if (!Number.isInteger(limit) || limit < 0 || this.#windowMs <= 0) {
			const message = `${of}: restart.limit must be a whole number and restart.within a duration above 0, not ${JSON.stringify({ limit, within })}`;
			throw new SkeinError("SKEIN_CONFIG_INVALID", message);
		}
	}

	get allowsRestarts(): boolean {
		return this.#limit > 0;
	}

	/** Returns the number of restarts in the window that ends now. */
	spent(now: number): number {
		this.#restartTimes = this.#restartTimes.filter((at) => now - at < this.#windowMs);
		return this.#restartTimes.length;
	}

	/** Returns false if no restart is left after that end. */
	spend(now: number, end?: ActorEnd): boolean {
		if (end === DRAINED) return this.allowsRestarts;
		if (this.spent(now) >= this.#limit) return false;
		this.#restartTimes.push(now);
		return true;
	}

	/**
	 * Returns the backoff before the next restart, in milliseconds. The first restart in a window is immediate. Each later delay doubles,
	 * but never gets so long that the limit could not be reached.
	 */
	delay(now: number): number {
		const before = this.spent(now);
		return before === 0 ? 0 : backoff(before - 1, INITIAL_BACKOFF_MS, this.#windowMs / (2 * this.#limit));
	}
}

const INITIAL_BACKOFF_MS = 50;
