/** Counts the tells that go through the references of a program, as opposed to those of its tasks, until their actors have them. A stopping node waits for these first. */
import { type Clock, callClock, emitWarningNow, waitAtMost } from "@skein/kernel";
import { onProcessEnd } from "./process-end.js";

export class ProgramTells {
	/** The number of tells that have neither arrived nor failed. */
	pending = 0;
	#onNone: (() => void) | undefined;
	#removeExitListener: (() => void) | undefined;

	add(tell: PromiseLike<unknown>, clock: Clock): void {
		// A simulated program does not end with the process.
		if (clock === callClock) this.#removeExitListener ??= onProcessEnd(this.#onExit);
		this.pending += 1;
		tell.then(this.#onSettled, this.#onSettled);
	}

	/** Call this while tells are pending. Resolves when none is, or after the timeout. Only one caller may wait at a time. */
	async flush(clock: Clock, timeoutMs: number): Promise<void> {
		const none = new Promise<void>((resolve) => {
			this.#onNone = resolve;
		});
		await waitAtMost(clock, timeoutMs, none);
	}

	/** Called after the shutdown, which has reported the rest. */
	close(): void {
		this.#removeExitListener?.();
		this.#removeExitListener = () => undefined;
	}

	readonly #onExit = (): void => {
		warnOfTellsAtExit(this.pending, "in flight, which may be lost");
	};

	readonly #onSettled = (): void => {
		this.pending -= 1;
		if (this.pending === 0) this.#onNone?.();
	};
}

/** Does nothing if there are none. @param state where they are, and what becomes of them */
export function warnOfTellsAtExit(count: number, state: string): void {
	if (count === 0) return;
	const message = `the process exits with ${count} ${count === 1 ? "tell" : "tells"} ${state}; await Runtime.current().shutdown({ grace: "10s" }) first`;
	emitWarningNow(message, { code: "SKEIN_ACTOR_GONE" });
}
