/** Signals many tasks to stop. Tokens form a tree: cancelling one also cancels the tokens below it, and no others. */
import { setMaxListeners } from "node:events";
import { errorMessage, listenForAbort, type valueKind } from "@skein/kernel";
import { giveEnd, type TransferredEnd } from "../channel/give-end.js";
import type { Waiting } from "../wait-queue.js";
import { LocalTask, type Work } from "./local-task.js";

/** Signals cancellation to many tasks. Tokens form a tree: cancelling one also cancels its descendants. */
export class CancellationToken {
	/** Marks the type as sendable. It does not exist at run time. */
	declare readonly [valueKind]?: "skein.end";
	readonly #own = new AbortController();
	/** Can be passed to everything that accepts an `AbortSignal`: `fetch(url, { signal: token.signal })`. */
	readonly signal: AbortSignal;

	/** `parent` may be any signal. The token is cancelled together with it. */
	constructor(parent?: AbortSignal) {
		this.signal = parent === undefined ? this.#own.signal : AbortSignal.any([parent, this.#own.signal]);
		// Node warns about more than ten listeners, but here each task that can be stopped has one.
		setMaxListeners(0, this.signal);
	}

	/** Cancels this token and its descendants. All their signals have fired when it returns. Idempotent. */
	cancel(reason?: unknown): void {
		this.#own.abort(reason);
	}

	/** Whether the token has been cancelled. */
	isCancelled(): boolean {
		return this.signal.aborted;
	}

	/** Resolves when the token is cancelled, or at once if it is already. */
	cancelled({ signal }: Waiting = {}): Promise<void> {
		if (this.isCancelled()) return Promise.resolve();
		if (signal?.aborted === true) return Promise.reject(signal.reason);
		return new Promise((resolve, reject) => {
			const cancelled = (): void => {
				signal?.removeEventListener("abort", abort);
				resolve();
			};
			const abort = (): void => {
				this.signal.removeEventListener("abort", cancelled);
				reject(signal?.reason);
			};
			listenForAbort(this.signal, cancelled);
			listenForAbort(signal, abort);
		});
	}

	/**
	 * Creates a token that is cancelled with this one, and may also be cancelled alone. The child of a cancelled token
	 * is cancelled from the start.
	 */
	childToken(): CancellationToken {
		return new CancellationToken(this.signal);
	}

	/**
	 * Returns the result of `work`, or undefined if the token was cancelled first. In that case `work` is aborted, or
	 * never starts.
	 */
	async runUntilCancelled<T>(work: Work<T>): Promise<T | undefined> {
		if (this.isCancelled()) return undefined;
		const task = new LocalTask(work);
		return new Promise((resolve, reject) => {
			const stop = (): void => {
				task.abort(this.signal.reason);
				resolve(undefined);
			};
			listenForAbort(this.signal, stop);
			task.then(resolve, reject).then(() => this.signal.removeEventListener("abort", stop));
		});
	}

	/** Cancels the token when it is disposed: `using guard = token.dropGuard()`. After `disarm()` it does not. */
	dropGuard(): Disposable & {
		/** Prevents the cancellation, and returns the token. */
		disarm(): CancellationToken;
	} {
		let isArmed = true;
		return {
			disarm: () => {
				isArmed = false;
				return this;
			},
			[Symbol.dispose]: () => {
				if (isArmed) this.cancel();
			},
		};
	}

	/** Used by Skein to pass a copy of this token to a task. Cancelling either one cancels the other. */
	[giveEnd](): TransferredEnd {
		const { aborted, reason } = this.signal;
		const why = errorMessage(reason);
		return { kind: "token", start: aborted ? why : undefined, end: this };
	}
}
