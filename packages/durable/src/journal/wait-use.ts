/**
 * Says whether a function still needs the result of a `waitFor`.
 *
 * U1  a wait has lost if its result only reaches races that are decided: directly, through `all`, or through one `then` without effects.
 * U2  what is not known counts as needed. So does a wait that the function polls, and one after which other code runs.
 * U3  a step that races a lost wait again gets a queued signal at once. It may be polling for the last time.
 * U4  a wait may get a signal that only reaches decided races. A newer wait for that name takes it, unless the code uses the old one first.
 * U5  some races are not seen: those of `new Promise`, of a helper in a step, and of a step with a wait of its function. They never
 *     decide which wait gets a signal, and only lead to a warning (`UnreadSignals`).
 */
import { nextTurn } from "@skein/kernel";
import type { StepAttempt } from "../step-attempt.js";
import { findUsers, isOnlyUsedInSteps } from "./blocked-steps.js";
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
		this.#watchForUse(reached, seen);
		return true;
	}

	/**
	 * Like `missesSignal`, for a wait of the function in a race that is not seen (U5).
	 * @returns the steps in flight that have used it, or undefined if the function seems to get the signal
	 */
	mayMissSignal(seen: () => void): readonly StepAttempt[] | undefined {
		const reached = this.#wait && guessUnawaited(this.#wait);
		// A guess must not keep the use of another wait's unseen signal from being noticed.
		if (reached === undefined || [...reached].some(({ onSeen }) => onSeen !== undefined)) return undefined;
		this.#watchForUse(reached, seen);
		return [...reached].flatMap(findUsers).filter((attempt) => attempt !== undefined);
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

	#watchForUse(reached: ReadonlySet<FollowedPromise>, seen: () => void): void {
		const onSeen = (): void => {
			for (const promise of reached) if (promise.onSeen === onSeen) promise.onSeen = undefined;
			this.release();
			seen();
		};
		for (const promise of reached) promise.onSeen = onSeen;
		this.#hasUnseenSignal = true;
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

/** The promises that the outcome of the wait reaches, if no code seems to await any of them. */
function guessUnawaited(wait: FollowedPromise): ReadonlySet<FollowedPromise> | undefined {
	const reached = new Set([wait]);
	for (const promise of reached) {
		if (promise.isNeeded && !isOnlyUsedInSteps(promise)) return undefined;
		const users = promise.users?.filter(({ isOpen }) => isOpen) ?? [];
		for (const user of users) if (!user.isInDecidedRace) reached.add(user.findTarget());
		if (users.length > 0 || promise.isNeeded || promise === wait) continue;
		const wrappers = promise.guessWrappers();
		if (wrappers.length === 0) return undefined;
		for (const wrapper of wrappers) if (wrapper.isOpen) reached.add(wrapper);
	}
	return reached;
}
