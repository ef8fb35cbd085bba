/** Times transfers against the server's idle timeout. A slow download needs heartbeats, and a slow upload must not be taken for an outage. */
import type { Clock } from "@skein/kernel";

export interface Upload {
	/** Called when the server has the whole value. */
	arrived(): void;
	/** Called when its round trip is over. */
	end(error: Error | undefined): void;
}

export class TransferWatch {
	readonly #clock: Clock;
	readonly #timeout: number;
	readonly #cutOff = new WeakSet<object>();

	/** @param timeout after how many milliseconds the server ends a transaction whose next message has not arrived */
	constructor(clock: Clock, timeout: number) {
		this.#clock = clock;
		this.#timeout = timeout;
	}

	/** Returns a function to call whenever bytes of a response arrive. It says whether a heartbeat is due. */
	beginDownload(): () => boolean {
		let last = this.#clock.now();
		return () => {
			const now = this.#clock.now();
			if (now - last < this.#timeout / 4) return false;
			last = now;
			return true;
		};
	}

	/** A value is slow if it is still in flight after half of the timeout, and until the error. */
	beginUpload(): Upload {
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
