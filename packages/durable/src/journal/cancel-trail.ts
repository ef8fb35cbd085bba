/**
 * Follows the error of a cancel through the promises of a function, if it has gone to waits that the function may not await. A listener
 * looks the same as a wait behind a queue or a deferred promise, until the error shows where it goes.
 *
 * T1  the cancel is used up when the error reaches a promise whose outcome the function itself awaits.
 * T2  until then, only code that follows from the error continues. That is a callback whose promise was rejected with it, or was
 *     created or settled by such code. Each other branch gets the error at its next request (`guardRequest`).
 * T3  the journal says only that the error is unconfirmed. A replay delivers it again, and so finds the same trail.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { FollowedPromise } from "./followed-promise.js";

/** Whether code follows from the error. Only a callback can read an outcome, so this may be set one microtask after that code. */
interface Mark {
	isSet: boolean;
}

export interface TrailOptions {
	readonly isCancel: (error: unknown) => boolean;
	/** Whether the function awaits the outcome of that promise. */
	readonly isAwaited: (promise: FollowedPromise) => boolean;
	/** Runs code whose promises do not count as those of the function. */
	readonly outside: (body: () => void) => void;
	readonly onConfirmed: () => void;
}

/** The mark of the code that has made a request. */
const askers = new AsyncLocalStorage<Mark | undefined>();

export class CancelTrail {
	readonly #options: TrailOptions;
	readonly #marks = new WeakMap<FollowedPromise, Mark>();
	/** That of the callback which runs now. */
	#current: Mark | undefined;

	constructor(options: TrailOptions) {
		this.#options = options;
	}

	/** Makes a request to the journal. */
	track<T>(request: () => T): T {
		return askers.run(this.#current, request);
	}

	/** Called in a request. Tells whether the code that has made it follows from the error. */
	checkRequester(then: (follows: boolean) => void): void {
		const mark = askers.getStore();
		if (mark?.isSet === false) queueMicrotask(() => then(mark.isSet));
		else then(mark !== undefined);
	}

	/** Called before the callback of a promise, and with undefined after it. */
	begin(created: FollowedPromise | undefined): void {
		this.#current = created && this.#marks.get(created);
	}

	/** @param source the promise that `created.parent` stands for */
	add(created: FollowedPromise, source: Promise<unknown> | undefined): void {
		if (this.#current !== undefined) this.#marks.set(created, this.#current);
		if (created.parent?.isOpen === false) this.#passOn(created.parent, source!, created);
	}

	/** Called before `created` forgets its users. */
	settle(created: FollowedPromise, source: Promise<unknown>): void {
		if (this.#current !== undefined && !this.#marks.get(created)?.isSet) this.#marks.set(created, this.#current);
		for (const user of created.users ?? []) if (user.isOpen) this.#passOn(created, source, user);
	}

	#passOn(parent: FollowedPromise, source: Promise<unknown>, user: FollowedPromise): void {
		const { isCancel, isAwaited, outside, onConfirmed } = this.#options;
		const causes = [this.#marks.get(parent), this.#marks.get(user)];
		const mark = { isSet: false };
		const confirms = isAwaited(user);
		this.#marks.set(user, mark);
		const decide = (hasError: boolean): void => {
			mark.isSet = hasError || causes.some((cause) => cause?.isSet);
			if (mark.isSet && confirms) onConfirmed();
		};
		// A wait with an unseen signal would count this as its use.
		const read = (): void =>
			void Promise.prototype.then.call(
				parent.onSeen === undefined ? source : Promise.resolve(),
				() => decide(false),
				(error) => decide(isCancel(error)),
			);
		// This comes before the callback of the user, so `decide` comes before all that the callback queues.
		queueMicrotask(() => outside(read));
	}
}
