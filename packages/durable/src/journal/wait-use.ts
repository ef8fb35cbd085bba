/**
 * Says whether a function still needs the result of a `waitFor`.
 *
 * U1  a wait has lost if its result only reaches races that are decided: directly, or through `then`, `all` and async functions.
 * U2  what is not known counts as needed. So does a wait whose callback assigns to a variable, and one that the function polls.
 */
import { nextTurn } from "@skein/kernel";
import type { FollowedPromise } from "./followed-promise.js";
import { OwnWork } from "./own-work.js";
import { OWN_THEN } from "./promise-origin.js";

/** Strings and declarations have a `=` that changes nothing outside of a callback. */
const HARMLESS = /"[^"\n]*"|'[^'\n]*'|`[^`]*`|\b(?:const|let|var)\b[^=;]*=/g;
const ASSIGNMENT = /[^=!<>]=[^=>]|\+\+|--/;

export class WaitUse {
	/** Called when a wait that had lost is used again. */
	onChange = (): void => undefined;
	#wait: FollowedPromise<OwnWork> | undefined;

	/** @param result the promise that the function gets */
	watch(result: Promise<unknown>): void {
		const wait = OwnWork.watch(result);
		if (wait === undefined) return;
		this.#wait = wait;
		const { [OWN_THEN]: value } = {
			[OWN_THEN](...callbacks: Parameters<typeof result.then>): Promise<unknown> {
				wait.isNeeded ||= ASSIGNMENT.test(String(callbacks[0]).replace(HARMLESS, ""));
				return Promise.prototype.then.apply(result, callbacks);
			},
		};
		// biome-ignore lint/suspicious/noThenProperty: it is a promise, and the hooks do not show its callbacks
		Object.defineProperty(result, "then", { value, configurable: true, writable: true });
	}

	/** True if the function is known never to have awaited it. */
	get isIgnored(): boolean {
		return this.#wait?.owner.isFollowed === true && !this.#wait.isUsed;
	}

	/** Whether code of the function stands between the wait and its races. */
	get isInBranch(): boolean {
		return this.#wait?.users?.some(({ origin }) => origin.kind !== "race") === true;
	}

	/** It must not be read in a callback of the function's promises. */
	get hasLost(): boolean {
		const reached = this.#wait?.findLostBranch();
		if (reached === undefined) return false;
		for (const promise of reached) promise.onUse ??= () => nextTurn(() => this.#usedAgain(promise));
		return true;
	}

	#usedAgain(promise: FollowedPromise): void {
		// A race that is decided at once only asks whether the wait is over.
		promise.isNeeded ||= promise.users?.at(-1)?.isInDecidedRace === true;
		OwnWork.outside(this.onChange);
	}
}
