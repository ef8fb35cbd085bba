/** Tells a value that is too slow to send from an outage, because both end the connection. */
import type { Clock } from "@skein/kernel";

export interface Upload {
	/** Called when the server has the whole value. */
	arrived(): void;
	/** Called when its round trip is over. */
	end(error: Error | undefined): void;
}

export class UploadWatch {
	readonly #clock: Clock;
	readonly #timeout: number;
	readonly #cutOff = new WeakSet<object>();

	/** @param timeout after how many milliseconds the server ends a transaction whose next message has not arrived */
	constructor(clock: Clock, timeout: number) {
		this.#clock = clock;
		this.#timeout = timeout;
	}

	/** A value is slow if it is still in flight after half of the timeout, and until the error. */
	begin(): Upload {
		const deadline = this.#clock.now() + this.#timeout;
		let isSlow = false;
		const timer = this.#clock.schedule(this.#timeout / 2, () => {
			// If the timer is that late, this thread was blocked and has sent nothing.
			isSlow = this.#clock.now() < deadline;
		});
		return {
			arrived() {
				timer.cancel();
				isSlow = false;
			},
			end: (error) => {
				timer.cancel();
				if (error && isSlow) this.#cutOff.add(error);
			},
		};
	}

	/** Whether the error has ended the upload of a slow value. */
	hasCutOff(error: unknown): boolean {
		return this.#cutOff.has(Object(error));
	}
}
