/**
 * Every receiver gets every value that is sent after it has subscribed. The channel keeps the last `capacity` values. A
 * receiver that is slower is notified of exactly how many it missed, and continues with the oldest value that is left.
 */
import { SkeinError } from "@skein/kernel";
import { rememberUndo } from "../task/branch.js";
import { type Waiting, WaitQueue, within } from "../wait-queue.js";
import { closedError } from "./queue.js";

class Log<T> {
	readonly capacity: number;
	readonly values: T[] = [];
	/** The number of the next value. */
	next = 0;
	openSenders = 0;
	readonly receivers = new Set<BroadcastReceiver<T>>();
	readonly waiting = new WaitQueue();
	readonly whenClosed = new WaitQueue();

	constructor(capacity: number) {
		this.capacity = capacity;
	}

	/** The number of the oldest value that is retained. */
	get oldest(): number {
		return Math.max(0, this.next - this.capacity);
	}

	at(number: number): T {
		return this.values[number % this.capacity] as T;
	}
}

/** The sending end of a `broadcast` channel. */
export class BroadcastSender<T> implements Disposable {
	readonly #log: Log<T>;
	#isOpen = true;

	/** Created by `broadcast()` and `clone()`. */
	constructor(log: Log<T>) {
		this.#log = log;
		log.openSenders += 1;
	}

	/**
	 * Sends a value to all receivers without waiting, and returns their number.
	 * @throws SKEIN_SYNC_CLOSED if there are none
	 */
	send(value: T): number {
		const log = this.#log;
		if (log.receivers.size === 0 || !this.#isOpen) throw closedError(value);
		log.values[log.next % log.capacity] = value;
		log.next += 1;
		log.waiting.serveAll();
		return log.receivers.size;
	}

	/** Creates a receiver for everything that is sent from now on. */
	subscribe(): BroadcastReceiver<T> {
		return new BroadcastReceiver(this.#log);
	}

	/** The number of open receivers. */
	receiverCount(): number {
		return this.#log.receivers.size;
	}

	/** The number of values that some receiver has not read yet. */
	len(): number {
		return Math.max(0, ...[...this.#log.receivers].map((receiver) => Math.min(receiver.len(), this.#log.capacity)));
	}

	/** Resolves when there are no receivers. */
	closed(waiting?: Waiting): Promise<void> {
		return this.#log.receivers.size === 0 ? Promise.resolve() : this.#log.whenClosed.wait(undefined, waiting);
	}

	/** Creates another sender for the channel. */
	clone(): BroadcastSender<T> {
		return new BroadcastSender(this.#log);
	}

	/** Closes this sender. Receivers end when all senders are closed. It may be called more than once. */
	close(): void {
		if (!this.#isOpen) return;
		this.#isOpen = false;
		this.#log.openSenders -= 1;
		if (this.#log.openSenders === 0) this.#log.waiting.serveAll();
	}

	/** Closes this sender. */
	[Symbol.dispose](): void {
		this.close();
	}
}

/** A receiving end of a `broadcast` channel. */
export class BroadcastReceiver<T> implements Disposable, AsyncIterable<T> {
	readonly #log: Log<T>;
	#next: number;

	/** Created by `broadcast()` and `subscribe()`. */
	constructor(log: Log<T>) {
		this.#log = log;
		this.#next = log.next;
		log.receivers.add(this);
	}

	/**
	 * The next value. The result is undefined if all senders are closed and everything was read.
	 * @throws SKEIN_SYNC_LAGGED with the exact number in `details.missed`; the next call returns the oldest value that
	 * is left
	 */
	receive(options?: Waiting): Promise<T | undefined> {
		const waiting = within(options);
		const received = this.#receive(waiting);
		if (waiting?.signal === undefined) return received;
		const before = this.#next;
		return rememberUndo(received, waiting.signal, () => {
			this.#next = Math.max(before, this.#log.oldest);
		});
	}

	async #receive(waiting?: Waiting): Promise<T | undefined> {
		waiting?.signal?.throwIfAborted();
		while (this.len() === 0) {
			if (this.#log.openSenders === 0) return undefined;
			await this.#log.waiting.wait(undefined, waiting);
		}
		return this.#take();
	}

	/**
	 * Returns the next value without waiting.
	 * @throws SKEIN_SYNC_EMPTY if there is no value now, SKEIN_SYNC_CLOSED if none will come, SKEIN_SYNC_LAGGED
	 */
	tryReceive(): T {
		if (this.len() > 0) return this.#take();
		if (this.#log.openSenders === 0)
			throw new SkeinError("SKEIN_SYNC_CLOSED", "all senders are closed, and all values were received");
		throw new SkeinError("SKEIN_SYNC_EMPTY", "the channel has no new value");
	}

	/** The number of values that were sent and not read here, including missed ones. */
	len(): number {
		return this.#log.next - this.#next;
	}

	/**
	 * Yields the values in order. For a receiver that is too slow it throws SKEIN_SYNC_LAGGED, and a new loop continues
	 * after the missed values.
	 */
	async *[Symbol.asyncIterator](): AsyncGenerator<T, void, undefined> {
		for (;;) {
			while (this.len() > 0) yield this.#take();
			if (this.#log.openSenders === 0) return;
			await this.#log.waiting.wait(undefined);
		}
	}

	/** Whether this receiver has read everything that was sent. */
	isEmpty(): boolean {
		return this.len() === 0;
	}

	/** Creates another receiver for everything that is sent from now on. */
	resubscribe(): BroadcastReceiver<T> {
		return new BroadcastReceiver(this.#log);
	}

	/** Unsubscribes this receiver. Idempotent. */
	close(): void {
		this.#log.receivers.delete(this);
		if (this.#log.receivers.size === 0) this.#log.whenClosed.serveAll();
	}

	/** Closes this receiver. */
	[Symbol.dispose](): void {
		this.close();
	}

	#take(): T {
		const { oldest } = this.#log;
		const missed = oldest - this.#next;
		if (missed > 0) {
			this.#next = oldest;
			throw new SkeinError("SKEIN_SYNC_LAGGED", `the receiver was too slow and missed ${missed} values`, {
				details: { missed },
			});
		}
		const value = this.#log.at(this.#next);
		this.#next += 1;
		return value;
	}
}

/**
 * Creates a channel in which every receiver gets every value that is sent after it subscribed. The channel retains the
 * last `capacity` values. A receiver that lags further gets SKEIN_SYNC_LAGGED, and continues with the oldest one left.
 *
 * @throws SKEIN_SYNC_INVALID unless `capacity` is an integer of 1 or more
 * @example const [sender, receiver] = broadcast<string>(16); const second = sender.subscribe();
 */
export function broadcast<T>(capacity: number): [BroadcastSender<T>, BroadcastReceiver<T>] {
	if (!Number.isInteger(capacity) || capacity < 1)
		throw new SkeinError(
			"SKEIN_SYNC_INVALID",
			`${String(capacity)} is not a valid capacity; use a whole number of 1 or more`,
		);
	const log = new Log<T>(capacity);
	return [new BroadcastSender(log), new BroadcastReceiver(log)];
}
