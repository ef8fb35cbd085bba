/** Counts the restarts of an actor or a supervisor. It allows exactly `limit` of them within any `within` milliseconds. */
import { backoff, type Duration, parseDuration, SkeinError } from "@skein/kernel";

/** Limits restarts, like the restart intensity of an OTP supervisor: at most `limit` within any period of `within`. */
export interface RestartRule {
	/** How many restarts are allowed within the period. The next crash is final. 0 allows none. */
	readonly limit: number;
	/** The length of the period. */
	readonly within: Duration;
}

/** @throws SKEIN_CONFIG_INVALID */
export class RestartBudget {
	readonly #limit: number;
	readonly #within: number;
	#spent: number[] = [];

	constructor({ limit, within }: RestartRule, of: string) {
		this.#limit = limit;
		this.#within = parseDuration(within, `${of}: restart.within`);
		if (!Number.isInteger(limit) || limit < 0 || this.#within <= 0) {
			const message = `${of}: restart.limit must be a whole number and restart.within a duration above 0, not ${JSON.stringify({ limit, within })}`;
			throw new SkeinError("SKEIN_CONFIG_INVALID", message);
		}
	}

	/** Returns the number of restarts in the window that ends now. */
	spent(now: number): number {
		this.#spent = this.#spent.filter((at) => now - at < this.#within);
		return this.#spent.length;
	}

	/** Returns false if no restart is left. */
	spend(now: number): boolean {
		if (this.spent(now) >= this.#limit) return false;
		this.#spent.push(now);
		return true;
	}

	/**
	 * Returns the milliseconds before the next restart. There are none before the first one in a window. Each later pause is twice as long, but
	 * never so long that the limit could not be reached.
	 */
	pause(now: number): number {
		const before = this.spent(now);
		return before === 0 ? 0 : backoff(before - 1, FIRST_PAUSE, this.#within / (2 * this.#limit));
	}
}

const FIRST_PAUSE = 50;
