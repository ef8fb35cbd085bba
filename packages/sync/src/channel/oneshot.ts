/** A channel for exactly one value. */
import { SkeinError, type valueKind } from "@skein/kernel";
import { rememberUndo } from "../task/branch.js";
import { type Waiting, WaitQueue, within } from "../wait-queue.js";
import { giveEnd, givenAway, type TransferredEnd } from "./give-end.js";
import { closedError } from "./queue.js";

interface Cell<T> {
	held: { readonly value: T } | undefined;
	/** It is true if the sender has sent its value or was closed. */
	isSent: boolean;
	/** It is true if the receiver takes no value any more. */
	isClosed: boolean;
	isTaken: boolean;
	readonly receivers: WaitQueue;
	readonly whenClosed: WaitQueue;
}

/** The sending end of a `oneshot` channel. */
export class OneshotSender<T> implements Disposable {
	/** Marks the type as sendable. It does not exist at run time. */
	declare readonly [valueKind]?: "skein.end";
	#cell: Cell<T>;

	/** Created by `oneshot()`. */
	constructor(cell: Cell<T>) {
		this.#cell = cell;
	}

	/**
	 * Sends the value without waiting.
	 * @throws SKEIN_SYNC_CLOSED with the value in `details.value` if the receiver was closed, or if a value was sent
	 * already
	 */
	send(value: T): void {
		const cell = this.#cell;
		if (cell.isClosed || cell.isSent) throw closedError(value);
		cell.isSent = true;
		cell.held = { value };
		cell.receivers.serveAll();
	}

	/** Whether the receiver no longer accepts a value. */
	isClosed(): boolean {
		return this.#cell.isClosed;
	}

	/** Resolves when the receiver takes no value any more, so that work for it can stop. */
	closed(waiting?: Waiting): Promise<void> {
		return this.#cell.isClosed ? Promise.resolve() : this.#cell.whenClosed.wait(undefined, waiting);
	}

	/** Closes the sender. If it has sent no value, the receiver gets SKEIN_SYNC_CLOSED. */
	close(): void {
		this.#cell.isSent = true;
		this.#cell.receivers.serveAll();
	}

	/** Closes the sender. */
	[Symbol.dispose](): void {
		this.close();
	}

	/** Used by Skein to move this end to a task. It closes this sender. */
	[giveEnd](): TransferredEnd {
		const cell = this.#cell;
		if (cell.isSent) throw givenAway("this sender was already used, closed or moved to a function");
		this.#cell = { ...newCell(), isSent: true, isClosed: true };
		return { kind: "oneshot-sender", end: new OneshotSender(cell) };
	}
}

/** The receiving end of a `oneshot` channel. */
export class OneshotReceiver<T> implements Disposable {
	/** Marks the type as sendable. It does not exist at run time. */
	declare readonly [valueKind]?: "skein.end";
	#cell: Cell<T>;

	/** Created by `oneshot()`. */
	constructor(cell: Cell<T>) {
		this.#cell = cell;
	}

	/**
	 * Waits for the value.
	 * @throws SKEIN_SYNC_CLOSED if the sender was closed without a value, SKEIN_SYNC_INVALID if the value was received
	 * already
	 */
	receive(options?: Waiting): Promise<T> {
		const waiting = within(options);
		const received = this.#receive(waiting);
		if (waiting?.signal === undefined) return received;
		return rememberUndo(received, waiting.signal, () => {
			this.#cell.isTaken = false;
		});
	}

	async #receive(waiting?: Waiting): Promise<T> {
		const cell = this.#cell;
		while (!cell.isSent && !cell.isClosed) await cell.receivers.wait(undefined, waiting);
		return this.tryReceive();
	}

	/**
	 * Returns the value without waiting.
	 * @throws SKEIN_SYNC_EMPTY when no value is there yet, and as `receive`
	 */
	tryReceive(): T {
		const cell = this.#cell;
		if (cell.isTaken) throw new SkeinError("SKEIN_SYNC_INVALID", "the value of this channel was already received");
		if (cell.held !== undefined) {
			cell.isTaken = true;
			return cell.held.value;
		}
		if (cell.isSent || cell.isClosed)
			throw new SkeinError("SKEIN_SYNC_CLOSED", "the channel was closed without a value");
		throw new SkeinError("SKEIN_SYNC_EMPTY", "no value was sent yet");
	}

	/** No value can be sent any more. A value that was sent can still be received. */
	close(): void {
		const cell = this.#cell;
		if (cell.isClosed) return;
		cell.isClosed = true;
		cell.whenClosed.serveAll();
		cell.receivers.serveAll();
	}

	/** Whether there is no value to take. */
	isEmpty(): boolean {
		return this.#cell.held === undefined || this.#cell.isTaken;
	}

	/** Whether no value will come: it was taken, or the channel was closed without one. */
	isTerminated(): boolean {
		const { held, isTaken, isSent, isClosed } = this.#cell;
		return isTaken || (held === undefined && (isSent || isClosed));
	}

	/** Closes the receiver. */
	[Symbol.dispose](): void {
		this.close();
	}

	/** Used by Skein to move this end to a task. It closes this receiver. */
	[giveEnd](): TransferredEnd {
		const cell = this.#cell;
		if (cell.isTaken) throw givenAway("this receiver was already used or moved to a function");
		this.#cell = { ...newCell(), isClosed: true, isTaken: true };
		return { kind: "oneshot-receiver", end: new OneshotReceiver(cell) };
	}
}

const newCell = <T>(): Cell<T> => ({
	held: undefined,
	isSent: false,
	isClosed: false,
	isTaken: false,
	receivers: new WaitQueue(),
	whenClosed: new WaitQueue(),
});

/**
 * Creates a channel for exactly one value.
 * @example const [sender, receiver] = oneshot<number>(); sender.send(1); await receiver.receive();
 */
export function oneshot<T>(): [OneshotSender<T>, OneshotReceiver<T>] {
	const cell = newCell<T>();
	return [new OneshotSender(cell), new OneshotReceiver(cell)];
}
