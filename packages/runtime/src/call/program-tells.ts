/** Counts the tells that go through the references of a program, as opposed to those of its tasks, until their actors have them. A stopping node waits for these first. */
import { type Clock, waitAtMost } from "@skein/kernel";

export class ProgramTells {
	/** The number of tells that have neither arrived nor failed. */
	pending = 0;
	#onNone: (() => void) | undefined;

	add(tell: PromiseLike<unknown>): void {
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

	readonly #onSettled = (): void => {
		this.pending -= 1;
		if (this.pending === 0) this.#onNone?.();
	};
}
