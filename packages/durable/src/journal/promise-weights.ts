/** Adds up the weights of a function's open promises (`weightOf`). Reading a stack is slow, so that waits until the sum is needed. */
import type { FollowedPromise } from "./followed-promise.js";
import { weightOf } from "./promise-origin.js";

/** Settled promises are dropped at this interval, in case nobody reads the sum. */
const PROMISES_PER_PRUNE = 10_000;

export class PromiseWeights {
	#sum = 0;
	/** Those whose origins may not be part of the sum yet. */
	#unread: FollowedPromise[] = [];
	#added = 0;

	get sum(): number {
		for (const tracked of this.#unread.splice(0))
			if (!tracked.isWeighed) this.set(tracked, tracked.weight + weightOf(tracked.origin, tracked.hasParent));
		return this.#sum;
	}

	/** @param weight what it weighs apart from its origin */
	add(tracked: FollowedPromise, weight: number): void {
		if (++this.#added % PROMISES_PER_PRUNE === 0) this.#unread = this.#unread.filter(({ isWeighed }) => !isWeighed);
		this.#unread.push(tracked);
		tracked.weight = weight;
		this.#sum += weight;
	}

	/** Its origin no longer counts. */
	set(tracked: FollowedPromise, weight: number): void {
		this.#sum += weight - tracked.weight;
		tracked.weight = weight;
		tracked.isWeighed = true;
	}
}
