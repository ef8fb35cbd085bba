/**
 * Callers that wait for their turn, served in the order in which they arrived. Everything in this package that waits
 * uses this queue, so that an abort leaves nothing behind: a caller that gives up is removed at once.
 */
import { LinkedQueue, listenForAbort, waitWatch } from "@skein/kernel";

/** Makes a wait cancellable. */
export interface Waiting {
	/** Ends the wait: the promise rejects with the signal's reason. */
	readonly signal?: AbortSignal | undefined;
}

/**
 * The signal of the work that is being started in this turn. A wait that begins there ends with the work, whether or not the
 * work passes the signal on: `timeout("5s", () => receiver.receive())` loses no message.
 */
let started: AbortSignal | undefined;

export function startWork<T>(signal: AbortSignal, work: (signal: AbortSignal) => T): T {
	const outer = started;
	started = signal;
	try {
		return work(signal);
	} finally {
		started = outer;
	}
}

/** What a wait ends with: the signal that it was given, or that of the work in which it begins. */
export const within = (waiting?: Waiting): Waiting | undefined =>
	waiting?.signal !== undefined || started === undefined ? waiting : { signal: started };

interface Waiter<T, N> {
	readonly need: N;
	readonly resolve: (value: T) => void;
	readonly reject: (error: unknown) => void;
	readonly onServe: (() => void) | undefined;
	/** Removes the waiting caller, and stops listening to its signal. */
	leave(): void;
}

/** `T` is what a waiting caller gets, and `N` is what it needs. */
export class WaitQueue<T = void, N = void> {
	readonly #waiters = new LinkedQueue<Waiter<T, N>>();

	get size(): number {
		return this.#waiters.size;
	}

	/** What the first waiting caller needs. */
	get first(): N | undefined {
		return this.#waiters.first?.need;
	}

	/**
	 * `onAbort` runs after the caller was removed, because those behind it may now be served. `onServe` runs within the call
	 * that serves it.
	 */
	wait(need: N, waiting?: Waiting, onAbort?: () => void, onServe?: () => void): Promise<T> {
		const signal = within(waiting)?.signal;
		if (signal?.aborted === true) return Promise.reject(signal.reason);
		return new Promise((resolve, reject) => {
			const abort = (): void => {
				waiter.leave();
				reject(signal?.reason);
				onAbort?.();
			};
			const endWait = waitWatch.begin?.();
			const waiter: Waiter<T, N> = {
				need,
				resolve,
				reject,
				onServe,
				leave: () => {
					this.#waiters.remove(place);
					signal?.removeEventListener("abort", abort);
					endWait?.();
				},
			};
			listenForAbort(signal, abort);
			const place = this.#waiters.push(waiter);
		});
	}

	/** Serves the first waiting caller. Returns false if nobody waits. */
	serve(value: T): boolean {
		return serve(this.#waiters.first, value);
	}

	/** Serves the caller that began to wait last. Returns false if nobody waits. */
	serveLast(value: T): boolean {
		return serve(this.#waiters.last, value);
	}

	/** Serves everybody who waits now. */
	serveAll(value: T): void {
		for (let left = this.#waiters.size; left > 0; left -= 1) this.serve(value);
	}

	failAll(error: () => unknown): void {
		for (const waiter of this.#waiters) {
			waiter.leave();
			waiter.reject(error());
		}
	}
}

function serve<T, N>(waiter: Waiter<T, N> | undefined, value: T): boolean {
	waiter?.leave();
	waiter?.onServe?.();
	waiter?.resolve(value);
	return waiter !== undefined;
}
