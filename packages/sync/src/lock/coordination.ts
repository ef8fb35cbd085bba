/** Tasks wait here for each other: until one wakes them, until all have come, or until a value is made. */

import { SkeinError } from "@skein/kernel";
import { rememberUndo } from "../task/branch.js";
import { type Waiting, WaitQueue, within } from "../wait-queue.js";
import { Semaphore } from "./semaphore.js";

/** Wakes tasks without a value. */
export class Notify {
	/** Callers are informed whether they alone were woken. */
	readonly #waiting = new WaitQueue<boolean>();
	#isStored = false;

	/** Resolves with the next notification, or at once if one is stored. */
	notified(options?: Waiting): Promise<void> {
		const waiting = within(options);
		let isMine = false;
		const notified = this.#next(waiting).then((alone) => {
			isMine = alone;
		});
		if (waiting?.signal === undefined) return notified;
		return rememberUndo(notified, waiting.signal, () => {
			if (isMine) this.notifyOne();
		});
	}

	#next(waiting?: Waiting): Promise<boolean> {
		if (!this.#isStored || waiting?.signal?.aborted === true) return this.#waiting.wait(undefined, waiting);
		this.#isStored = false;
		return Promise.resolve(true);
	}

	/**
	 * Wakes the first waiting task. If no task waits, one notification is stored for the next one, but never more than
	 * one.
	 */
	notifyOne(): void {
		if (!this.#waiting.serve(true)) this.#isStored = true;
	}

	/** Like `notifyOne`, but wakes the task that began to wait last. */
	notifyLast(): void {
		if (!this.#waiting.serveLast(true)) this.#isStored = true;
	}

	/** Wakes all tasks that wait now, and stores nothing. */
	notifyWaiters(): void {
		this.#waiting.serveAll(false);
	}
}

/** What `Barrier.wait` resolves with. */
export interface BarrierResult {
	/** True for exactly one task of each round. */
	isLeader(): boolean;
}

/** Lets tasks continue together when `size` of them are waiting. Then the next round begins. */
export class Barrier {
	readonly #size: number;
	readonly #waiting = new WaitQueue<BarrierResult>();

	/** With a size of 0 or 1, no task waits. */
	constructor(size: number) {
		this.#size = size;
	}

	/** Waits until `size` tasks are waiting. A task whose signal fires meanwhile no longer counts. */
	async wait(waiting?: Waiting): Promise<BarrierResult> {
		waiting?.signal?.throwIfAborted();
		if (this.#waiting.size + 1 < this.#size) return this.#waiting.wait(undefined, waiting);
		this.#waiting.serveAll({ isLeader: () => false });
		return { isLeader: () => true };
	}
}

/** A value that is created once, by the first task that needs it. */
export class OnceCell<T> {
	readonly #turn = new Semaphore(1);
	#held: { readonly value: T } | undefined;

	/** The value, or undefined before it exists. */
	get(): T | undefined {
		return this.#held?.value;
	}

	/** Whether the cell has a value. */
	initialized(): boolean {
		return this.#held !== undefined;
	}

	/**
	 * Sets the value.
	 * @throws SKEIN_SYNC_FULL if it has a value, or if one is being created
	 */
	set(value: T): void {
		if (this.#held !== undefined) throw new SkeinError("SKEIN_SYNC_FULL", "the cell is already initialized");
		if (this.#turn.availablePermits() === 0) throw new SkeinError("SKEIN_SYNC_FULL", "the cell is being initialized");
		this.#held = { value };
	}

	/**
	 * Returns the value, and creates it with `create` if there is none. If several tasks ask at once, only one of them
	 * creates it. If that fails, the next one tries. A signal ends the wait for another task, and not `create`.
	 */
	async getOrInit(create: () => T | PromiseLike<T>, waiting?: Waiting): Promise<T> {
		if (this.#held !== undefined) return this.#held.value;
		const permit = await this.#turn.acquire(waiting);
		try {
			this.#held ??= { value: await create() };
			return this.#held.value;
		} finally {
			permit.release();
		}
	}
}
