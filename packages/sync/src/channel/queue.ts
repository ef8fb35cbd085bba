/** The values of an `mpsc` channel between its senders and its receiver, and who waits for them. */

import { SkeinError } from "@skein/kernel";
import { WaitQueue } from "../wait-queue.js";

export class Queue<T> {
	readonly values = new ValueQueue<T>();
	readonly receivers = new WaitQueue<void>();
	readonly senders = new WaitQueue<void>();
	readonly whenClosed = new WaitQueue<void>();
	/** Served when half of the capacity is free. */
	readonly whenHalfFree = new WaitQueue<void>();
	readonly capacity: number;
	/** The number of slots that permits hold. */
	reserved = 0;
	openSenders = 0;
	/** The number of senders in other threads. What they have sent arrives even after a close. */
	feeders = 0;
	isClosed = false;
	/** The receiver gets this error in place of the end. */
	failure: unknown = undefined;

	constructor(capacity: number) {
		this.capacity = capacity;
	}

	get free(): number {
		return this.capacity - this.values.size - this.reserved;
	}

	/** Whether no more values will come. */
	get isOver(): boolean {
		const { values, reserved, feeders } = this;
		return values.size === 0 && reserved === 0 && feeders === 0 && (this.isClosed || this.openSenders === 0);
	}

	/** This must be called when a sender or a value may have been the last one. */
	check(): void {
		if (this.isOver) this.receivers.serveAll();
	}

	push(value: T): void {
		this.values.push(value);
		this.receivers.serve();
	}

	/** Gives free slots to waiting senders. A sender holds its slot from the moment it is free. */
	offerRoom(): void {
		while (this.free > 0 && this.senders.size > 0) {
			this.reserved += 1;
			this.senders.serve();
		}
		if (this.whenHalfFree.size > 0 && this.values.size <= this.capacity / 2) this.whenHalfFree.serveAll();
	}

	release(): void {
		this.reserved -= 1;
		this.offerRoom();
		this.check();
	}

	close(): void {
		if (this.isClosed) return;
		this.isClosed = true;
		this.senders.failAll(() => closedError());
		this.whenClosed.serveAll();
		this.whenHalfFree.serveAll();
		this.check();
	}
}

/** Values in order. Taking one always costs the same, however many there are. */
class ValueQueue<T> {
	#values: (T | undefined)[] = [];
	#head = 0;

	get size(): number {
		return this.#values.length - this.#head;
	}

	push(value: T): void {
		this.#values.push(value);
	}

	/** Puts a value back before all others. */
	putBack(value: T): void {
		if (this.#head > 0) {
			this.#head -= 1;
			this.#values[this.#head] = value;
		} else this.#values.unshift(value);
	}

	/** Returns the first value. The queue must not be empty. */
	shift(): T {
		const value = this.#values[this.#head] as T;
		this.#values[this.#head] = undefined;
		this.#head += 1;
		if (this.#head === this.#values.length) {
			this.#values.length = 0;
			this.#head = 0;
		} else if (this.#head > 1_024 && this.#head * 2 > this.#values.length) {
			this.#values = this.#values.slice(this.#head);
			this.#head = 0;
		}
		return value;
	}
}

/** The error for a sender whose channel nobody reads any more. `details.value` has the value that was not sent. */
export const closedError = (value?: unknown): SkeinError =>
	new SkeinError("SKEIN_SYNC_CLOSED", "the channel is closed: the value cannot be received", { details: { value } });
