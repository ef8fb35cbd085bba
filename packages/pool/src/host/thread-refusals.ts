/** Limits how often a pool asks the system for a thread after a refusal, because Node never frees a refused `Worker`. */
import { backoff, describeThreadRefusal, realClock } from "@skein/kernel";

const MIN_DELAY_MS = 100;
export const MAX_START_DELAY_MS = 30_000;

export class ThreadRefusals {
	/** How many there were in a row. */
	#count = 0;
	#last: { readonly error: Error; readonly until: number } | undefined;

	/** Returns what `start` returns, or an error if the system refuses the thread or has just refused one. */
	attempt<T>(start: () => T): T | Error {
		if (this.#last !== undefined && realClock.now() < this.#last.until) return this.#last.error;
		try {
			const started = start();
			this.#count = 0;
			return started;
		} catch (cause) {
			const error = new Error(describeThreadRefusal(cause), { cause });
			this.#last = { error, until: realClock.now() + backoff(this.#count++, MIN_DELAY_MS, MAX_START_DELAY_MS) };
			return error;
		}
	}

	/** The exit of a thread makes room for another. */
	onExit(): void {
		this.#last = undefined;
	}
}
