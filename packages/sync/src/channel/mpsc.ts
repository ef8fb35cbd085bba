/**
 * A queue with many senders and one receiver.
 *
 * C1 Values arrive in the order in which their `send` was called.
 * C2 A bounded queue holds at most its capacity, including reserved slots. Senders wait, and get slots in order.
 * C3 The receiver gets everything that was accepted, even after a close, and then `undefined`.
 */
import { type Duration, SkeinError, type valueKind } from "@skein/kernel";
import { rememberUndo } from "../task/branch.js";
import { timeout } from "../time/timers.js";
import { type Waiting, within } from "../wait-queue.js";
import { giveEnd, givenAway, type TransferredEnd } from "./give-end.js";
import { closedError, Queue } from "./queue.js";

/** One reserved slot in a queue. The slot is given back if this is disposed without being used. */
export class SendPermit<T> implements Disposable {
	#queue: Queue<T> | undefined;

	/** Permits are created by `reserve()`. */
	constructor(queue: Queue<T>) {
		this.#queue = queue;
	}

	/** Sends without waiting, even if the channel was closed after the slot was reserved. */
	send(value: T): void {
		const queue = this.#queue;
		if (queue === undefined) throw new SkeinError("SKEIN_SYNC_INVALID", "the permit was already used or released");
		this.#queue = undefined;
		queue.reserved -= 1;
		queue.push(value);
	}

	/** Returns the slot without sending. */
	release(): void {
		const queue = this.#queue;
		this.#queue = undefined;
		queue?.release();
	}

	/** Returns the slot if it was not used. */
	[Symbol.dispose](): void {
		this.release();
	}
}

/** A sending end of an `mpsc` channel. As an argument of a distributed function, it moves to that function. */
export class Sender<T> implements Disposable {
	/** Marks the type as sendable. It does not exist at run time. */
	declare readonly [valueKind]?: "skein.end";
	readonly #queue: Queue<T>;
	#isOpen = true;

	/** Senders are created by `mpsc()` and `clone()`. */
	constructor(queue: Queue<T>) {
		this.#queue = queue;
		queue.openSenders += 1;
	}

	/** Resolves when the queue has taken the value. @throws SKEIN_SYNC_CLOSED with the value in `details.value` */
	send(value: T, waiting?: Waiting): Promise<void> {
		const queue = this.#queue;
		if (this.isClosed()) return Promise.reject(closedError(value));
		if (queue.free > 0 && queue.senders.size === 0 && waiting?.signal?.aborted !== true) {
			queue.push(value);
			return Promise.resolve();
		}
		// The slot is filled at once, so that no later value passes this one (C1).
		const fill = (): void => new SendPermit(queue).send(value);
		return queue.senders.wait(undefined, waiting, undefined, fill).catch((error: unknown) => {
			throw error instanceof SkeinError && error.code === "SKEIN_SYNC_CLOSED" ? closedError(value) : error;
		});
	}

	/**
	 * Like `send`, but waits at most `duration` for a free slot.
	 * @throws SKEIN_SYNC_TIMEOUT if no slot becomes free within `duration`, SKEIN_SYNC_CLOSED
	 */
	sendTimeout(value: T, duration: Duration): Promise<void> {
		return timeout(duration, (signal) => this.send(value, { signal }));
	}

	/**
	 * Sends a value without waiting.
	 * @throws SKEIN_SYNC_FULL, SKEIN_SYNC_CLOSED, each with the value in `details.value`
	 */
	trySend(value: T): void {
		const queue = this.#queue;
		if (this.isClosed()) throw closedError(value);
		if (queue.free <= 0 || queue.senders.size > 0) throw fullError(queue.capacity, value);
		queue.push(value);
	}

	/** Waits for a slot and reserves it. @throws SKEIN_SYNC_CLOSED */
	async reserve(waiting?: Waiting): Promise<SendPermit<T>> {
		const queue = this.#queue;
		if (this.isClosed()) throw closedError();
		waiting?.signal?.throwIfAborted();
		if (queue.free > 0 && queue.senders.size === 0) queue.reserved += 1;
		else await queue.senders.wait(undefined, waiting);
		return new SendPermit(queue);
	}

	/** Reserves a slot that is free now. @throws SKEIN_SYNC_FULL, SKEIN_SYNC_CLOSED */
	tryReserve(): SendPermit<T> {
		const queue = this.#queue;
		if (this.isClosed()) throw closedError();
		if (queue.free <= 0 || queue.senders.size > 0) throw fullError(queue.capacity);
		queue.reserved += 1;
		return new SendPermit(queue);
	}

	/** The number of slots that are free now. */
	capacity(): number {
		return Math.max(0, this.#queue.free);
	}

	/** The capacity with which the channel was created. */
	maxCapacity(): number {
		return this.#queue.capacity;
	}

	/** Whether the receiver accepts no more values, or this sender was closed. */
	isClosed(): boolean {
		return this.#queue.isClosed || !this.#isOpen;
	}

	/** Resolves when the receiver takes no more values. */
	closed(waiting?: Waiting): Promise<void> {
		return this.#queue.isClosed ? Promise.resolve() : this.#queue.whenClosed.wait(undefined, waiting);
	}

	/** Creates another sender for the channel. The receiver ends when all senders are closed. */
	clone(): Sender<T> {
		return new Sender(this.#queue);
	}

	/** Closes this sender. It may be called more than once. */
	close(): void {
		if (!this.#isOpen) return;
		this.#isOpen = false;
		this.#queue.openSenders -= 1;
		this.#queue.check();
	}

	/** Closes this sender. */
	[Symbol.dispose](): void {
		this.close();
	}

	/** Used by Skein to move this end to a task. It closes this sender. */
	[giveEnd](): TransferredEnd {
		if (!this.#isOpen) throw givenAway("this sender was already closed or moved to a function; pass a clone()");
		const queue = this.#queue;
		// This comes first, so that the receiver sees no end.
		queue.feeders += 1;
		this.close();
		return { kind: "sender", start: queue.capacity, end: queue };
	}
}

/** The receiving end of an `mpsc` channel. As an argument of a distributed function, it moves to that function. */
export class Receiver<T> implements Disposable, AsyncIterable<T> {
	/** Marks the type as sendable. It does not exist at run time. */
	declare readonly [valueKind]?: "skein.end";
	#queue: Queue<T>;

	/** Receivers are created by `mpsc()`. */
	constructor(queue: Queue<T>) {
		this.#queue = queue;
	}

	/**
	 * The next value. The result is undefined if all senders are closed, or `close()` was called, and everything was
	 * received.
	 */
	receive(options?: Waiting): Promise<T | undefined> {
		const waiting = within(options);
		if (waiting?.signal === undefined) return this.#receive();
		const taken: { value?: T } = {};
		return rememberUndo(this.#receive(waiting, taken), waiting.signal, () => {
			if (!("value" in taken)) return;
			this.#queue.values.putBack(taken.value as T);
			this.#queue.receivers.serve();
		});
	}

	async #receive(waiting?: Waiting, taken?: { value?: T }): Promise<T | undefined> {
		const queue = this.#queue;
		waiting?.signal?.throwIfAborted();
		while (queue.values.size === 0) {
			if (this.#isOver()) return undefined;
			await queue.receivers.wait(undefined, waiting);
		}
		const value = this.#take();
		if (taken !== undefined) taken.value = value;
		return value;
	}

	/**
	 * Returns the next value without waiting.
	 * @throws SKEIN_SYNC_EMPTY if there is no value now, SKEIN_SYNC_CLOSED if none will come
	 */
	tryReceive(): T {
		if (this.#queue.values.size > 0) return this.#take();
		if (this.#isOver())
			throw new SkeinError("SKEIN_SYNC_CLOSED", "the channel is closed, and all values were received");
		throw new SkeinError("SKEIN_SYNC_EMPTY", "the channel is empty");
	}

	/** Returns up to `limit` values. It waits for the first one and adds those that are there already. Empty at the end. */
	receiveMany(limit: number, options?: Waiting): Promise<T[]> {
		const waiting = within(options);
		const values: T[] = [];
		const received = this.#receiveMany(limit, values, waiting);
		if (waiting?.signal === undefined) return received;
		return rememberUndo(received, waiting.signal, () => {
			for (const value of values.reverse()) this.#queue.values.putBack(value);
			if (values.length > 0) this.#queue.receivers.serve();
		});
	}

	async #receiveMany(limit: number, values: T[], waiting?: Waiting): Promise<T[]> {
		if (limit <= 0) return values;
		while (this.#queue.values.size === 0) {
			if (this.#isOver()) return values;
			await this.#queue.receivers.wait(undefined, waiting);
		}
		const count = Math.min(limit, this.#queue.values.size);
		while (values.length < count) values.push(this.#take());
		return values;
	}

	/** Whether the channel accepts no more values. Buffered ones can still be received. */
	isClosed(): boolean {
		return this.#queue.isClosed || this.#queue.openSenders + this.#queue.feeders === 0;
	}

	/** The number of buffered values. */
	len(): number {
		return this.#queue.values.size;
	}

	/** Whether no value is buffered. */
	isEmpty(): boolean {
		return this.len() === 0;
	}

	/**
	 * No more values are accepted. Values that were accepted, and those that are sent with reserved slots, can still be
	 * received.
	 */
	close(): void {
		this.#queue.close();
	}

	/** Yields the values in order, until the channel is closed and empty. */
	async *[Symbol.asyncIterator](): AsyncGenerator<T, void, undefined> {
		for (;;) {
			while (this.#queue.values.size > 0) yield this.#take();
			if (this.#isOver()) return;
			await this.#queue.receivers.wait(undefined);
		}
	}

	/** Closes the channel and drops the buffered values. */
	[Symbol.dispose](): void {
		this.close();
		while (this.#queue.values.size > 0) this.#queue.values.shift();
	}

	/** Used by Skein to move this end to a task. This receiver is unusable afterwards. */
	[giveEnd](): TransferredEnd {
		const queue = this.#queue;
		if (queue.isOver && queue.failure !== undefined) throw queue.failure;
		this.#queue = new Queue(1);
		this.#queue.failure = givenAway("this receiver was moved to a function");
		return { kind: "receiver", start: queue.capacity, end: new Receiver(queue) };
	}

	/** @throws the error of a sender that was lost, after everything that has arrived */
	#isOver(): boolean {
		const { isOver, failure } = this.#queue;
		if (isOver && failure !== undefined) throw failure;
		return isOver;
	}

	#take(): T {
		const value = this.#queue.values.shift();
		this.#queue.offerRoom();
		this.#queue.check();
		return value;
	}
}

const fullError = (capacity: number, value?: unknown): SkeinError =>
	new SkeinError("SKEIN_SYNC_FULL", `the channel is full (${capacity} values)`, { details: { value } });

/**
 * Creates a bounded multi-producer, single-consumer channel. `send` waits while `capacity` values are buffered. With
 * `Infinity` the channel is unbounded.
 *
 * @throws SKEIN_SYNC_INVALID for a capacity below 1
 * @example
 * ```ts
 * import { mpsc } from "skein/sync";
 *
 * const [sender, receiver] = mpsc<string>(16);
 * await sender.send("hello");
 * sender.close();
 * for await (const word of receiver) console.log(word); // prints hello
 * ```
 */
export function mpsc<T>(capacity: number): [Sender<T>, Receiver<T>] {
	if (!(capacity >= 1) || (capacity !== Number.POSITIVE_INFINITY && !Number.isInteger(capacity)))
		throw new SkeinError(
			"SKEIN_SYNC_INVALID",
			`${String(capacity)} is not a valid capacity; use a whole number of 1 or more`,
		);
	const queue = new Queue<T>(capacity);
	return [new Sender(queue), new Receiver(queue)];
}
