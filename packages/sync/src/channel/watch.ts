/**
 * One value that changes, with receivers that want to know the latest one. A receiver does not see values that were
 * replaced before it read them.
 */
import { SkeinError, type valueKind } from "@skein/kernel";
import { rememberUndo } from "../task/branch.js";
import { type Waiting, WaitQueue, within } from "../wait-queue.js";
import { giveEnd, type TransferredEnd } from "./give-end.js";
import { closedError } from "./queue.js";

interface Watched<T> {
	value: T;
	version: number;
	openSenders: number;
	readonly receivers: Set<WatchReceiver<T>>;
	readonly waiting: WaitQueue;
	readonly whenClosed: WaitQueue;
}

/** A sending end of a `watch` channel. */
export class WatchSender<T> implements Disposable {
	/** Marks the type as sendable. It does not exist at run time. */
	declare readonly [valueKind]?: "skein.end";
	readonly #watched: Watched<T>;
	#isOpen = true;

	/** Created by `watch()` and `clone()`. */
	constructor(watched: Watched<T>) {
		this.#watched = watched;
		watched.openSenders += 1;
	}

	/**
	 * Sets the value and notifies the receivers.
	 * @throws SKEIN_SYNC_CLOSED if there are no receivers; `sendReplace` sets the value even then
	 */
	send(value: T): void {
		if (this.#watched.receivers.size === 0) throw closedError(value);
		this.sendReplace(value);
	}

	/** Sets the value and returns the previous one. */
	sendReplace(value: T): T {
		const { value: before } = this.#watched;
		this.#watched.value = value;
		this.#watched.version += 1;
		this.#watched.waiting.serveAll();
		return before;
	}

	/** Sets the value that `change` returns. If `change` throws, nothing is sent. */
	sendModify(change: (value: T) => T): void {
		this.sendReplace(change(this.#watched.value));
	}

	/**
	 * Changes the value in place. Receivers are notified only if `change` returns true. Returns what `change` returned.
	 */
	sendIfModified(change: (value: T) => boolean): boolean {
		const isModified = change(this.#watched.value);
		if (isModified) this.sendReplace(this.#watched.value);
		return isModified;
	}

	/** Returns the current value. */
	borrow(): T {
		return this.#watched.value;
	}

	/** Creates a receiver, for which the current value counts as seen. */
	subscribe(): WatchReceiver<T> {
		return new WatchReceiver(this.#watched);
	}

	/** The number of open receivers. */
	receiverCount(): number {
		return this.#watched.receivers.size;
	}

	/** Whether there are no receivers. */
	isClosed(): boolean {
		return this.#watched.receivers.size === 0;
	}

	/** Resolves when there are no receivers. */
	closed(waiting?: Waiting): Promise<void> {
		return this.isClosed() ? Promise.resolve() : this.#watched.whenClosed.wait(undefined, waiting);
	}

	/** Creates another sender for the channel. */
	clone(): WatchSender<T> {
		return new WatchSender(this.#watched);
	}

	/** Closes this sender. Receivers end when all senders are closed. Idempotent. */
	close(): void {
		if (!this.#isOpen) return;
		this.#isOpen = false;
		this.#watched.openSenders -= 1;
		if (this.#watched.openSenders === 0) this.#watched.waiting.serveAll();
	}

	/** Closes this sender. */
	[Symbol.dispose](): void {
		this.close();
	}

	/** Used by Skein to move this end to a task. It closes this sender. */
	[giveEnd](): TransferredEnd {
		const end = this.clone();
		this.close();
		return { kind: "watch-sender", start: end.borrow(), end };
	}
}

/** A receiving end of a `watch` channel. It sees the latest value, and may skip earlier ones. */
export class WatchReceiver<T> implements Disposable, AsyncIterable<T> {
	/** Marks the type as sendable. It does not exist at run time. */
	declare readonly [valueKind]?: "skein.end";
	readonly #watched: Watched<T>;
	#seen: number;

	/** Created by `watch()` and `subscribe()`. */
	constructor(watched: Watched<T>) {
		this.#watched = watched;
		this.#seen = watched.version;
		watched.receivers.add(this);
	}

	/** Returns the value without marking it as seen. */
	borrow(): T {
		return this.#watched.value;
	}

	/** Returns the value and marks it as seen. */
	borrowAndUpdate(): T {
		this.#seen = this.#watched.version;
		return this.#watched.value;
	}

	/** Whether there is a value that was not seen. @throws SKEIN_SYNC_CLOSED if all senders are closed */
	hasChanged(): boolean {
		if (this.#watched.openSenders === 0) throw ended();
		return this.#isNew;
	}

	/** Resolves when there is a value that was not seen, and marks it as seen. @throws SKEIN_SYNC_CLOSED if none will come */
	changed(options?: Waiting): Promise<void> {
		const waiting = within(options);
		const changed = this.#changed(waiting);
		if (waiting?.signal === undefined) return changed;
		return rememberUndo(changed, waiting.signal, () => this.markChanged());
	}

	/** Marks the current value as unseen. */
	markChanged(): void {
		this.#seen = -1;
	}

	/** Marks the current value as seen. */
	markUnchanged(): void {
		this.#seen = this.#watched.version;
	}

	async #changed(waiting?: Waiting): Promise<void> {
		waiting?.signal?.throwIfAborted();
		while (!this.#isNew) {
			if (this.#watched.openSenders === 0) throw ended();
			await this.#watched.waiting.wait(undefined, waiting);
		}
		this.#seen = this.#watched.version;
	}

	/**
	 * The first value for which `fits` is true, beginning with the present one. @throws SKEIN_SYNC_CLOSED if none will
	 * come
	 */
	async waitFor(fits: (value: T) => boolean, waiting?: Waiting): Promise<T> {
		while (!fits(this.borrowAndUpdate())) await this.changed(waiting);
		return this.#watched.value;
	}

	/** Creates another receiver, which has seen the present value. */
	clone(): WatchReceiver<T> {
		return new WatchReceiver(this.#watched);
	}

	/** Yields the present value, and then each change that it sees, until all senders or this receiver are closed. */
	async *[Symbol.asyncIterator](): AsyncGenerator<T, void, undefined> {
		yield this.borrowAndUpdate();
		yield* this.changes();
	}

	/** Yields each change that it sees, and not the present value. */
	async *changes(): AsyncGenerator<T, void, undefined> {
		for (;;) {
			while (this.#isNew) yield this.borrowAndUpdate();
			if (this.#watched.openSenders === 0 || !this.#watched.receivers.has(this)) return;
			await this.#watched.waiting.wait(undefined);
		}
	}

	/** Closes this receiver. Idempotent. */
	close(): void {
		this.#watched.receivers.delete(this);
		this.#watched.waiting.serveAll();
		if (this.#watched.receivers.size === 0) this.#watched.whenClosed.serveAll();
	}

	/** Closes this receiver. */
	[Symbol.dispose](): void {
		this.close();
	}

	/** Used by Skein to pass a copy of this receiver to a task. */
	[giveEnd](): TransferredEnd {
		const end = this.clone();
		return { kind: "watch-receiver", start: end.borrow(), end };
	}

	get #isNew(): boolean {
		return this.#seen !== this.#watched.version;
	}
}

const ended = (): SkeinError =>
	new SkeinError("SKEIN_SYNC_CLOSED", "all senders are closed: the value will not change");

/**
 * Creates a channel that holds one value, and notifies its receivers when the value changes.
 * @example const [sender, receiver] = watch("starting"); await receiver.waitFor((state) => state === "ready");
 */
export function watch<T>(initial: T): [WatchSender<T>, WatchReceiver<T>] {
	const watched: Watched<T> = {
		value: initial,
		version: 0,
		openSenders: 0,
		receivers: new Set(),
		waiting: new WaitQueue(),
		whenClosed: new WaitQueue(),
	};
	return [new WatchSender(watched), new WatchReceiver(watched)];
}
