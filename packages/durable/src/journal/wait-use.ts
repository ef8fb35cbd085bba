/**
 * Says whether a function still needs the result of a `waitFor`.
 *
 * U1  a wait has lost if its result only reaches races that are decided: directly, through `all`, or through one `then` without effects.
 * U2  what is not known counts as needed. So does a wait that the function polls, and one after which other code runs.
 * U3  a step that races a lost wait again gets a queued signal at once. It may be polling for the last time.
 * U4  a wait may get a signal that only reaches decided races. A newer wait for that name takes it, unless the code uses the old one first.
 */
import { nextTurn } from "@skein/kernel";
import type { FollowedPromise } from "./followed-promise.js";
import { OwnWork } from "./own-work.js";
import { OWN_THEN } from "./promise-origin.js";
import { forgetWait, watchInStep } from "./step-races.js";

/** The parameters of an arrow function, and strings. */
const HARMLESS = /^[^=]*=>|"[^"\n]*"|'[^'\n]*'/g;
/** An assignment, a call, or a keyword that does something. */
const EFFECT = /[^=!<>]=[^=>]|(?:<<|>>)=|\+\+|--|[\w$.)\]]\s*[(`]|\b(?:delete|new|await)\b/;

const mayHaveEffect = (callback: unknown): boolean =>
	typeof callback === "function" &&
	(/^[^=]*function/.test(`${callback}`) || EFFECT.test(`${callback}`.replace(HARMLESS, "")));

export class WaitUse {
	/** Called when a wait that had lost is used again. */
	onChange = (): void => undefined;
	/** Set for a wait in a step. Takes a queued signal, if that is possible now, and returns a settled promise of its value. */
	takeNow: (() => Promise<unknown> | undefined) | undefined;
	#taken: Promise<unknown> | undefined;
	#hasMissedSignal = false;
	/** Whether its `then` was called, as a race does and an `await` does not. */
	#isChained = false;
	#hasUnseenSignal = false;
	/** The wait, and the results of its `then` with a callback that only makes a value. */
	readonly #pure = new Set<FollowedPromise | undefined>();
	#wait: FollowedPromise | undefined;

	/** @param result the promise that the function gets */
	watch(result: Promise<unknown>): void {
		const wait = OwnWork.watch(result) ?? watchInStep(result);
		if (wait === undefined) return;
		this.#wait = wait;
		const pure = this.#pure.add(wait);
		const poll = (): Promise<unknown> | undefined => {
			this.#isChained = true;
			if (this.#hasMissedSignal) this.#taken ??= this.takeNow?.();
			wait.onSeen?.();
			return this.#taken;
		};
		const { [OWN_THEN]: value } = {
			[OWN_THEN](...callbacks: Parameters<typeof result.then>): Promise<unknown> {
				const next = Promise.prototype.then.apply(poll() ?? result, callbacks);
				if (!mayHaveEffect(callbacks[0])) pure.add(wait.users?.at(-1));
				return next;
			},
		};
		// biome-ignore lint/suspicious/noThenProperty: it is a promise, and the hooks do not show its callbacks
		Object.defineProperty(result, "then", { value, configurable: true, writable: true });
	}

	/** True if the function is known never to have awaited it. */
	get isIgnored(): boolean {
		return this.#wait?.owner instanceof OwnWork && this.#wait.owner.isFollowed && !this.#wait.isUsed;
	}

	/**
	 * Called when it has got its signal, before its promise is settled. Returns true if the code will not see that. A replay gets the
	 * same result.
	 * @param seen is called if the code uses the wait after all
	 */
	missesSignal(seen: () => void): boolean {
		const reached = this.#isChained ? this.#wait!.findLostBranch({ allowsPolls: true }) : undefined;
		if (reached === undefined || !this.#hasNoEffect(reached)) return false;
		const onSeen = (): void => {
			for (const promise of reached) promise.onSeen = undefined;
			this.release();
			seen();
		};
		for (const promise of reached) promise.onSeen = onSeen;
		this.#hasUnseenSignal = true;
		return true;
	}

	/** Lets the hooks end that watch for the use of its unseen signal. */
	release(): void {
		if (!this.#hasUnseenSignal) return;
		this.#hasUnseenSignal = false;
		const wait = this.#wait!;
		const { onSeen } = wait;
		wait.onSeen = undefined;
		if (wait.owner instanceof OwnWork) wait.owner.release(wait as FollowedPromise<OwnWork>);
		else forgetWait(wait);
		wait.onSeen = onSeen;
	}

	/** Whether its result only reaches races that are decided, whatever code runs on the way. */
	get isInLostBranch(): boolean {
		return this.#wait?.findLostBranch() !== undefined;
	}

	/** It must not be read in a callback of the function's promises. */
	get hasLost(): boolean {
		const reached = this.#wait?.findLostBranch();
		if (reached === undefined || !this.#hasNoEffect(reached)) return false;
		for (const promise of reached) promise.onUse ??= () => nextTurn(() => this.#usedAgain(promise));
		this.#hasMissedSignal = true;
		return true;
	}

	#hasNoEffect(reached: ReadonlySet<FollowedPromise>): boolean {
		return [...reached].every((promise) => this.#pure.has(promise) || ["all", "race"].includes(promise.origin.kind));
	}

	#usedAgain(promise: FollowedPromise): void {
		// A race that is decided at once only asks whether the wait is over.
		promise.isPolled ||= promise.users?.at(-1)?.isInDecidedRace === true;
		OwnWork.outside(this.onChange);
	}
}
