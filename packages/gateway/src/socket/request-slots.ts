/**
 * Bounds the work of one connection: its calls, and its other requests until they are admitted. A client does not count the requests that
 * it has cancelled, which may still be at work here. If they take the slots, later requests wait in the order of their arrival.
 */
import { MAX_IN_FLIGHT } from "@skein/client/protocol";
import { SkeinError } from "@skein/kernel";

interface Request {
	readonly hasEnded?: boolean;
}

const MAX_BUSY_REQUESTS = 2 * MAX_IN_FLIGHT;

export class RequestSlots {
	readonly #busy = new Set<Request>();
	readonly #waiting = new Map<Request, () => Promise<void>>();
	#onStarted: (() => void) | undefined;
	#onIdle: (() => void) | undefined;

	/**
	 * @param serve must not reject
	 * @throws SKEIN_GATEWAY_RATE
	 */
	start(request: Request, serve: () => Promise<void>): void {
		if (this.#busy.size < MAX_BUSY_REQUESTS) this.#run(request, serve);
		else if (this.#waiting.size + [...this.#busy].filter(({ hasEnded }) => !hasEnded).length < MAX_BUSY_REQUESTS)
			this.#waiting.set(request, serve);
		else
			throw new SkeinError(
				"SKEIN_GATEWAY_RATE",
				`this connection has ${MAX_BUSY_REQUESTS} requests in flight, which is the limit`,
			);
	}

	/** Drops the request if it waits. One that has started keeps its slot until its work is done. */
	cancel(request: Request): void {
		if (this.#waiting.delete(request)) this.#notify();
	}

	/** Calls back when no request waits for a slot. */
	afterStarts(callback: () => void): void {
		this.#onStarted = callback;
		this.#notify();
	}

	/** Calls back when all slots are free. */
	afterCalls(callback: () => void): void {
		if (this.#busy.size === 0) callback();
		else this.#onIdle = callback;
	}

	#run(request: Request, serve: () => Promise<void>): void {
		this.#busy.add(request);
		void serve().then(() => {
			this.#busy.delete(request);
			const [next] = this.#waiting;
			if (next !== undefined) {
				this.#waiting.delete(next[0]);
				this.#run(...next);
				this.#notify();
			} else if (this.#busy.size === 0) this.#onIdle?.();
		});
	}

	#notify(): void {
		if (this.#waiting.size > 0) return;
		const callback = this.#onStarted;
		this.#onStarted = undefined;
		callback?.();
	}
}
