/** Each followed promise refers to earlier ones. This resolves those links in batches, so that a long run does not retain them all. */
import type { FollowedPromise } from "./followed-promise.js";

const MAX_LINKED_PROMISES = 200;

export class PromiseLinks {
	readonly #linked: FollowedPromise[] = [];

	get last(): FollowedPromise | undefined {
		return this.#linked.at(-1);
	}

	add(tracked: FollowedPromise): void {
		this.#linked.push(tracked);
	}

	/** Called between the callbacks of promises, because the links within one are needed until its end. */
	trim(): void {
		if (this.#linked.length <= MAX_LINKED_PROMISES) return;
		for (const tracked of this.#linked) tracked.findTarget();
		for (const tracked of this.#linked.splice(0)) tracked.unlink();
	}
}
